import API
import Bytes
import MCP
import Raft
import Reactor
import ReplicaTypes
import StateMachine
import Storage
import Transport

/// An MCP client with a connection of its own, on any transport. Receives and sends JSON-RPC messages.
final class MCPConnection {
    struct Limits {
        /// The size limit of a message to the client, in bytes; `nil` for none.
        var messageBytes: Int?
        /// The approximate size limit of a page's content, in bytes.
        var pageBytes = PageLimit.maxBytes

        /// The response with this reply, or an error if that is too long.
        fileprivate func response(_ id: RPCID, _ reply: Reply) -> [UInt8] {
            let message: [UInt8] = RPCText.answer(id, reply)
            guard let messageBytes, message.count > messageBytes else { return message }
            return RPCText.failure(id, .answerTooLong(message.count))
        }
    }

    /// The maximum number of `subscriptions/listen` requests of a client.
    private static let maximumFeeds = 64

    /// A request without a response.
    private final class UnansweredRequest {
        let id: RPCID
        var isCancelled = false

        init(_ id: RPCID) { self.id = id }
    }

    private var protocolState: MCPProtocolState
    private let limits: Limits
    /// A monotonic time in milliseconds.
    private let clock: () -> UInt64
    /// The client. All messages of a connection are from the same one.
    let caller: Caller
    private let replica: any ReplicaAccess
    /// Parse and encode large messages; `nil` does that at once.
    private let workers: Workers?
    /// The messages that wait for a worker, which has the first one. Small ones wait too, to keep the order.
    private var unparsed: Deque<(text: [UInt8], sessionLog: [UInt8]?)> = Deque()
    private var unanswered: [ObjectIdentifier: UnansweredRequest] = [:]
    /// The feeds of `subscriptions/listen`, in the order of the requests.
    private var feeds: [(id: RPCID, feed: ChangeFeed)] = []
    /// The feed of a session that `initialize` has begun, and its subscribed resources.
    private var ownFeed: ChangeFeed?
    private var uris: [String] = []
    /// True while the feed does not know the present `uris`. It takes them before it is read, so that a batch of changes costs one.
    private var hasNewURIs = false

    /// Sends a message to the client: JSON without line ends.
    var send: ([UInt8]) -> Void = { _ in }
    /// Called when the last request is answered.
    var onIdle: (() -> Void)?
    /// True if the client can accept more. Notifications wait otherwise.
    var isWritable: () -> Bool = { true }
    /// Called when the client subscribes to something else.
    var onInterest: (() -> Void)?

    /// - Parameters:
    ///   - sessionLog: the session log of calls that name none, if one is configured.
    ///   - clock: a monotonic time in milliseconds.
    init(
        _ replica: any ReplicaAccess, by caller: Caller, maxValueSize: Int, sessionLog: [UInt8]?,
        limits: Limits = Limits(), workers: Workers? = nil, clock: @escaping () -> UInt64
    ) {
        self.clock = clock
        self.workers = workers
        let handler = RequestHandler(version: Version.current, maxValueSize: maxValueSize)
        protocolState = MCPProtocolState(
            handler, sessionLog: sessionLog, ownLog: MCPConnection.ownLog(), pageBytes: limits.pageBytes,
            caller: caller)
        self.limits = limits
        self.caller = caller
        self.replica = replica
    }

    /// A random name for the session log of a client that names none. It must not contain the id of the MCP session, which is secret.
    static func ownLog() -> [UInt8] { Array("mcp-\(RandomID.random())".utf8) }

    /// The number of unanswered requests.
    var inFlight: Int { unanswered.count + unparsed.count }

    /// Handles one JSON-RPC message of the client.
    /// - Parameter sessionLog: the session log that the transport received with it.
    func receive(_ text: [UInt8], sessionLog: [UInt8]? = nil) {
        guard unparsed.isEmpty else { return unparsed.append((text, sessionLog)) }
        guard let workers, RPCText.isExpensive(text) else {
            return perform(protocolState.receive(text, sessionLog: sessionLog))
        }
        unparsed.append((text, sessionLog))
        parseNext(on: workers)
    }

