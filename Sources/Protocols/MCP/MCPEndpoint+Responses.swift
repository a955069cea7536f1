public import API
public import Raft
import Bytes
public import HTTP
public import StateMachine

extension MCPEndpoint {
    /// - Parameters:
    ///   - id: the id of the request; `nil` for a message that is not a request.
    ///   - revision: `nil` if it is unknown.
    public static func response(to id: RPCID?, _ reply: Reply, _ revision: ProtocolRevision?) -> HTTPResponse {
        switch reply {
        case .result(let result): .json(.ok, id.map { RPCText.response($0, result: result) } ?? result)
        case .error(let error): response(to: id, error, revision)
        }
    }

    /// - Parameter revision: `nil` if it is unknown.
    public static func response(to id: RPCID?, _ error: RPCError, _ revision: ProtocolRevision?) -> HTTPResponse {
        let status = error.httpStatus(revision)
        return .json(
            status, RPCText.failure(id, error),
            headers: status == .serviceUnavailable ? [HTTPHeader("Retry-After", "1")] : [])
    }

    /// The response to `initialize`, once the session exists.
    public static func opened(_ request: RPCRequest, _ handshake: Handshake, _ id: MCPSessionID) -> HTTPResponse {
        .json(
            .ok, RPCText.response(request.id, result: handshake.result),
            headers: [HTTPHeader(sessionHeader, id.description)])
    }

    /// The response to a batch: 202 if it contains no request.
    public static func response(to batch: [[UInt8]]) -> HTTPResponse {
        batch.isEmpty ? HTTPResponse(.accepted) : .json(.ok, RPCText.batch(batch))
    }

    /// The response to a request that is refused before it is read as a call. Clients of revisions with a handshake find the error of a POST
    /// in its answer: see ``Refusal``.
    public static func response(to refusal: APIError, of request: HTTPRequest) -> HTTPResponse {
        let revision = revision(of: request)
        do throws(RPCFailure) {
            if revision.hasHandshake, request.method == .post, let error = refusal.rpcError(revision) {
                return try Refusal.answer(to: request.body, error).map { .json(.ok, $0) } ?? HTTPResponse(.accepted)
            }
        } catch {
            // What is no JSON is no message of such a client.
        }
        return response(to: refusal, id: RPCText.id(in: request.body), revision)
    }

    /// A refusal in the form of a JSON-RPC error, with its HTTP status.
    static func response(to refusal: APIError, id: RPCID?, _ revision: ProtocolRevision = .november2024) -> HTTPResponse
    {
        guard let reason = refusal.reason else { return refusal.response }
        let invalid = RPCError(-32600, reason.message, data: ["code": .string(reason.code)])
        // The specification wants this status for a page that may not call.
        let status = refusal.response.status == .misdirectedRequest ? .forbidden : refusal.response.status
        return .json(
            status, RPCText.failure(id, refusal.rpcError(revision) ?? invalid), headers: refusal.response.headers)
    }

    /// The revision that the request names; the newest with a handshake if it names none.
    private static func revision(of request: HTTPRequest) -> ProtocolRevision {
        request.headers.first("mcp-protocol-version").flatMap(ProtocolRevision.init) ?? .november2025
    }

    /// The response to a request that the HTTP parser refused.
    public static func response(to failure: HTTPParseError, of request: HTTPRequest) -> HTTPResponse {
        var response = response(to: APIError(failure), of: request)
        response.closesConnection = true
        return response
    }

    /// The result of `read`. An error becomes the response, with the request's id if that is readable.
    static func refusing<Value>(
        _ request: HTTPRequest, _ read: (HTTPRequest) throws(RPCError) -> Value
    ) throws(APIError) -> Value {
        do throws(RPCError) {
            return try read(request)
        } catch {
            throw APIError(response(to: RPCText.id(in: request.body), error, nil))
        }
    }

    /// The session log that the client names for a session of HTTP+SSE.
    /// - Throws: 400 for an invalid name.
    public static func sessionLog(of request: HTTPRequest) throws(APIError) -> [UInt8]? {
        try refusing(request) { (request) throws(RPCError) in try request.sessionLog() }
    }
}

extension APIError {
    public init(_ failure: HTTPParseError) {
        self.init(failure.status, failure.code, failure.message, failure.headers)
    }

    /// The JSON-RPC error if the cluster cannot serve the request now, or the request is too large; `nil` for any other refusal.
    public func rpcError(_ revision: ProtocolRevision) -> RPCError? {
        guard let reason, response.status.hundreds == 5 || response.status == .contentTooLarge else { return nil }
        return .unavailable(reason.message, code: reason.code, status: response.status, revision)
    }
}
