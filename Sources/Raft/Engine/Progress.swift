/// The leader's view of one other member's log (thesis figure 3.1: nextIndex, matchIndex).
public struct Progress: Sendable, Equatable {
    public enum State: Sendable, Equatable {
        /// The index up to which the logs agree is unknown: one append at a time.
        case probe
        /// Appends are pipelined.
        case replicate
        /// The next entries are on their way from disk. Appends before them may be in flight.
        case reading
        /// The next entries are compacted: the member needs a snapshot, or is being sent one.
        case snapshot
    }

    /// An append that was not acknowledged yet.
    struct Inflight: Sendable, Equatable {
        let lastIndex: LogIndex
        let bytes: Int
    }

    public let number: Member.Number
    public var instance: InstanceID?
    /// True for a learner and for a removed member: their answers count towards no majority.
    public var isLearner: Bool
    /// Set once the member was removed. It is sent entries until it knows that.
    var removalNotice: RemovalNotice?
    /// The progress of a learner towards its promotion.
    var catchUp: CatchUp

    /// The highest index up to which the member's log is durable and equal to this one.
    public var matchIndex: LogIndex = 0
    /// - Invariant: matchIndex < nextIndex
    public var nextIndex: LogIndex
    public var state = State.probe
    /// True if appends are pipelined again once the next entries are read.
    private var isPipelined = false
    /// True after a lost append: nothing more is sent until the member is heard again.
    private(set) var isPaused = false
    /// True unless the member's disk has reported that it is full; then it is sent no entries.
    public var hasSpace = true
    /// The highest heartbeat round answered.
    var ackedRound: UInt64 = 0
    /// The last round that it answered within `readPatienceMilliseconds`, as one of the first majority.
    var fastRound: UInt64?
    /// The commit index that it waits for, and the highest one that it was sent. They affect only latency.
    var awaitedCommit: LogIndex = 0
    var sentCommit: LogIndex = 0
    /// The highest index that the member had acknowledged before its disk lost entries; 0 if it never did.
    private var lostIndex: LogIndex = 0
    /// The highest index that the member is known to have committed, and so applied: a heartbeat told it, and was answered.
    public private(set) var knownCommit: LogIndex = 0
    /// The heartbeat whose response raises `knownCommit` next, and the commit index that it carried.
    private var pendingCommit: PendingCommit?
    /// The last heartbeat round sent before the member was found to have lost entries; 0 if it never did.
    private(set) var lossRound: UInt64 = 0
    /// The time at which `matchIndex` has last risen; at first the time of the leader's election.
    public private(set) var lastAdvance: Instant
    /// The time of its last answer; at first the time of the leader's election.
    public var lastContact: Instant
    /// The time until which congestion excuses its silence.
    var graceEnd: Instant = .zero
    private(set) var inflight: [Inflight] = []
    private(set) var inflightBytes = 0
    /// The time at which the oldest append in flight was sent, or of the last acknowledgement or check.
    private var inflightSince = Instant.zero
    /// The time at which the last append was sent.
    private var lastAppend = Instant.zero

    private struct PendingCommit: Sendable, Equatable {
        let round: UInt64
        let index: LogIndex
    }

    init(number: Member.Number, instance: InstanceID?, isLearner: Bool, nextIndex: LogIndex, now: Instant) {
        self.number = number
        self.instance = instance
        self.isLearner = isLearner
        self.nextIndex = nextIndex
        catchUp = CatchUp(target: nextIndex - 1, since: now)
        lastContact = now
        lastAdvance = now
    }

    /// True once the member has responded to a heartbeat of this leader.
    public var hasResponded: Bool { instance != nil && ackedRound > 0 }

    /// True until the member has again acknowledged the entries that its disk has lost.
    public var isMissingEntries: Bool { matchIndex < lostIndex }

    /// The time from which on another append may be sent; `.never` while that takes an answer.
    @inline(__always)
    func nextAppend(_ settings: RaftSettings, _ roundTrips: RoundTrips) -> Instant {
        guard hasSpace else { return .never }
        switch state {
        case .probe: return inflight.isEmpty && !isPaused ? .zero : .never
        case .replicate:
            if inflight.isEmpty { return .zero }
            let hasRoom = inflight.count < settings.maxInflightAppends && inflightBytes < settings.maxInflightBytes
            // On a long link the window has to last for a round trip.
            let isLong: Bool = roundTrips.isDistant && inflight.count >= settings.maxInflightAppends / 4
            let pause: UInt64 = max(settings.appendPauseMilliseconds, isLong ? roundTrips.pauseMilliseconds : 0)
            return hasRoom ? lastAppend.advanced(byMilliseconds: pause) : .never
        case .reading, .snapshot: return .never
        }
    }