    private func parseNext(on workers: Workers) {
        guard let (text, sessionLog) = unparsed.first else { return inFlight == 0 ? onIdle?() ?? () : () }
        workers.run(.short) { [protocolState] in
            var state: MCPProtocolState = protocolState
            return (state.receive(text, sessionLog: sessionLog), state)
        } then: { [weak self] (steps: [MCPProtocolState.Step], state: MCPProtocolState) in
            guard let self else { return }
            protocolState = state
            perform(steps)
            unparsed.removeFirst()
            parseNext(on: workers)
        }
    }

    private func perform(_ steps: [MCPProtocolState.Step]) {
        for step in steps {
            switch step {
            case .send(let message): send(message)
            case .perform(let call): perform(call) { [self] in if let answer = $0 { send(answer) } }
            case .performAll(let requests): perform(requests)
            case .cancel(let id): cancel(id)
            case .beginNotifying:
                guard ownFeed == nil else { continue }
                let subscription = Subscription(resourcesListChanged: true, uris: [])
                ownFeed = ChangeFeed(subscription, of: nil, after: .endOf(revision: replica.stateMachine.lastApplied))
                onInterest?()
            }
        }
    }

    /// Answers a message that is refused as a whole.
    func refuse(_ text: [UInt8], _ error: RPCError) {
        do throws(RPCFailure) {
            if let answer = try Refusal.answer(to: text, error) { send(answer) }
        } catch {
            send(RPCText.failure(error.id, error.error))
        }
    }

    /// Sends an error for a message that exceeds the limit.
    /// - Parameter id: the id of the request; `nil` if it is unknown.
    func receiveTooLong(_ id: RPCID? = nil, limit: Int) {
        send(RPCText.failure(id, .invalidRequest("a message may have at most \(limit) bytes; this one was skipped")))
    }

    // MARK: Requests

    /// - Parameter completion: called with the response; `nil` if the request needs none any more.
    private func perform(_ call: PreparedCall, then completion: @escaping ([UInt8]?) -> Void) {
        let id: RPCID = call.request.id
        let limits: Limits = limits
        switch call.work {
        case .answer(let reply): completion(limits.response(id, reply))
        case .subscribe(let uri, let isOn):
            completion(limits.response(id, subscribe(String(decoding: uri, as: UTF8.self), isOn: isOn)))
        case .ask(let question, let reply):
            ask(question, for: id, encode: { limits.response(id, reply($0)) }, then: completion)
        case .listen(let subscription):
            // The linearizable read gives the revision after which changes are reported.
            ask(.readBarrier, for: id, encode: \.self) { [self] answer in
                guard let answer, case .revision(let revision) = answer else {
                    return completion(answer.map { limits.response(id, .error($0.failure(.july2026))) })
                }
                completion(nil)
                listen(id, subscription, after: revision)
            }
        }
    }

    /// - Parameters:
    ///   - encode: runs on a worker for a large answer.
    ///   - completion: called with its result; `nil` if the request was cancelled.
    private func ask<Output: Sendable>(
        _ question: ClientRequest.Body, for id: RPCID, encode: @escaping @Sendable (Answer) -> Output,
        then completion: @escaping (Output?) -> Void
    ) {
        let request = UnansweredRequest(id)
        unanswered[ObjectIdentifier(request)] = request
        let finish: (Output) -> Void = { [weak self] output in
            guard let self else { return }
            unanswered[ObjectIdentifier(request)] = nil
            completion(request.isCancelled ? nil : output)
            if inFlight == 0 { onIdle?() }
        }
        let complete: (Answer) -> Void = { [workers] answer in
            guard let workers else { return finish(encode(answer)) }
            workers.run(if: answer.byteCount > ResponseHandle.largeBytes, { encode(answer) }, then: finish)
        }
        replica.submit(question, by: caller, for: .completion(complete) { request.isCancelled })
    }

