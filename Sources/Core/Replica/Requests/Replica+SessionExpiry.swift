import Raft
import StateMachine

/// The leader's timer for the TTLs of session logs. It decides only when to log an entry: apply decides what has expired.
struct SessionExpiry {
    /// The longest time without an entry while a log has a TTL. The state's clock follows gaps of at most 60 s.
    static let tickMilliseconds: UInt64 = 30_000
    /// The shortest time between two entries.
    static let pauseMilliseconds: UInt64 = 100

    /// The state's clock, the time since which it has not advanced, and the term in which this node saw that.
    var clock: (reading: UInt64, since: Instant, term: Term)?
    /// The last entry that this node appended.
    var entry: (position: LogPosition, at: Instant)?
    /// The time at which the next step is due without another input.
    var deadline: Instant = .never
}

extension Replica {
    /// Appends an entry if a log is due, or if the state's clock must be kept running. Once a turn, before proposals end.
    func expireSessions(now: Instant, wallClock: UInt64) {
        guard now >= sessionExpiry.deadline, raft.isLeader, !isStopping else { return }
        let index: LogIndex? = propose(.expireSessions, now: now, wallClock: wallClock)
        sessionExpiry.entry = (LogPosition(index: index ?? 0, term: raft.currentTerm), now)
        // Counts anew even if the wall clock stands still.
        sessionExpiry.clock?.since = now
    }

    /// Sets the time for that entry. Once in each turn of a leader, after apply.
    func scheduleSessionExpiry(now: Instant) {
        guard let (clock, deadline) = stateMachine.sessionExpiry, !isStopping else {
            return sessionExpiry = SessionExpiry()
        }
        sessionExpiry.deadline = .never
        // A new leader does not know how long the clock has stood still, so it begins with an entry.
        guard let known = sessionExpiry.clock, known.term == raft.currentTerm else {
            sessionExpiry.clock = (clock, now, raft.currentTerm)
            return sessionExpiry.deadline = now
        }
        let since: Instant = known.reading == clock ? known.since : now
        sessionExpiry.clock = (clock, since, known.term)
        var due: Instant = since.advanced(
            byMilliseconds: min(deadline - min(deadline, clock), SessionExpiry.tickMilliseconds))
        if let (position, time) = sessionExpiry.entry {
            if position.term == raft.currentTerm, position.index > stateMachine.lastApplied { return }
            due = max(due, time.advanced(byMilliseconds: SessionExpiry.pauseMilliseconds))
        }
        sessionExpiry.deadline = due
    }
}
