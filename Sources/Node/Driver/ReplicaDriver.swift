import API
import Bytes
import Chunks
import Diagnostics
import Etcd
import HTTP
import Logging
import MCP
import Members
import PeerProtocol
import Raft
import Reactor
import Replica
import ReplicaTypes
import Startup
import StateMachine
import Storage
import Transport

/// Runs a `Replica` on the event loop: passes it all inputs, performs its effects, and delivers its answers.
///
/// The replica is flushed once at the end of each turn, so that one turn makes one log write, one message per peer and one write per
/// connection.
final class ReplicaDriver: ReplicaAccess {
    private enum Waiting {
        case client(PendingRequest, since: UInt64)
        case peer(ResponseHandle)
        case administrator((AdminResponse) -> Void)
    }

    let loop: EventLoop
    let replica: Replica
    let disk: DiskRunner
    let links: PeerLinks
    let survey: ClusterSurvey
    let probe: LeaderProbe
    let log: NodeLog
    private var waiting = SerialMap<Waiting>()
    /// The last key in `waiting`. Keys are never reused, so an outdated one finds nothing.
    private var lastWaitingID: UInt64 = 0
    /// The times from a request to its answer.
    private(set) var requests = RecentDurations()
    /// Unix time in milliseconds.
    let startedAt = WallClock.milliseconds
    /// The events of this node, the newest last.
    var events: [NodeEvent] = []
    private(set) var timeline: TimelineRecorder?
    private(set) var health: HealthMonitor?
    var setup: NodeSetup?
    var requiresTokens: Bool = false
    var recorder: MachineRecorder?
    /// Tells why the node has not loaded its changed certificates.
    var certificateTrouble: () -> Trouble? = { nil }
    /// The last poll of each host that ships the log or stands by.
    var shippers: [(host: String, time: Instant)] = []
    /// The state that a snapshot has replaced, until a worker frees it.
    var retired: StateMachine?
    /// True once it was reported that the disk fills up, until there is space again.
    var hasReportedFillingDisk = false
    var slowSyncLines = RateLimit(perMilliseconds: 10_000)
    var acceptPauses = RateLimit(perMilliseconds: 10_000)
    private var logAttempts = RateLimit(perMilliseconds: 100)
    var refusals = RateLimit(perMilliseconds: 1_000)
    /// The last audit line of a rejected change, whose retries are logged less often.
    var lastRejection: (text: String, lines: RateLimit)?
    var backupMonitor: BackupMonitor = BackupMonitor()
    var turns: TurnMonitor
    private var answerSlice: TimeSlice = TimeSlice()
    private var backupTimer: Timer?
    private var directoryTimer: Timer?
    private var deadlineTimer: Timer?
    private var armedDeadline = Instant.never
    /// The time of the last input or turn; in the future before the first.
    private var lastActivity = Instant.never
    /// True once the node is shutting down.
    var isStopping = false
    /// Called after each flush, which may have applied entries.
    var onFlushed: (() -> Void)?
    /// Tells whether clients follow this node's state.
    var hasReaders: () -> Bool = { false }
    /// Called before the process ends at once.
    var onExit: (() -> Void)?

    init(
        on loop: EventLoop, replica: Replica, disk: DiskRunner, resolver: NameResolver, random: SeededRandom,
        log: NodeLog
    ) {
        self.loop = loop
        self.replica = replica
        self.disk = disk
        self.log = log
        let timing: RaftSettings = replica.settings.raft
        turns = TurnMonitor(
            slackMilliseconds: timing.electionTimeoutMinMilliseconds
                - min(timing.heartbeatIntervalMilliseconds, timing.electionTimeoutMinMilliseconds / 2))
        replica.budget = LoopBudget(on: loop)
        links = PeerLinks(on: loop, resolver: resolver, replica: replica, random: random)
        survey = ClusterSurvey(on: loop, links)
        probe = LeaderProbe(
            loop: loop, resolver: resolver,
            timeoutMilliseconds: replica.settings.raft.electionTimeoutMinMilliseconds)
        timeline = TimelineRecorder(of: self)
        health = HealthMonitor(of: self)
        links.onInput = { [unowned self] in receive($0) }
        deadlineTimer = Timer(on: loop) { [unowned self] in deadlineReached() }
        backupTimer = Timer(on: loop) { [unowned self] in checkBackups() }
        backupTimer?.start(
            afterMilliseconds: BackupMonitor.intervalMilliseconds,
            repeatingMilliseconds: BackupMonitor.intervalMilliseconds)
        loop.onTurnEnd = { [unowned self] in turnEnded() }
        loop.onTurnMeasured = { [unowned self] in record($0) }
        disk.onSlowSync = { [unowned self] in reportSlowSync(milliseconds: $0) }
        disk.onSpaceMeasured = { [unowned self] in
            let free: UInt64 = self.disk.space.usableBytes
            replica.chunks.freeDiskBytes = free - min(free, self.disk.logReserve().bytes)
            reportFillingDisk()
        }
        disk.logReserve = {
            LogReserve(
                segmentSize: replica.settings.log.segmentSize, stateBytes: replica.state.read { $0.approximateBytes })
        }
        disk.isCompactionUrgent = { [unowned disk] in
            replica.isCompactionUrgent || disk.space.usableBytes / 2 < disk.logReserve().bytes
        }
        disk.isCompactionTurn = {
            let voters = replica.raft.configuration.voters
            // No commit waits for a learner.
            guard let place = voters.firstIndex(where: { $0.instance == replica.identity.instance }) else {
                return true
            }
            return place == CompactionPace.turn(among: voters.count, at: replica.state.read { $0.lastTimestamp })
        }
        directoryTimer = Timer(on: loop) { [unowned self] in
            self.disk.checkDirectory { [weak self] in self?.stopWithoutDirectory() }
        }
        directoryTimer?.start(afterMilliseconds: 500, repeatingMilliseconds: 500)
    }

