import Raft

/// The leader's monotonic clock without the time for which it was stalled and could not take renewals.
///
/// It never runs faster than the monotonic clock, so no lease expires early.
struct LeaseClock {
    /// A leader whose turn is later than this may not have heard the renewals of that time.
    static let stallMilliseconds: UInt64 = 500

    /// The sum of all stalls, in nanoseconds.
    private var stalledNanoseconds: UInt64 = 0
    private var lastTurn: Instant?
    /// The reading before which no lease expires: after a stall, renewals may still wait in sockets.
    private(set) var earliestExpiry = Instant.zero

    func reading(at now: Instant) -> Instant { Instant(nanoseconds: now.nanoseconds - stalledNanoseconds) }

    /// The monotonic time at which the clock shows `reading`, unless the leader stalls again.
    func instant(of reading: Instant) -> Instant { Instant(nanoseconds: reading.nanoseconds &+ stalledNanoseconds) }

    /// Discounts the time by which a turn is late, if that exceeds ``stallMilliseconds``.
    /// - Returns: the length of the stall in milliseconds; `nil` if there was none.
    mutating func beginTurn(at now: Instant, due: Instant) -> UInt64? {
        let stall = now.nanoseconds(since: max(due, lastTurn ?? now))
        lastTurn = now
        guard stall / 1_000_000 > Self.stallMilliseconds else { return nil }
        stalledNanoseconds += stall
        // A delay that is still running is not prolonged, or frequent stalls would prevent every expiry.
        if reading(at: now) > earliestExpiry {
            earliestExpiry = reading(at: now).advanced(byMilliseconds: Self.stallMilliseconds)
        }
        return stall / 1_000_000
    }
}
