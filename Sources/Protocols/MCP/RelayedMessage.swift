public import API
import Bytes
public import HTTP
public import Raft

/// A message to `/message` (HTTP+SSE). Any node accepts it and forwards it to the node that holds the session's stream.
public struct RelayedMessage: Sendable {
    private static let parameter = "sessionId"
    private static let refusalHeader = "Raftd-Refusal"

    public static let unknownSession = APIError(
        .notFound, "session_not_found",
        "there is no such session, or its stream has closed: start a new one with GET /sse")

    /// The id of a session: the instance that holds its stream, and 128 random bits.
    public struct Session: Sendable, Equatable, CustomStringConvertible {
        public let holder: InstanceID
        public let id: RandomID

        public init(holder: InstanceID, id: RandomID) {
            self.holder = holder
            self.id = id
        }

        public var description: String { "\(holder)\(id)" }

        /// The path to which the session's client sends its messages.
        public var endpoint: String { "/message?\(RelayedMessage.parameter)=\(self)" }
    }

    public let session: Session
    public let body: [UInt8]
    /// `X-MCP-Session-Id`.
    public let sessionLog: [UInt8]?
    /// The reason why the node that received it refuses it: the client is told on its stream.
    public var refusal: RPCError?
    /// The client's `Authorization` and lease, which the other node checks again.
    private let clientHeaders: [HTTPHeader]

    /// - Throws: 400 for a missing session id, 404 for a malformed one.
    public init(_ request: HTTPRequest) throws(APIError) {
        guard let value = QueryParameters(request.query)?.first(RelayedMessage.parameter) else {
            throw .badRequest(
                "missing_session",
                "the query must have `\(RelayedMessage.parameter)`: POST to the address in the `endpoint` event of GET /sse"
            )
        }
        let text = String(decoding: value, as: UTF8.self)
        guard text.utf8.count == 64, let holder = RandomID(name: String(text.prefix(32))),
            let id = RandomID(name: String(text.suffix(32)))
        else { throw RelayedMessage.unknownSession }
        session = Session(holder: holder, id: id)
        body = request.body
        sessionLog = try MCPEndpoint.sessionLog(of: request)
        clientHeaders = ["Authorization", "If-Lease", "End-Lease"].compactMap { name in
            request.headers.first(name).map { HTTPHeader(name, $0) }
        }
        refusal = request.headers.first(RelayedMessage.refusalHeader.lowercased()).flatMap(HeaderText.decoded).map {
            .unavailable($0, code: "unavailable", .november2024)
        }
    }

    /// The error response to its sender.
    public func response(to refusal: APIError) -> HTTPResponse {
        MCPEndpoint.response(to: refusal, id: RPCText.id(in: body))
    }

    /// The request that forwards the message to another node's cluster port.
    public var request: HTTPClientRequest {
        var headers = [HTTPHeader("Content-Type", "application/json")]
        if let sessionLog {
            headers.append(HTTPHeader("X-MCP-Session-Id", "=?base64?\(Base64.encode(sessionLog))?="))
        }
        if let refusal {
            let text = Base64.encode(Array(refusal.message.utf8))
            headers.append(HTTPHeader(RelayedMessage.refusalHeader, "=?base64?\(text)?="))
        }
        headers += clientHeaders
        return HTTPClientRequest(
            .post, "/raft/message?\(RelayedMessage.parameter)=\(session)", headers: headers, body: body)
    }
}