    var now: Instant { Instant(nanoseconds: loop.nowNanoseconds) }

    // MARK: Requests and answers

    var stateMachine: StateMachine { replica.stateMachine }
    var sharedState: SharedState { replica.state }
    var isClosed: Bool { replica.isClosed || requiresTokens || recorder?.record.tokenRevision ?? 0 > 0 }
    var memberAddress: String { replica.memberAddress }
    var tokenStanding: TokenStanding { replica.tokenStanding(now: now) }
    var standing: ReplicaStanding { replica.standing }
    var corruptionReason: String? { replica.corruptionReason }

    func submit(_ request: AdmittedRequest, for pending: PendingRequest) {
        timeline?.count(request.body)
        switch request.body {
        case .read(.session(.matches(let query)), let consistency):
            search(query, consistency, hasRevision: false, for: pending)
        case .read(.withRevision(.session(.matches(let query))), let consistency):
            search(query, consistency, hasRevision: true, for: pending)
        case .write(let operation, let key) where operation.deletionWithAttachedLogs != nil:
            deleteWithAttachedLogs(operation, key: key, for: pending)
        default: send(request.body, for: request.audited.map { auditing($0, then: pending) } ?? pending)
        }
    }

    /// Passes an admitted request, or a step of one, to the replica.
    func send(_ body: ClientRequest.Body, for pending: PendingRequest) {
        let now: Instant = now
        let id = register(.client(pending, since: now.nanoseconds))
        replica.receive(.client(ClientRequest(id: id, body: body)), now: now)
    }

    func logExcerpt() -> LogExcerpt { LogExcerpt(of: replica, in: disk.image) }

    func submit(_ message: PeerRequest, for handle: ResponseHandle) {
        let token = wait(.peer(handle), on: handle)
        receive(.peerRequest(message, token: token))
    }

    func submit(_ change: AdminRequest, ageMilliseconds: UInt64, then completion: @escaping (AdminResponse) -> Void)
        -> () -> Void
    {
        let id = register(.administrator(completion))
        let time = loop.nowNanoseconds
        receive(
            .administer(change, id: id, arrival: Instant(nanoseconds: time - min(time, ageMilliseconds * 1_000_000))))
        return { [weak self] in self?.receive(.adminDisconnected(id: id)) }
    }

    private func register(_ new: consuming Waiting) -> UInt64 {
        lastWaitingID += 1
        waiting.set(new, forKey: lastWaitingID)
        return lastWaitingID
    }

    /// Registers who waits for an answer, until the connection closes.
    private func wait(_ waiting: Waiting, on handle: ResponseHandle) -> UInt64 {
        let id = register(waiting)
        // discarded: the request ended with its connection
        handle.onClose { [weak self] in _ = self?.waiting.removeValue(forKey: id) }
        return id
    }

    func answer(_ answer: Answer, to id: UInt64) {
        guard case .client(let pending, let start) = waiting.removeValue(forKey: id) else { return }
        let now = loop.nowNanoseconds
        switch answer {
        // Steps of a transfer are no requests.
        case .done, .bytes, .blocks: break
        default:
            if case .failed(let failure) = answer { timeline?.count(failure) }
            requests.record(nanoseconds: now - start, now: now)
            if !loop.isDoingLongWork, answerSlice.isSpent(on: loop) {
                return loop.defer(isSmall: answer.isSmall) { pending.complete(answer) }
            }
        }
        pending.complete(answer)
    }

    func takeUploadPause(byteCount: Int) -> UInt64 {
        disk.contention.takePause(byteCount: byteCount, now: loop.nowNanoseconds) / 1_000_000
    }

    func spool(_ job: SpoolJob, completion: @escaping (SpoolJob.Result) -> Void) {
        disk.perform(job, completion: completion)
    }