    mutating func sent(through lastIndex: LogIndex, bytes: Int, now: Instant) {
        if inflight.isEmpty { inflightSince = now }
        lastAppend = now
        inflight.append(Inflight(lastIndex: lastIndex, bytes: bytes))
        inflightBytes += bytes
        if state == .replicate { nextIndex = lastIndex + 1 }
    }

    /// The follower holds everything up to `index`.
    mutating func matched(_ index: LogIndex, now: Instant) {
        while let oldest = inflight.first, oldest.lastIndex <= index {
            inflightBytes -= oldest.bytes
            inflight.removeFirst()
        }
        inflightSince = now
        if index > matchIndex { lastAdvance = now }
        matchIndex = max(matchIndex, index)
        nextIndex = max(nextIndex, matchIndex + 1)
        if state == .probe {
            forgetInflight()
            state = .replicate
        }
    }

    /// Records that the heartbeat of this round carries the commit index `index`.
    mutating func recordSentCommit(_ index: LogIndex, round: UInt64) {
        // The response to a heartbeat with a lower index must not acknowledge an earlier heartbeat that was lost.
        if let pending = pendingCommit, index >= pending.index { return }
        pendingCommit = index > knownCommit ? PendingCommit(round: round, index: index) : nil
    }

    /// Records that the member has processed the heartbeats up to this round, and so knows their commit index.
    mutating func acknowledgeCommit(round: UInt64) {
        guard let pending = pendingCommit, pending.round <= round else { return }
        knownCommit = pending.index
        pendingCommit = nil
    }

    /// Starts over from `next`: the logs differ before it, or what was sent is lost.
    mutating func probe(from next: LogIndex) {
        state = .probe
        nextIndex = max(next, matchIndex + 1)
        isPaused = false
        forgetInflight()
    }

    /// The member's disk holds entries up to `index` only, whatever it has acknowledged before.
    mutating func lost(through index: LogIndex, round: UInt64) {
        lossRound = round
        lostIndex = max(lostIndex, matchIndex)
        matchIndex = 0
        if state != .snapshot { probe(from: index + 1) }
    }

    /// The member has made a snapshot of `index` durable.
    mutating func installed(_ index: LogIndex, now: Instant) {
        probe(from: index + 1)
        matched(index, now: now)
    }

    /// The next entries left memory, and are read from disk.
    mutating func awaitRead() {
        isPipelined = state == .replicate
        state = .reading
    }

    /// The next entries were read.
    mutating func endRead() {
        if isPipelined { state = .replicate } else { probe(from: nextIndex) }
    }

    /// The next entries are compacted: nothing is sent until a snapshot is installed.
    mutating func awaitSnapshot() {
        state = .snapshot
        forgetInflight()
    }

    /// Counts what is in flight as lost. A probe that nobody answered is repeated at the same index, since silence tells nothing about
    /// where the logs agree.
    mutating func lose() {
        switch state {
        case .probe: probe(from: nextIndex)
        case .replicate: probe(from: matchIndex + 1)
        case .reading where isPipelined:
            // What is being read is not what comes next.
            isPipelined = false
            nextIndex = matchIndex + 1
            forgetInflight()
        case .reading, .snapshot: break
        }
    }

    mutating func pause() { isPaused = true }

    mutating func resume() { isPaused = false }

    /// True if it has responded within this time, or congestion excuses its silence.
    func isHeard(withinMilliseconds limit: UInt64, now: Instant) -> Bool {
        now.milliseconds(since: lastContact) < limit || now < graceEnd
    }

    /// The member was asked where its log ends.
    mutating func checked(now: Instant) { inflightSince = now }

    func isStalled(now: Instant, afterMilliseconds timeout: UInt64) -> Bool {
        !inflight.isEmpty && now.milliseconds(since: inflightSince) >= timeout
    }

    private mutating func forgetInflight() {
        inflight.removeAll(keepingCapacity: true)
        inflightBytes = 0
    }
}
