import Raft
import StateMachine

// A node that was away, or cannot keep up, still hears its leader and answers stale reads; fresh ones would wait there for entries. So it asks the leader from
// time to time how far the log is confirmed, and tells its clients to use another node while it lacks that.

/// The distance of this node's state from what the leader has confirmed.
struct Freshness {
    /// The time between two questions, in milliseconds. On long links it is so short that the knowledge of the tokens never
    /// expires, and no stale read waits for the leader.
    private static let intervalMilliseconds: (near: UInt64, distant: UInt64) = (1_000, 200)
    /// The time for which fresh reads may wait for entries before clients should use another node, in milliseconds.
    private static let patienceMilliseconds: UInt64 = 1_000

    /// True once this process has applied what the leader had confirmed when it was first asked.
    private(set) var hasCaughtUp = false
    /// The last entry that the state lacks of those that the leader had confirmed, and since when.
    private(set) var awaited: (index: LogIndex, since: Instant)?
    private var nextQuestion = Instant.zero

    func isQuestionDue(now: Instant) -> Bool { now >= nextQuestion }

    mutating func asked(isDistant: Bool, now: Instant) {
        let (near, distant) = Self.intervalMilliseconds
        nextQuestion = now.advanced(byMilliseconds: isDistant ? distant : near)
    }

    /// The leader has confirmed entries up to `index`.
    mutating func confirmed(_ index: LogIndex, applied: LogIndex, at time: Instant) {
        guard index > applied else { return caughtUp() }
        if awaited == nil { awaited = (index, time) }
    }

    mutating func applied(_ index: LogIndex) {
        if let awaited, index >= awaited.index { caughtUp() }
    }

    private mutating func caughtUp() { (hasCaughtUp, awaited) = (true, nil) }

    /// The number of entries that fresh reads wait for, if they do so for long; `nil` if they do not.
    func missingEntries(applied: LogIndex, now: Instant) -> UInt64? {
        guard let awaited, !hasCaughtUp || now.milliseconds(since: awaited.since) >= Self.patienceMilliseconds else {
            return nil
        }
        return awaited.index - min(awaited.index, applied)
    }
}

extension Replica {
    /// The reason why clients that want fresh answers should use another node; `nil` if they need not.
    func staleness(now: Instant) -> String? {
        if raft.isLeader { return nil }
        if let missing = freshness.missingEntries(applied: stateMachine.lastApplied, now: now) {
            return "it is catching up on \(missing) committed entries"
        }
        return freshness.hasCaughtUp ? nil : "it does not know the commit index of the other members yet"
    }
}