    func answer(_ response: PeerResponse, to token: UInt64) {
        guard case .peer(let handle) = waiting.removeValue(forKey: token) else { return }
        guard case .chunks(.bytes) = response.body else { return handle.respond(PeerPath.response(response)) }
        // Unlike other large answers to nodes, it is not urgent.
        loop.deferLong { handle.respond(PeerPath.response(response)) }
    }

    func answer(_ response: AdminResponse, to id: UInt64) {
        guard case .administrator(let completion) = waiting.removeValue(forKey: id) else { return }
        completion(response)
    }

    func connectionClosed(by instance: InstanceID) { receive(.connectionClosed(instance)) }

    func noteSlowTransfer(with instance: InstanceID, isCongested: Bool) {
        receive(.slowTransfer(instance, nil, isCongested: isCongested))
    }

    /// A session has ended if the node that holds its stream is no longer a member.
    func relay(_ message: RelayedMessage, completion: @escaping (HTTPResponse) -> Void) {
        guard let address = replica.address(of: message.session.holder) else {
            return completion(message.response(to: RelayedMessage.unknownSession))
        }
        links.relay(message, to: address, completion: completion)
    }

    // MARK: The turn

    func receive(_ input: Input) { replica.receive(input, now: noteActivity()) }

    /// Reports a stall that has just ended to the replica, and returns the time. Idleness is no stall, since the
    /// timeline's timer causes four turns a second.
    private func noteActivity() -> Instant {
        let now: Instant = now
        if now.milliseconds(since: lastActivity) >= PauseRecord.stallMilliseconds {
            replica.receive(.resumed, now: now)
        }
        lastActivity = now
        return now
    }

    private func turnEnded() {
        if log.isBehind, logAttempts.admit(at: loop.nowNanoseconds) != nil { log.catchUp() }
        let now: Instant = noteActivity()
        if hasReaders() { replica.noteReader(now: now) }
        let hasMoved = replica.needsFlush
        guard replica.hasWork else { return }
        var effects: [Effect] = replica.flush(now: now, wallClock: WallClock.milliseconds)
        assert(!hasMoved || replica.brokenInvariant() == nil, "broken invariant: \(replica.brokenInvariant() ?? "")")
        recorder?.update(from: replica, log: log)
        if hasMoved { loop.begin("sending responses and messages") }
        // Moves each effect out, since an iterator would copy it, and so would the array's own `reverse`.
        effects.withUnsafeMutableBufferPointer { $0.reverse() }
        while !effects.isEmpty { perform(effects.removeLast()) }
        // An answer has led to the next request.
        if replica.needsFlush { loop.defer {} }
        guard hasMoved else { return }
        timeline?.noteChanges(of: replica)
        releaseRetired()
        armDeadline()
        onFlushed?()
    }

    private func record(_ cost: TurnCost) {
        guard let (debug, warning) = turns.record(cost, now: loop.nowNanoseconds, isDebugging: log.level <= .debug)
        else { return }
        log.logger.debug("\(debug)")
        if let warning { note(.warning, warning) }
    }

    private func deadlineReached() {
        // The timer has fired, possibly a little early. It is armed again if the deadline remains.
        armedDeadline = .never
        receive(.tick)
    }

    private func armDeadline() {
        guard replica.deadline != armedDeadline else { return }
        armedDeadline = replica.deadline
        guard armedDeadline != .never else { deadlineTimer?.stop(); return }
        // Rounded up, so that the timer does not fire early.
        deadlineTimer?.start(afterMilliseconds: (armedDeadline.nanoseconds(since: now) + 999_999) / 1_000_000)
    }

    // MARK: Stopping

    /// Transfers leadership, and lets the replica finish and seal its log.
    /// - Parameter servesClients: true to answer new client requests, false to refuse them.
    func prepareToStop(servesClients: Bool) {
        isStopping = true
        disk.allowance.begin()
        replica.prepareToStop(now: now, servesClients: servesClients)
    }

    /// Closes the timer and the connections to other nodes.
    func close() {
        loop.onTurnEnd = nil
        loop.onTurnMeasured = nil
        onFlushed = nil
        hasReaders = { false }
        timeline?.close()
        health?.close()
        backupTimer?.close()
        directoryTimer?.close()
        deadlineTimer?.close()
        links.close()
    }
}

extension Answer {
    fileprivate var isSmall: Bool {
        if case .outcome(.etcd(let result)) = self { result.byteCount <= 8 << 10 } else { byteCount <= 8 << 10 }
    }
}

extension EventLoop {
    /// Defers the rest of a request, so that small ones do not queue behind large ones.
    func `defer`(isSmall: Bool, _ work: @escaping () -> Void) {
        if isSmall { deferFairly(work) } else { deferLong(work) }
    }
}
