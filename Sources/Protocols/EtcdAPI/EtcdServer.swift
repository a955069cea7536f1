import Diagnostics
public import API
import Etcd
import HTTP
import ReplicaTypes
import StateMachine

/// etcd's v3 API at one node, without I/O. `EtcdMethods.swift` lists the calls, and each service has an extension.
public final class EtcdServer {
    /// The time for which a call waits for a leader or for capacity, as in etcd.
    private static let patienceMilliseconds: UInt64 = 5_000
    /// The interval of deadline checks and retries.
    private static let tickMilliseconds: UInt64 = 100
    /// The time for which an incomplete request may make no progress, as for a body of HTTP/1.1.
    private static let silenceMilliseconds = ServerTimeouts().bodyMilliseconds

    let replica: any ReplicaClient
    let tokens: TokenVerifier
    let environment: any EtcdEnvironment
    let settings: EtcdSettings
    let hub: WatchHub
    let authenticatedBudget = RequestBudget(bytes: 256 << 20)
    let unauthenticatedBudget = RequestBudget(bytes: 16 << 20)
    /// The node's address for clients.
    public var clientAddress: String?
    /// Counts the calls that have an origin.
    public var traffic: ClientTraffic?
    /// Called with the method, the caller, the origin and the nanoseconds of a slow unary call.
    public var onSlowCall: ((String, Caller, ClientOrigin, UInt64) -> Void)?
    /// The reads that run on workers, or wait for one.
    var longReadCount: Int = 0

    private let openCalls: OpenCalls
    /// The calls that have ended, by their status code.
    private var endedCalls = [UInt64](repeating: 0, count: 17)
    /// Valid until the replica's next turn.
    private var knownStanding: ReplicaStanding?
    /// The calls whose deadlines are checked.
    private var tracked = IdentitySet<EtcdCall>()
    /// The unary calls that have begun in this turn.
    private var arrivals: [EtcdCall] = []
    private var nextTick: [() -> Void] = []
    /// True while calls are tracked or work waits for the next tick.
    private var isTicking = false
    private var isClosed = false
    private var ticks: UInt64 = 0
    private var leaderlessTicks: UInt64 = 0

    public init(
        replica: any ReplicaClient, tokens: TokenVerifier, openCalls: OpenCalls, environment: any EtcdEnvironment,
        settings: EtcdSettings
    ) {
        self.replica = replica
        self.tokens = tokens
        self.openCalls = openCalls
        self.environment = environment
        self.settings = settings
        hub = WatchHub(keyspace: { replica.sharedState.value.keyspace }, scheduler: environment)
        openCalls.deferLong = { [weak environment] in environment?.deferLong($0) }
    }

    /// The keys and values of one request may have one and a half times `--max-value-size`: by default what etcd takes.
    var maximumRequestBytes: Int { settings.maxValueSize + settings.maxValueSize / 2 }
    public var maximumMessageBytes: Int { maximumRequestBytes + 512 << 10 }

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
    public func applied() {
        knownStanding = nil
        hub.serve()
    }

    /// Stops the timer for good.
    public func close() {
        isClosed = true
        stopTicking()
    }

    // MARK: Calls

    /// Must be called before the call gets its first request.
    public func begin(_ call: EtcdCall) {
        if call.isImpatient, !standing.hasLeader { return call.finish(.noLeader) }
        guard call.method.shape == .unary else { return track(call) }
        if arrivals.isEmpty { environment.defer(trackIncompleteArrivals) }
        arrivals.append(call)
    }

    /// Most requests come with their head, and need no looking after.
    private func trackIncompleteArrivals() {
        for call in arrivals where call.isOpen && call.awaitsBytesSince != nil { track(call) }
        arrivals.removeAll(keepingCapacity: true)
    }

    /// Counts a call that has ended for its client.
    func count(_ call: EtcdCall, _ result: RequestTally.Result) {
        guard let traffic, let origin = call.origin else { return }
        let nanoseconds: UInt64 = call.method.shape == .unary ? environment.nowNanoseconds - call.begunAt : 0
        traffic.begin(.etcd, by: call.caller, from: origin).finish(result, nanoseconds: nanoseconds)
        // The name of an unknown method is a text of the client.
        guard nanoseconds >= RequestTally.slowNanoseconds, call.method.rejection == nil else { return }
        onSlowCall?(call.method.name, call.caller, origin, nanoseconds)
    }

    func count(_ error: EtcdError?) { endedCalls[Int(error?.code.rawValue ?? 0)] += 1 }

    public func addMetrics(to document: inout MetricsDocument) {
        let codes = endedCalls.enumerated().filter { $0.offset == 0 || $0.element > 0 }.map {
            ("\($0.offset)", $0.element)
        }
        document.add(
            "raftd_etcd_calls_total", "counter", "etcd API calls by gRPC status code.", by: "code", codes)
        document.add("raftd_etcd_watches", "gauge", "Open etcd watches.", UInt64(hub.count))
        document.add("raftd_etcd_revision", "gauge", "Current revision of the etcd API.", UInt64(standing.revision))
    }

