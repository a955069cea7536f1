public import Raft
public import API
public import Bytes
public import HTTP
public import StateMachine

/// The requests to `/mcp` (MCP, "Streamable HTTP"), parsed into calls.
public struct MCPEndpoint: Sendable {
    static let sessionHeader = "Mcp-Session-Id"

    /// The content of a request to `/mcp`.
    public enum Call: Sendable {
        /// Nothing to do; the response is 202.
        case accepted
        /// A request without a session, which names its protocol revision itself.
        case request(RPCRequest, ProtocolRevision, Work)
        /// `initialize`.
        case open(RPCRequest, Handshake, sessionLog: [UInt8]?)
        case session(MCPSessionID, SessionCall)
    }

    /// A request within an MCP session. The session determines the revision, and may have been created at another node.
    public enum SessionCall: Sendable {
        /// - Parameter sessionLog: the session log that this request names.
        case message(RPCMessage, sessionLog: [UInt8]?)
        case batch([JSONValue], sessionLog: [UInt8]?)
        /// - Parameter after: the last event that the client has received.
        case stream(after: EventPosition?)
        case end
    }

    public let handler: RequestHandler

    public init(version: String, maxValueSize: Int) {
        handler = RequestHandler(version: version, maxValueSize: maxValueSize)
    }

    /// - Throws: the error response to an invalid request, which has changed nothing.
    public func call(_ request: HTTPRequest, by caller: Caller) throws(APIError) -> Call {
        // Only revisions without a handshake return an error that lists the supported versions.
        let named = request.headers.first("mcp-protocol-version")
        let hasHandshake = named.map { ProtocolRevision(rawValue: $0)?.hasHandshake ?? false } ?? true
        if let named, !hasHandshake, request.method != .post {
            // Revisions without a handshake allow POST only. An unknown revision is refused as such.
            guard ProtocolRevision(rawValue: named) == nil else { throw .methodNotAllowed("POST") }
            throw APIError(MCPEndpoint.response(to: nil, .unsupportedVersion(named), nil))
        }
        switch request.method {
        case .post: return try post(request, by: caller, hasHandshake: hasHandshake)
        case .get:
            guard MCPEndpoint.accepts(request, "text/event-stream", or: "text/*") else {
                throw APIError(.notAcceptable, "not_acceptable", "this is a stream: send Accept: text/event-stream")
            }
            return .session(
                try MCPEndpoint.refusing(request, MCPEndpoint.sessionID), .stream(after: try request.lastEventID()))
        case .delete: return .session(try MCPEndpoint.refusing(request, MCPEndpoint.sessionID), .end)
        default: throw .methodNotAllowed("GET, POST, DELETE")
        }
    }

    private func post(_ request: HTTPRequest, by caller: Caller, hasHandshake: Bool) throws(APIError) -> Call {
        guard MCPEndpoint.accepts(request, "application/json", or: "application/*") else {
            throw APIError(
                .notAcceptable, "not_acceptable",
                "responses are JSON or event streams: send Accept: application/json, text/event-stream")
        }
        try request.requireJSON()
        do throws(RPCFailure) {
            let document = try RPCText.document(request.body)
            if hasHandshake, let messages = document.array {
                do throws(RPCError) {
                    let log = try request.sessionLog()
                    return .session(try MCPEndpoint.sessionID(request), .batch(messages, sessionLog: log))
                } catch {
                    throw RPCFailure(id: nil, error)
                }
            }
            let message = try RPCMessage(document)
            do throws(RPCError) {
                switch message {
                // Some clients send the header before a version is negotiated.
                case .request(let call) where call.isInitialize && !RequestMetadata.isPresent(in: call):
                    return .open(call, try handler.handshake(call), sessionLog: try request.sessionLog())
                case .request(let call) where !hasHandshake || RequestMetadata.isPresent(in: call):
                    let revision = try RequestMetadata(call) { request.headers.all($0) }.revision
                    let context = RequestContext(
                        revision: revision, sessionLog: try request.sessionLog(), caller: caller)
                    return .request(call, revision, try handler.work(for: call, context))
                case .notification where !hasHandshake: return .accepted
                case .response where !hasHandshake:
                    throw .invalidRequest("unexpected response: this server sends no requests to clients")
                default:
                    let log = try request.sessionLog()
                    return .session(try MCPEndpoint.sessionID(request), .message(message, sessionLog: log))
                }
            } catch {
                throw RPCFailure(id: message.request?.id, error)
            }
        } catch {
            throw APIError(MCPEndpoint.response(to: error.id, error.error, hasHandshake ? nil : .july2026))
        }
    }

    // MARK: Parts of a request

    /// True if `Accept` allows this media type; without the header any is allowed (RFC 9110, section 12.5.1).
    private static func accepts(_ request: HTTPRequest, _ type: String, or wildcard: String) -> Bool {
        let accepted = request.headers.all("accept").flatMap { $0.split(separator: ",") }.map(\.mediaType)
        return accepted.isEmpty || accepted.contains { $0 == type || $0 == wildcard || $0 == "*/*" }
    }

    /// - Throws: if the header is missing or malformed.
    private static func sessionID(_ request: HTTPRequest) throws(RPCError) -> MCPSessionID {
        let values = request.headers.all(sessionHeader.lowercased())
        guard let value = values.first, values.count == 1 else {
            throw .invalidRequest(
                "the header \(sessionHeader) must appear exactly once: call initialize, and send the ID from its response"
            )
        }
        guard let id = MCPSessionID(name: value) else { throw .noSuchSession }
        return id
    }
}

extension RandomID {
    /// Parses ``description``, and accepts no other spelling.
    init?(name: String) {
        self.init(hex: name)
        guard description == name else { return nil }
    }
}

extension HTTPRequest {
    /// `X-MCP-Session-Id`: the session log of this request, or of the session that it begins.
    /// - Throws: for an invalid name.
    func sessionLog() throws(RPCError) -> [UInt8]? {
        let values = headers.all("x-mcp-session-id")
        guard let value = values.first else { return nil }
        guard values.count == 1, let text = HeaderText.decoded(value) else {
            throw .headerMismatch("X-MCP-Session-Id appears more than once, or has invalid encoding")
        }
        let name = Array(text.utf8)
        do {
            try Name.validate(name)
        } catch {
            throw .headerMismatch("X-MCP-Session-Id \(error)")
        }
        return name
    }
}
