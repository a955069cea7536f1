public import API
import Bytes

// The requests within a session, whose work depends on what the state knows of the session.

extension MCPEndpoint {
    public enum SessionWork: Sendable {
        case request(PreparedCall)
        case batch(PreparedBatch)
        case failure(RPCFailure)
    }

    /// - Parameter sessionLog: that of the session; a request may name another one.
    /// - Precondition: `call` is a request or a batch.
    public func work(
        for call: SessionCall, _ revision: ProtocolRevision, sessionLog: [UInt8], by caller: Caller
    ) -> SessionWork {
        switch call {
        case .message(.request(let request), let log):
            let context: RequestContext = RequestContext(
                revision: revision, sessionLog: log ?? sessionLog, caller: caller)
            do {
                return .request(PreparedCall(request, try handler.work(for: request, context)))
            } catch {
                return .failure(RPCFailure(id: request.id, error))
            }
        case .batch(let messages, let log):
            do {
                return .batch(
                    PreparedBatch(try RPCBatch(messages, revision)) { (request, count) throws(RPCError) in
                        let context: RequestContext = RequestContext(
                            revision: revision, sessionLog: log ?? sessionLog, pageBytes: PageLimit.maxBytes / count,
                            caller: caller)
                        return try handler.work(for: request, context)
                    })
            } catch {
                return .failure(error)
            }
        case .message, .stream, .end: invariantFailure("a call without requests has no work")
        }
    }
}

extension MCPEndpoint.Call {
    /// This call without its parsed JSON, which may take long to free. The requests of a session must be parsed again.
    public var withoutParameters: MCPEndpoint.Call {
        switch self {
        case .request(let request, let revision, let work): .request(request.withoutParameters, revision, work)
        case .open(let request, let handshake, let log): .open(request.withoutParameters, handshake, sessionLog: log)
        case .session(let id, .message(.request(let request), let log)):
            .session(id, .message(.request(request.withoutParameters), sessionLog: log))
        case .session(let id, .message(_, let log)): .session(id, .message(.response, sessionLog: log))
        case .session(let id, .batch(_, let log)): .session(id, .batch([], sessionLog: log))
        case .accepted, .session: self
        }
    }
}