    /// Registers a call that outlasts its turn, and checks its deadlines from now on. A rejection ends it.
    /// - Parameter kind: replaces the kind of an earlier registration; that of the method's shape by default.
    func track(_ call: EtcdCall, as kind: OpenCalls.Kind? = nil) {
        guard call.isOpen, call.registration == nil || kind != nil else { return }
        untrack(call)
        do {
            call.registration = try openCalls.open(
                kind ?? call.method.shape.kind,
                over: call.isMultiplexed ? .multiplexed(isAuthenticated: call.isAuthenticated) : .connection,
                by: call.caller === Caller.nobody ? nil : call.caller
            ) { call.finish(EtcdError($0)) }
        } catch {
            return call.finish(EtcdError(error))
        }
        tracked.insert(call)
        startTicking()
    }

    func untrack(_ call: EtcdCall) {
        guard let registration = call.registration.take() else { return }
        if let stream = call.watches.take() { hub.close(stream) }
        openCalls.close(registration)
        tracked.remove(call)
    }

    /// Continues a call at the next tick.
    func later(_ call: EtcdCall, _ step: @escaping () throws(EtcdError) -> Void) {
        call.attempt(call.holdRequest)
        track(call)
        guard call.isOpen else { return }
        atNextTick { [self] in
            // Once it is with the replica, a write may take effect, so only the replica may report its outcome.
            if call.method.shape == .unary { untrack(call) }
            call.attempt(step)
        }
    }

    func atNextTick(_ work: @escaping () -> Void) {
        nextTick.append(work)
        startTicking()
    }

    // MARK: Time

    private func startTicking() {
        guard !isTicking, !isClosed else { return }
        isTicking = true
        leaderlessTicks = 0
        environment.startTimer(everyMilliseconds: EtcdServer.tickMilliseconds) { [weak self] in self?.tick() }
    }

    private func stopTicking() {
        if isTicking { environment.stopTimer() }
        isTicking = false
    }

    private func tick() {
        environment.begin("deadlines and retries of etcd calls")
        ticks += 1
        leaderlessTicks = standing.hasLeader ? 0 : leaderlessTicks + 1
        // The more calls there are, the less often.
        if ticks.isMultiple(of: UInt64(1 + tracked.count / 1000)) { checkDeadlines(of: tracked.elements[...]) }
        if ticks.isMultiple(of: max(1, settings.progressMilliseconds / EtcdServer.tickMilliseconds)) {
            hub.notifyProgress()
        }
        let steps = nextTick
        nextTick = []
        for step in steps { if environment.shouldYield { environment.deferLong(step) } else { step() } }
        if tracked.isEmpty, nextTick.isEmpty { stopTicking() }
    }

    private func checkDeadlines(of calls: ArraySlice<EtcdCall>) {
        let isLeaderless = leaderlessTicks * EtcdServer.tickMilliseconds >= 3 * settings.electionTimeoutMilliseconds
        if calls.count > OpenCalls.endedAtOnce {
            environment.deferLong { self.checkDeadlines(of: calls.dropFirst(OpenCalls.endedAtOnce)) }
        }
        for call in calls.prefix(OpenCalls.endedAtOnce) where call.registration != nil {
            if call.hasClientLeft || milliseconds(since: call.begunAt) >= call.timeoutMilliseconds ?? .max {
                call.finish(.deadlineExceeded)
            } else if let since = call.awaitsBytesSince, milliseconds(since: since) >= EtcdServer.silenceMilliseconds {
                call.finish(EtcdError(.deadlineExceeded, "the rest of the request did not arrive: send it again"))
            } else if call.requiresLeader, isLeaderless {
                call.finish(.noLeader)
            }
        }
    }

    func milliseconds(since start: UInt64) -> UInt64 { (environment.nowNanoseconds - start) / 1_000_000 }

    /// True if what was certainly not done should be tried again: a leader may come, or a burst pass. etcd's clients repeat no write.
    func mayWait(_ call: EtcdCall) -> Bool {
        guard standing.mayRecover, standing.hasLeader || !call.isImpatient else { return false }
        guard call.method.shape != .waiting else { return true }
        // A leader's refusal has a reason, which the client hears only before its deadline.
        let beforeDeadline = standing.hasLeader ? call.timeoutMilliseconds.map { $0 - $0 / 4 } : nil
        return milliseconds(since: call.begunAt) < min(EtcdServer.patienceMilliseconds, beforeDeadline ?? .max)
    }

}

extension EtcdMethod.Shape {
    fileprivate var kind: OpenCalls.Kind {
        switch self {
        case .unary: .request
        case .waiting: .wait
        case .stream, .bidirectional: .stream
        }
    }
}
