// Linearizable reads without log writes: thesis 6.4.

/// Linearizable reads that wait until a majority has confirmed this leader.
///
/// Every heartbeat broadcast is a round. A read is confirmed by any round that was sent after it arrived. One round serves all reads that
/// wait; a lost round is not repeated, the next one takes its place.
///
/// A round for reads goes only to the majority that confirmed the previous round, if that was fast. When one of those is
/// late, another round goes to all members.
struct ReadRounds: Sendable {
    private struct Waiting: Sendable {
        let id: UInt64
        /// The first round that was sent after the read arrived.
        let round: UInt64
        /// The commit index at its arrival.
        let index: LogIndex
    }

    private(set) var current: UInt64 = 0
    private(set) var currentStart: Instant = .zero
    /// True if the current round went to a majority only.
    private(set) var isPartial = false
    /// True if the next round must go to all members.
    var asksAll = false
    private var waiting: [Waiting] = []
    /// Reads that arrived before an entry of this term was committed.
    private var early: [UInt64] = []

    /// True if no read waits for a round.
    var isEmpty: Bool { waiting.isEmpty }

    /// True if a read waits for a round that was not sent yet.
    var wantsRound: Bool { waiting.last.map { $0.round > current } ?? false }
    /// True while a round that reads wait for is under way.
    func isUnderWay(confirmed: @autoclosure () -> UInt64) -> Bool {
        waiting.first.map { $0.round <= current && $0.round > confirmed() } ?? false
    }

    mutating func begin(isPartial: Bool, now: Instant) -> UInt64 {
        self.isPartial = isPartial
        asksAll = false
        currentStart = now
        current += 1
        return current
    }

    mutating func addEarly(_ id: UInt64) { early.append(id) }

    mutating func add(_ id: UInt64, commitIndex: LogIndex) {
        waiting.append(Waiting(id: id, round: current + 1, index: commitIndex))
    }

    mutating func admitEarly(commitIndex: LogIndex) {
        for id in early { add(id, commitIndex: commitIndex) }
        early = []
    }

    mutating func takeConfirmed(by round: UInt64) -> [Ready.ReadState] {
        let count = waiting.firstIndex { $0.round > round } ?? waiting.count
        let confirmed = waiting.prefix(count).map { Ready.ReadState(id: $0.id, index: $0.index) }
        waiting.removeFirst(count)
        return confirmed
    }

    mutating func removeAll() -> [UInt64] {
        defer { (waiting, early) = ([], []) }
        return waiting.map(\.id) + early
    }
}

extension Raft {
    mutating func addRead(_ id: UInt64, asksAll: Bool) {
        guard isLeader else { return ready.failedReads.append(id) }
        if asksAll { readRounds.asksAll = true }
        if hasCommittedInTerm {
            readRounds.add(id, commitIndex: commitIndex)
        } else {
            readRounds.addEarly(id)
        }
    }

    /// Sends a round for the reads that wait, unless one is under way: then they wait for the next, or on long
    /// links for a pause.
    mutating func startReadRound(now: Instant) {
        if hasCommittedInTerm { readRounds.admitEarly(commitIndex: commitIndex) }
        guard !isHandingOver, readRounds.wantsRound else { return }
        if readRounds.isUnderWay(confirmed: confirmedRound) {
            guard roundTrips.isDistant else { return }
            let due: Instant = readRounds.currentStart.advanced(byMilliseconds: roundTrips.pauseMilliseconds)
            guard now >= due else { return appendDeadline = min(appendDeadline, due) }
        }
        let isPartial = hasFastMajority && !readRounds.asksAll && !roundTrips.isDistant
        broadcastHeartbeat(isPartial: isPartial, now: now)
    }

    /// Asks all members once a partial round is late.
    mutating func widenReadRound(now: Instant) {
        guard readRounds.isPartial, !readRounds.isEmpty, !isHandingOver else { return }
        if now >= readRoundDue {
            broadcastHeartbeat(now: now)
        } else {
            appendDeadline = min(appendDeadline, readRoundDue)
        }
    }

    mutating func noteSpeed(at slot: Int, round: UInt64, now: Instant) {
        guard round == readRounds.current, now < readRoundDue, !progress[slot].isLearner, !hasFastMajority else {
            return
        }
        progress[slot].fastRound = round
    }

    private var readRoundDue: Instant {
        readRounds.currentStart.advanced(byMilliseconds: settings.readPatienceMilliseconds)
    }

    private var hasFastMajority: Bool {
        let fast = progress.indices.count { progress[$0].fastRound == readRounds.current && !progress[$0].isLearner }
        return fast + (isVoter ? 1 : 0) >= configuration.quorum
    }

    /// Commits a read index at a follower. A heartbeat commits only what the follower had acknowledged when it was sent,
    /// so the read would otherwise wait for the next one.
    ///
    /// The index is committed, so the leader of the response's term has the committed entry there. If this log has an
    /// entry of that term at the index, the two logs are identical up to it (thesis 3.5).
    mutating func commitReadIndex() {
        guard readIndexHeard.index > commitIndex, log.matches(readIndexHeard) else { return }
        advanceCommit(to: readIndexHeard.index)
    }

    /// The highest round that a majority has answered.
    private var confirmedRound: UInt64 {
        var rounds: [UInt64] = []
        rounds.reserveCapacity(progress.count + 1)
        for slot in progress.indices where !progress[slot].isLearner { rounds.append(progress[slot].ackedRound) }
        if isVoter { rounds.append(readRounds.current) }
        return Quorum.reached(rounds)
    }

    /// Hands out the reads that a majority has confirmed. None while leadership is being transferred: others may elect a leader although
    /// they hear this one.
    mutating func confirmReads() {
        guard !isHandingOver else { return }
        guard !readRounds.isEmpty else { return }
        ready.reads += readRounds.takeConfirmed(by: confirmedRound)
    }
}
