import API
import MCP
import Reactor
import ReplicaTypes
import StateMachine
import Transport

/// Executes the requests and batches of MCP sessions over Streamable HTTP.
final class SessionCalls {
    /// The session of a call, and its caller.
    struct Scope: Sendable {
        let id: MCPSessionID
        let revision: ProtocolRevision
        let caller: Caller
    }

    /// Gets the approximate size of a reply, and the function that encodes it.
    private typealias Completion = (_ byteCount: Int, _ reply: @escaping @Sendable () -> Reply) -> Void

    private static let tooManySubscriptions: String = """
        too many subscriptions: a session may have at most \(MCPSession.maximumSubscriptions) subscriptions and \
        \(MCPSession.maximumSubscriptionBytes) bytes of URIs, and there is also a limit across all sessions
        """

    private let loop: EventLoop
    private let workers: Workers
    private let replica: any ReplicaAccess

    init(on loop: EventLoop, replica: any ReplicaAccess) {
        self.loop = loop
        self.replica = replica
        workers = loop.workers
    }

    func perform(_ work: MCPEndpoint.SessionWork, in scope: Scope, _ handle: ResponseHandle) {
        switch work {
        case .request(let call):
            perform(call, in: scope, handle) { [id = call.request.id] byteCount, reply in
                handle.respond(byteCount: byteCount) { MCPEndpoint.response(to: id, reply(), scope.revision) }
            }
        case .batch(let prepared):
            let batch: BatchAnswers = BatchAnswers(prepared, maximumBytes: BatchAnswers.standardBytes) { answers in
                handle.respond(byteCount: answers.reduce(0) { $0 + $1.count }) { MCPEndpoint.response(to: answers) }
            }
            perform(batch.requests[...], of: batch, in: scope, handle)
        case .failure(let failure): handle.respond(MCPEndpoint.response(to: failure.id, failure.error, scope.revision))
        }
    }

    private func perform(
        _ call: PreparedCall, in scope: Scope, _ handle: ResponseHandle, then completion: @escaping Completion
    ) {
        switch call.work {
        case .answer(let reply):
            read(.readBarrier, in: scope, handle, completion) { answer in
                if case .revision = answer { return reply }
                return Refusal.reply(to: call.request, answer.failure(scope.revision))
            }
        case .ask(.read(let query, let consistency), let reply):
            read(.read(query, consistency), in: scope, handle, completion, reply)
        case .ask(let write, let reply):
            replica.ask(write, by: scope.caller) { answer in completion(answer.byteCount) { reply(answer) } }
        case .subscribe(let uri, let isOn):
            let command: MCPSessionCommand = isOn ? .subscribe(scope.id, uri: uri) : .unsubscribe(scope.id, uri: uri)
            replica.ask(.write(.mcpSession(command)), by: scope.caller) { answer in
                completion(0) { SessionCalls.reply(toChange: answer) }
            }
        case .listen: completion(0) { .error(.unrelatedAnswer) }
        }
    }

    /// A read also shows whether the session has ended: this node has all that was acknowledged before the request.
    private func read(
        _ question: ClientRequest.Body, in scope: Scope, _ handle: ResponseHandle, _ completion: @escaping Completion,
        _ reply: @escaping @Sendable (Answer) -> Reply
    ) {
        let complete: (Answer) -> Void = { [replica] answer in
            guard replica.sharedState.read({ $0.mcpSession(scope.id) }) != nil else {
                return completion(0) { .error(.noSuchSession) }
            }
            completion(answer.byteCount) { reply(answer) }
        }
        replica.submit(question, by: scope.caller, for: .completion(complete) { handle.hasClientEnded })
    }

    private static func reply(toChange answer: Answer) -> Reply {
        switch answer {
        case .outcome(.mcpSession(.done)): .done
        case .outcome(.mcpSession(.unknown)): .error(.noSuchSession)
        case .outcome(.mcpSession(.full)): .error(.invalidParams(tooManySubscriptions))
        default: .error(answer.failure(.november2025))
        }
    }

    /// Executes a batch one request at a time, in order (revision 2025-03-26), until its client has gone.
    private func perform(
        _ requests: ArraySlice<BatchAnswers.Request>, of batch: BatchAnswers, in scope: Scope, _ handle: ResponseHandle
    ) {
        guard let next = requests.first, handle.isConnected else { return }
        perform(next.call, in: scope, handle) { [self, id = next.call.request.id] byteCount, reply in
            workers.run(if: byteCount > ResponseHandle.largeBytes) {
                RPCText.answer(id, reply())
            } then: { [self] answer in
                batch.put(answer, to: next)
                loop.deferLong { [self] in perform(requests.dropFirst(), of: batch, in: scope, handle) }
            }
        }
    }
}
