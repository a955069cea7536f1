import API
import Etcd
import HTTP
import Raft
import Reactor
import Replica
import StateMachine

/// etcd's v3 API at this node: what all calls share. `EtcdMethods.swift` lists them, and each service has an extension.
final class EtcdServer {
    /// The time for which a call waits for a leader or for room, as in etcd, and the pause between two looks at calls that last, in milliseconds.
    private static let patienceMilliseconds: UInt64 = 5_000
    private static let tickMilliseconds: UInt64 = 100
    /// The time for which a request that is not whole may make no progress, as a body of HTTP/1.1.
    private static let silenceMilliseconds = ServerTimeouts().bodyMilliseconds

    let loop: EventLoop
    let replica: any ReplicaAccess
    let authenticator: Authenticator
    let options: Options
    /// Carries out long reads, and encodes large answers.
    let worker: DiskWorker
    let hub: WatchHub
    let knownCallers = CallAllowance(calls: 100_000, bytes: 256 << 20)
    let strangers = CallAllowance(calls: 10_000, bytes: 16 << 20)
    /// The node's address for clients.
    var clientAddress: String?
    let maximumSnapshots: Int
    var snapshotCount = 0
    /// The calls that have ended, by their status code.
    private var endedCalls = [UInt64](repeating: 0, count: 17)
    /// Valid until the replica's next turn.
    private var knownStanding: ReplicaStanding?
    private var lasting: [ObjectIdentifier: EtcdCall] = [:]
    /// The unary calls that have begun in this turn.
    private var arrivals: [EtcdCall] = []
    private var nextTick: [() -> Void] = []
    /// Runs while calls last.
    private var timer: Timer?
    private var (ticks, leaderlessTicks, tokenRevision): (UInt64, UInt64, UInt64) = (0, 0, 0)
    private var isStopping = false

    init(
        on loop: EventLoop, replica: any ReplicaAccess, authenticator: Authenticator, options: Options,
        maximumSnapshots: Int
    ) {
        self.maximumSnapshots = maximumSnapshots
        (self.loop, self.replica, self.authenticator, self.options) = (loop, replica, authenticator, options)
        worker = DiskWorker(on: loop)
        hub = WatchHub(keyspace: { replica.stateMachine.keyspace }, later: { loop.deferLong($0) })
    }

    /// The keys and values of one request may have one and a half times `--max-value-size`: by default what etcd takes.
    var maximumRequestBytes: Int { options.maxValueSize + options.maxValueSize / 2 }
    var maximumMessageBytes: Int { maximumRequestBytes + 512 << 10 }

    var standing: ReplicaStanding {
        let standing = knownStanding ?? replica.standing
        knownStanding = standing
        return standing
    }

    var node: NodeState { replica.nodeState(clientAddress: clientAddress) }

    func header(revision: Int64?) -> ResponseHeader {
        ResponseHeader(revision == nil ? replica.standing : standing, revision: revision)
    }

    /// Must be called after each turn of the replica.
    func applied() {
        knownStanding = nil
        guard !lasting.isEmpty else { return }
        let revision = replica.stateMachine.tokenRevision
        if revision != tokenRevision || !standing.mayRecover { review() }
        tokenRevision = revision
        hub.serve()
    }

    // MARK: Calls

    func begin(_ call: EtcdCall) {
        if call.isImpatient, !standing.hasLeader { return call.finish(.noLeader) }
        guard call.method.shape == .unary else { return keep(call) }
        if arrivals.isEmpty { loop.defer(keepIncompleteArrivals) }
        arrivals.append(call)
    }

    /// Most requests come with their head, and need no looking after.
    private func keepIncompleteArrivals() {
        for call in arrivals where call.isOpen && call.awaitsBytesSince != nil { keep(call) }
        arrivals.removeAll(keepingCapacity: true)
    }

    func count(_ error: EtcdError?) { endedCalls[Int(error?.code.rawValue ?? 0)] += 1 }

    func addMetrics(to document: inout MetricsDocument) {
        let codes = endedCalls.enumerated().filter { $0.offset == 0 || $0.element > 0 }.map {
            ("\($0.offset)", $0.element)
        }
        document.add(
            "raftd_etcd_calls_total", "counter", "Calls of etcd's API by their status code of gRPC.", by: "code", codes)
        document.add("raftd_etcd_watches", "gauge", "Watches of etcd's API.", UInt64(hub.count))
        document.add("raftd_etcd_revision", "gauge", "The revision that etcd's clients see.", UInt64(standing.revision))
    }

    func forget(_ call: EtcdCall) {
        guard call.isLasting else { return }
        if let stream = call.watches.take() { hub.close(stream) }
        (call.isLasting, lasting[ObjectIdentifier(call)]) = (false, nil)
        call.allowance.calls -= 1
    }

    /// Ends streams and waits: their clients go on at another node. Unary calls are answered, since no client repeats a write.
    func stop() {
        isStopping = true
        review()
        if lasting.isEmpty { timer.take()?.close() }
    }

