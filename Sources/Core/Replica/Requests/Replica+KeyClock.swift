import Raft
import ReplicaTypes
import StateMachine

/// A leader's timer for the ticks of the state's clock for keys. All times are readings of its ``LeaseClock``.
///
/// A key loses at most two intervals with each leader. So ticks are frequent early in a term, and while a TTL is short.
struct KeyClockTimer {
    private static let intervalMilliseconds: ClosedRange<UInt64> = 500...30_000

    private let start: Instant
    /// The time up to which ticks have been proposed.
    private(set) var last: Instant
    /// The shortest TTL in milliseconds, and the end of its countdown.
    private var shortest: (milliseconds: UInt64, until: Instant) = (.max, .zero)
    /// True while no key is known to have a TTL.
    var isIdle = true

    init(start: Instant) {
        self.start = start
        last = start
    }

    var next: Instant {
        guard !isIdle else { return .never }
        let ttl = shortest.until > last ? shortest.milliseconds : .max
        let wanted = min(last.milliseconds(since: start) / 4, ttl / 16)
        let range = Self.intervalMilliseconds
        return last.advanced(byMilliseconds: min(max(wanted, range.lowerBound), range.upperBound))
    }

    mutating func noteTTL(_ milliseconds: UInt64, until end: Instant) {
        isIdle = false
        if milliseconds <= shortest.milliseconds || shortest.until <= last { shortest = (milliseconds, end) }
    }

    mutating func noteTick(of milliseconds: UInt64) { last = last.advanced(byMilliseconds: milliseconds) }
}

extension Replica {
    /// Logs the time that has passed, while a key has a TTL. Once in each turn of a leader.
    func tickKeyClock(now: Instant, wallClock: UInt64) {
        let reading = leases.clock.reading(at: now)
        guard reading >= leases.keyTimer.next else { return }
        let milliseconds = reading.milliseconds(since: leases.keyTimer.last)
        // Time that cannot be logged is lost, which only delays an expiry.
        leases.keyTimer.noteTick(of: milliseconds)
        guard stateMachine.hasKeyLeases else { return leases.keyTimer.isIdle = true }
        // discarded: see above
        _ = propose(
            .keyClock(.tick(milliseconds: milliseconds, term: raft.currentTerm)), now: now, wallClock: wallClock)
    }

    /// Logs the renewal of keys' TTLs before it is acknowledged, so that the next leader counts from it.
    /// - Returns: false if there is nothing to log, and the renewal is to be answered now.
    func logRenewal(of claims: [LeaseClaim], for client: ClientRequest.ID, now: Instant) -> Bool {
        guard stateMachine.diskFormat >= .v10, state.read({ state in claims.contains { state.isKeyLease($0) } })
        else { return false }
        needsFlush = true
        startWrite(.keyClock(.renew(claims)), for: client, now: now)
        return true
    }
}
