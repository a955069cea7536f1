import API
import Bytes
import HTTP
import MCP
import Raft
import Reactor
import ReplicaTypes
import StateMachine
import Storage
import TLS
import Transport

/// The transport Streamable HTTP of MCP: executes the requests to `/mcp`.
///
/// Another node may have created or ended a session a moment ago. A read barrier therefore comes first if this node
/// does not know the session, or if the call itself neither reads nor writes.
final class StreamableHTTPTransport {
    /// The interval at which the use of sessions is recorded.
    private static let useMilliseconds: UInt64 = 30_000

    private let loop: EventLoop
    private let workers: Workers
    private let calls: SessionCalls
    private let replica: any ReplicaAccess
    private let endpoint: MCPEndpoint
    private let streams: EventStreams
    private let streamMilliseconds: UInt64
    /// The newest stream of each session, since a message must go to one stream only.
    private var streamOfSession: [MCPSessionID: EventStreams.Stream] = [:]
    /// When clients began a session last, by their tokens or addresses; only those of the last second matter.
    private var openings: [String: UInt64] = [:]
    private let use: SessionUse
    private var useTimer: Timer?

    /// - Parameter streamMilliseconds: the minimum duration of a session's stream.
    init(
        on loop: EventLoop, replica: any ReplicaAccess, streams: EventStreams, maxValueSize: Int,
        streamMilliseconds: UInt64
    ) {
        self.loop = loop
        self.replica = replica
        self.streams = streams
        self.streamMilliseconds = streamMilliseconds
        endpoint = MCPEndpoint(version: Version.current, maxValueSize: maxValueSize)
        workers = loop.workers
        calls = SessionCalls(on: loop, replica: replica)
        use = SessionUse(replica)
        let timer = Timer(on: loop) { [weak self] in self?.tellUse() }
        timer.start(
            afterMilliseconds: StreamableHTTPTransport.useMilliseconds,
            repeatingMilliseconds: StreamableHTTPTransport.useMilliseconds)
        useTimer = timer
    }

    /// - Throws: the error response to an invalid request, which has changed nothing.
    func handle(_ request: HTTPRequest, by caller: Caller, _ handle: ResponseHandle) throws(APIError) {
        guard RPCText.isExpensive(request.body) else {
            return try perform(try endpoint.call(request, by: caller), of: request, by: caller, handle)
        }
        workers.run(.short, while: { handle.isConnected }) { [endpoint] in
            Result { () throws(APIError) in try endpoint.call(request, by: caller).withoutParameters }
        } then: { [self] call in
            do throws(APIError) {
                try perform(try call.get(), of: request, by: caller, handle)
            } catch {
                handle.respond(MCPEndpoint.response(to: error, of: request))
            }
        }
    }

    private func perform(
        _ call: MCPEndpoint.Call, of request: HTTPRequest, by caller: Caller, _ handle: ResponseHandle
    ) throws(APIError) {
        switch call {
        case .accepted: handle.respond(HTTPResponse(.accepted))
        case .request(let call, _, .listen(let subscription)): try listen(call, subscription, caller, handle)
        case .request(let call, let revision, .answer(let reply)):
            handle.respond(MCPEndpoint.response(to: call.id, reply, revision))
        case .request(let call, let revision, .ask(let question, let reply)):
            let complete: (Answer) -> Void = { [id = call.id] answer in
                handle.respond(byteCount: answer.byteCount) { MCPEndpoint.response(to: id, reply(answer), revision) }
            }
            replica.submit(question, by: caller, for: .completion(complete) { handle.hasClientEnded })
        case .request(let call, let revision, .subscribe):
            handle.respond(MCPEndpoint.response(to: call.id, .unrelatedAnswer, revision))
        case .open(let call, let handshake, let sessionLog):
            try checkRate(of: caller, at: handle.client)
            open(call, handshake, sessionLog, caller, handle)
        case .session(let id, let call):
            if case .stream = call { try streams.checkRoom() }
            if call.asksReplica, let session = find(id, of: caller) {
                return perform(call, of: request, in: session, handle)
            }
            replica.readBarrier { [self] result in
                // Without a leader, a session that this node knows is still served.
                if case .failure(let failure) = result, find(id, of: caller) == nil {
                    return handle.respond(MCPEndpoint.response(to: APIError(failure), of: request))
                }
                guard let session = find(id, of: caller) else {
                    return handle.respond(MCPEndpoint.response(to: RPCText.id(in: request.body), .noSuchSession, nil))
                }
                perform(call, of: request, in: session, handle)
            }
        }
    }

    /// Closes the timer. No request may follow.
    func close() {
        useTimer?.close()
        useTimer = nil
    }

    /// Once half of the places for sessions are taken, a client may begin one session a second, so that no client can take them all.
    /// - Throws: 503 for a client that is faster.
    private func checkRate(of caller: Caller, at client: HTTPClientIdentity) throws(APIError) {
        guard replica.stateMachine.isHalfFullOfMCPSessions else { return }
        let name = caller.name.isEmpty ? client.address?.ip ?? "" : caller.name
        let now = loop.nowNanoseconds
        if let last = openings[name], now - last < 1_000_000_000 {
            throw .overloaded(
                "many MCP sessions are open, so each client may start only one per second: reuse your existing sessions"
            )
        }
        openings[name] = now
    }

    private func tellUse() {
        openings = [:]
        streamOfSession = streamOfSession.filter { $0.value.isOpen }
        for id in streamOfSession.keys { use.note(id) }
        use.tell()
    }

    // MARK: Without a session

