import Raft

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