    private func perform(_ requests: PreparedBatch) {
        let maximumBytes = limits.messageBytes.map { $0 / 2 } ?? BatchAnswers.standardBytes
        let batch = BatchAnswers(requests, maximumBytes: maximumBytes) { [weak self] answers in
            if !answers.isEmpty { self?.send(RPCText.batch(answers)) }
        }
        for next in batch.requests { perform(next.call) { batch.put($0, to: next) } }
    }

    /// Suppresses the response to a request, which is executed all the same.
    private func cancel(_ id: RPCID) {
        feeds.removeAll { $0.id == id }
        for request in unanswered.values where request.id == id { request.isCancelled = true }
    }

    // MARK: Notifications

    private func subscribe(_ uri: String, isOn: Bool) -> Reply {
        let isThere = uris.contains(uri)
        if isOn, !isThere {
            guard uris.count < Subscription.maximumURIs else {
                return .error(.invalidParams("a session may have at most \(Subscription.maximumURIs) subscriptions"))
            }
            uris.append(uri)
        } else if !isOn {
            uris.removeAll { $0 == uri }
        }
        if isOn != isThere {
            hasNewURIs = true
            onInterest?()
        }
        return .done
    }

    private func listen(_ id: RPCID, _ subscription: Subscription, after revision: UInt64) {
        guard feeds.count < MCPConnection.maximumFeeds else {
            let error = RPCError(
                -32603, "a client may have at most \(MCPConnection.maximumFeeds) subscriptions; cancel one")
            return send(RPCText.failure(id, error))
        }
        let feed = ChangeFeed(subscription, of: id, after: .endOf(revision: revision))
        send(feed.acknowledgement)
        feeds.append((id, feed))
        onInterest?()
        sendNotifications()
    }

    /// The changes of which the client is told.
    func findInterest() -> Interest {
        takeURIs()
        return (feeds.map(\.feed) + [ownFeed].compactMap(\.self)).map(\.interest).reduce(into: Interest()) {
            $0.scopes += $1.scopes
            $0.lists = $0.lists || $1.lists
        }
    }

    private func takeURIs() {
        guard hasNewURIs, ownFeed != nil else { return }
        ownFeed?.listen(to: uris)
        hasNewURIs = false
    }

    /// Skips changes that concern no subscription; see ``EventSource/pass(to:listChange:)``.
    func pass(to position: EventPosition, listChange: EventPosition?) {
        ownFeed?.pass(to: position, listChange: listChange)
        for place in feeds.indices { feeds[place].feed.pass(to: position, listChange: listChange) }
    }

    /// True if a notification is held back; ``sendNotifications()`` must be called again within a second or two.
    var isHoldingBack: Bool { ownFeed?.isHoldingBack ?? false || feeds.contains { $0.feed.isHoldingBack } }

    /// Sends notifications of applied changes, as far as the client accepts them.
    func sendNotifications() { replica.sharedState.read { sendNotifications($0, now: clock()) } }

    private func sendNotifications(_ state: StateMachine, now: UInt64) {
        takeURIs()
        while isWritable(), ownFeed?.needsStep(state, now: now) == true, let step = ownFeed?.next(state, now: now) {
            switch step {
            case .messages(let messages): for message in messages { send(message) }
            case .missed: for message in ownFeed?.skip(to: state) ?? [] { send(message) }
            }
        }
        for place in feeds.indices.reversed() { pump(place, state, now: now) }
    }

    private func pump(_ place: Int, _ state: StateMachine, now: UInt64) {
        while isWritable(), feeds[place].feed.needsStep(state, now: now) {
            switch feeds[place].feed.next(state, now: now) {
            case .messages(let messages): for message in messages { send(message) }
            // The client must subscribe again, and read the resources.
            case .missed:
                if let result = feeds.remove(at: place).feed.result { send(result) }
                return
            }
        }
    }

    /// Ends all subscriptions with their results.
    func end() {
        let results = feeds.compactMap(\.feed.result)
        feeds = []
        ownFeed = nil
        for result in results { send(result) }
    }
}