    private func listen(
        _ call: RPCRequest, _ subscription: Subscription, _ caller: Caller, _ handle: ResponseHandle
    ) throws(APIError) {
        try streams.checkRoom()
        replica.readBarrier { [self] result in
            switch result {
            case .success(let revision):
                let feed = ChangeFeed(subscription, of: call.id, after: .endOf(revision: revision))
                begin(ChangeStream(feed), for: call.id, caller, handle)
            case .failure(let failure):
                handle.respond(MCPEndpoint.response(to: call.id, RPCError(failure, .july2026), .july2026))
            }
        }
    }

    @discardableResult
    private func begin(
        _ stream: ChangeStream, for id: RPCID?, _ caller: Caller, _ handle: ResponseHandle
    ) -> EventStreams.Stream? {
        do throws(APIError) {
            try streams.checkRoom()
            return streams.open(stream, for: caller, handle)
        } catch {
            let refusal = error.rpcError(.july2026).map { MCPEndpoint.response(to: id, $0, .july2026) }
            handle.respond(refusal ?? error.response)
            return nil
        }
    }

    // MARK: Sessions

    /// A session, as far as this node knows it, and the caller of the request.
    private struct Session {
        let id: MCPSessionID
        let caller: Caller
        let state: MCPSession
    }

    /// A session belongs to the token that began it; others do not find it. One that began before the cluster had tokens belongs to whoever
    /// knows its id.
    private func find(_ id: MCPSessionID, of caller: Caller) -> Session? {
        for stored in [id.stored(for: caller), id] {
            guard let state = replica.stateMachine.mcpSession(stored) else { continue }
            use.note(stored)
            return Session(id: stored, caller: caller, state: state)
        }
        return nil
    }

    private func open(
        _ call: RPCRequest, _ handshake: Handshake, _ sessionLog: [UInt8]?, _ caller: Caller, _ handle: ResponseHandle
    ) {
        let id = MCPSessionID.random()
        let command = MCPSessionCommand.open(
            id.stored(for: caller), revision: Array(handshake.revision.rawValue.utf8),
            sessionLog: sessionLog ?? MCPConnection.ownLog())
        replica.ask(.write(.mcpSession(command)), by: caller) { answer in
            switch answer {
            case .outcome(.mcpSession(.done)): handle.respond(MCPEndpoint.opened(call, handshake, id))
            case .outcome(.mcpSession(.full)):
                let full = Answer.failed(
                    .overloaded(
                        reason: "too many MCP sessions were used within an hour; close some, or try again later"))
                handle.respond(MCPEndpoint.response(to: call.id, full.failure(handshake.revision), handshake.revision))
            default:
                handle.respond(
                    MCPEndpoint.response(to: call.id, answer.failure(handshake.revision), handshake.revision))
            }
        }
    }

    private func perform(
        _ call: MCPEndpoint.SessionCall, of request: HTTPRequest, in session: Session, _ handle: ResponseHandle
    ) {
        // A node with another version of raftd may have created it.
        let revision = ProtocolRevision.negotiated(String(decoding: session.state.revision, as: UTF8.self))
        switch call {
        case .message(.request, _), .batch:
            let scope: SessionCalls.Scope = SessionCalls.Scope(
                id: session.id, revision: revision, caller: session.caller)
            let log: [UInt8] = session.state.sessionLog
            guard RPCText.isExpensive(request.body) else {
                return calls.perform(
                    endpoint.work(for: call, revision, sessionLog: log, by: scope.caller), in: scope, handle)
            }
            workers.run(.short, while: { handle.isConnected }) { [endpoint] in
                // discarded: the same bytes were parsed without an error before
                guard case .session(_, let whole) = try? endpoint.call(request, by: scope.caller) else {
                    invariantFailure("a request of a session parses differently the second time")
                }
                return endpoint.work(for: whole, revision, sessionLog: log, by: scope.caller)
            } then: { [calls] work in
                calls.perform(work, in: scope, handle)
            }
        case .message: handle.respond(HTTPResponse(.accepted))
        case .stream(let position):
            if let before = streamOfSession[session.id], before.isOpen { streams.end(before, .replaced) }
            let stream = ChangeStream(
                of: session.id, revision, after: position ?? .endOf(revision: replica.stateMachine.lastApplied),
                lifetimeMilliseconds: streamMilliseconds)
            streamOfSession[session.id] = begin(stream, for: nil, session.caller, handle)
        case .end:
            replica.ask(.write(.mcpSession(.close(session.id))), by: session.caller) { answer in
                switch answer {
                case .outcome(.mcpSession(.done)): handle.respond(HTTPResponse(.ok))
                case .outcome(.mcpSession): handle.respond(MCPEndpoint.response(to: nil, .noSuchSession, nil))
                default: handle.respond(answer.refusal)
                }
            }
        }
    }
}

extension MCPEndpoint.SessionCall {
    /// False for notifications, responses and streams, which are answered from this node's state alone.
    fileprivate var asksReplica: Bool {
        switch self {
        case .message(.request, _), .batch, .end: true
        case .message, .stream: false
        }
    }
}

extension MCPSessionID {
    /// The id under which a session of this caller is stored: it depends on the caller's name (MCP, "Security Best Practices").
    fileprivate func stored(for caller: Caller) -> MCPSessionID {
        guard caller.proof != .notNeeded else { return self }
        let words = SHA256.digest(Array("\(caller.name) \(self)".utf8)).prefix(16).map(UInt64.init)
        return MCPSessionID(
            high: words.prefix(8).reduce(0) { $0 << 8 | $1 }, low: words.dropFirst(8).reduce(0) { $0 << 8 | $1 })
    }
}