    private func keep(_ call: EtcdCall) {
        guard !isStopping || call.method.shape == .unary else { return call.finish(.stopped) }
        guard !call.isLasting else { return }
        guard call.allowance.hasRoomForCall else { return call.finish(.tooManyRequests) }
        call.allowance.calls += 1
        (call.isLasting, lasting[ObjectIdentifier(call)]) = (true, call)
        guard timer == nil else { return }
        leaderlessTicks = 0
        timer = Timer(on: loop) { [unowned self] in tick() }
        timer?.start(afterMilliseconds: EtcdServer.tickMilliseconds, repeatingMilliseconds: EtcdServer.tickMilliseconds)
    }

    /// Goes on with a call in a moment.
    func later(_ call: EtcdCall, _ step: @escaping () throws(EtcdError) -> Void) {
        call.attempt(call.holdRequest)
        guard call.isOpen else { return }
        keep(call)
        nextTick.append { call.attempt(step) }
    }

    private func tick() {
        (ticks, leaderlessTicks) = (ticks + 1, standing.hasLeader ? 0 : leaderlessTicks + 1)
        // The more there are, the more seldom.
        if ticks.isMultiple(of: UInt64(1 + lasting.count / 1000)) { review() }
        if ticks.isMultiple(of: max(1, options.progressMilliseconds / EtcdServer.tickMilliseconds)) {
            hub.notifyProgress()
        }
        let steps = nextTick
        nextTick = []
        for step in steps { step() }
        if lasting.isEmpty { timer.take()?.close() }
    }

    /// Ends the calls that may not go on.
    private func review() {
        let isLeaderless =
            leaderlessTicks * EtcdServer.tickMilliseconds >= 3 * options.raftSettings.electionTimeoutMinMilliseconds
        for call in lasting.values {
            if isStopping || !standing.mayRecover, call.method.shape != .unary {
                call.finish(replica.corruptionReason.map { EtcdError(.unavailable, $0) } ?? .stopped)
            } else if call.hasClientLeft || milliseconds(since: call.begunAt) >= call.timeoutMilliseconds ?? .max {
                call.finish(.deadlineExceeded)
            } else if let since = call.awaitsBytesSince, milliseconds(since: since) >= EtcdServer.silenceMilliseconds {
                call.finish(EtcdError(.deadlineExceeded, "the rest of the request has not come: send it again"))
            } else if call.requiresLeader, isLeaderless {
                call.finish(.noLeader)
            } else if call.caller !== Caller.nobody, !authenticator.isPermitted(call.caller) {
                call.finish(.invalidToken)
            }
        }
    }

    private func milliseconds(since start: UInt64) -> UInt64 { (loop.nowNanoseconds - start) / 1_000_000 }

    /// True if what was certainly not done should be tried again: a leader may come, or a burst pass. etcd's clients repeat no write.
    func mayWait(_ call: EtcdCall) -> Bool {
        guard standing.mayRecover, standing.hasLeader || !call.isImpatient else { return false }
        guard call.method.shape != .waiting else { return true }
        // A leader's refusal has a reason, which the client hears only before its deadline.
        let beforeDeadline = standing.hasLeader ? call.timeoutMilliseconds.map { $0 - $0 / 4 } : nil
        return milliseconds(since: call.begunAt) < min(EtcdServer.patienceMilliseconds, beforeDeadline ?? .max)
    }

    // MARK: The replica

    /// Asks the replica, and goes on with its answer. A refusal ends the call.
    /// - Parameter caller: the call's by default.
    func ask(
        _ question: ClientRequest.Body, for call: EtcdCall, by caller: Caller? = nil,
        then step: @escaping (Answer) throws(EtcdError) -> Void
    ) {
        replica.ask(question, by: caller ?? call.caller) { [self] answer in
            call.attempt { () throws(EtcdError) in
                switch answer {
                case .unavailable where mayWait(call), .overloaded where mayWait(call):
                    later(call) { self.ask(question, for: call, by: caller, then: step) }
                case .outcome(.etcd), .keyspace, .revision, .renewed, .leaseTime, .snapshot: try step(answer)
                default: throw EtcdError(answer, standing)
                }
            }
        }
    }

    /// Logs a command. Its error ends the call.
    func write(_ command: EtcdCommand, for call: EtcdCall, then step: @escaping (EtcdResult) throws(EtcdError) -> Void)
    {
        ask(.write(.etcd(command)), for: call) { [self] (answer) throws(EtcdError) in
            guard case .outcome(.etcd(let result)) = answer else { throw EtcdError(answer, standing) }
            guard replica.stateMachine.etcdRevision < result.revision else { return try step(result.checked()) }
            // A follower hears of it before it has applied it. An etcd answers afterwards, and clients read at once.
            replica.ask(.read(.revision, .linearizable)) { _ in
                call.attempt { () throws(EtcdError) in try step(result.checked()) }
            }
        }
    }

    /// Goes on once this node's state has all that was acknowledged anywhere.
    func catchUp(for call: EtcdCall, then step: @escaping () throws(EtcdError) -> Void) {
        ask(.read(.revision, .linearizable), for: call) { (_) throws(EtcdError) in try step() }
    }
}

extension EtcdResult {
    func checked() throws(EtcdError) -> EtcdResult {
        if let error { throw error }
        return self
    }
}
