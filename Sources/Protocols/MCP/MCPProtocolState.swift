public import API
import Bytes

/// The protocol state of one client with a connection of its own (stdio, HTTP+SSE). It parses messages and returns what to do.
///
/// One connection may mix revisions: a request with ``RequestMetadata`` names its revision, all others use the one negotiated by
/// `initialize`.
public struct MCPProtocolState: Sendable {
    /// An action for the owner of the connection.
    public enum Step: Sendable {
        /// Send this message to the client.
        case send([UInt8])
        case perform(PreparedCall)
        case performAll(PreparedBatch)
        /// The client no longer wants the response to this request.
        case cancel(RPCID)
        /// From now on, send notifications of changes.
        case beginNotifying
    }

    private let handler: RequestHandler
    private var sessionLog: [UInt8]?
    private let ownLog: [UInt8]
    private let pageBytes: Int
    private let caller: Caller
    /// The revision negotiated by `initialize`.
    private var agreed: ProtocolRevision?

    /// - Parameters:
    ///   - sessionLog: the session log of calls that name none.
    ///   - ownLog: the session log of calls after `initialize` if there is no other.
    ///   - pageBytes: the approximate size limit of a page's content.
    public init(
        _ handler: RequestHandler, sessionLog: [UInt8]?, ownLog: [UInt8], pageBytes: Int, caller: Caller
    ) {
        self.handler = handler
        self.sessionLog = sessionLog
        self.ownLog = ownLog
        self.pageBytes = pageBytes
        self.caller = caller
    }

    /// Parses one JSON message of the client.
    /// - Parameter named: the session log that the transport received with it, if any.
    public mutating func receive(_ text: [UInt8], sessionLog named: [UInt8]? = nil) -> [Step] {
        do throws(RPCFailure) {
            let document = try RPCText.document(text)
            if let messages = document.array {
                guard let agreed else { throw RPCFailure(id: nil, .invalidRequest("a message must be a JSON object")) }
                let batch: PreparedBatch = PreparedBatch(try RPCBatch(messages, agreed)) {
                    (request, count) throws(RPCError) in
                    try work(for: request, sessionLog: named, among: count)
                }
                return [.performAll(batch)]
            }
            switch try RPCMessage(document) {
            case .request(let request):
                do throws(RPCError) {
                    guard request.isInitialize, !RequestMetadata.isPresent(in: request) else {
                        return [.perform(PreparedCall(request, try work(for: request, sessionLog: named)))]
                    }
                    let handshake = try handler.handshake(request)
                    agreed = handshake.revision
                    sessionLog = named ?? sessionLog
                    return [.send(RPCText.response(request.id, result: handshake.result)), .beginNotifying]
                } catch {
                    throw RPCFailure(id: request.id, error)
                }
            case .notification("notifications/cancelled", let params):
                return params["requestId"].flatMap(RPCID.init).map { [.cancel($0)] } ?? []
            // Notifications never get a response, not even an error. This server sends no requests, so it expects no responses.
            case .notification, .response: return []
            }
        } catch {
            return [.send(RPCText.failure(error.id, error.error))]
        }
    }

    /// The work for a request.
    /// - Parameter count: the number of requests in its batch, which share the size limit.
    private func work(
        for request: RPCRequest, sessionLog named: [UInt8]? = nil, among count: Int = 1
    ) throws(RPCError) -> Work {
        let revision: ProtocolRevision
        var log = named ?? sessionLog
        if RequestMetadata.isPresent(in: request) || request.method == "server/discover" {
            revision = try RequestMetadata(request, headers: nil).revision
        } else if let agreed {
            revision = agreed
            log = log ?? ownLog
        } else {
            // Clients may ping before they initialize.
            if request.method == "ping" { return .answer(.done) }
            throw .invalidParams(
                "the protocol version is not set: call `initialize` first, or give `\(RequestMetadata.protocolVersionKey)` in the request's params._meta"
            )
        }
        let context = RequestContext(
            revision: revision, sessionLog: log, pageBytes: pageBytes / count, caller: caller)
        return try handler.work(for: request, context)
    }
}
