/// A histogram of durations with fixed buckets, as Prometheus has it.
public struct Histogram: Sendable {
    /// Upper bounds in nanoseconds, from 100 µs to 10 s.
    public static let bounds: [UInt64] = [
        100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000, 10_000_000, 25_000_000, 50_000_000, 100_000_000,
        250_000_000, 500_000_000, 1_000_000_000, 2_500_000_000, 5_000_000_000, 10_000_000_000,
    ]

    public private(set) var counts = [UInt64](repeating: 0, count: Histogram.bounds.count + 1)
    public private(set) var totalNanoseconds: UInt64 = 0

    public init() {}

    public mutating func record(nanoseconds: UInt64) {
        let bucket = Histogram.bounds.firstIndex { nanoseconds <= $0 } ?? Histogram.bounds.count
        counts[bucket] += 1
        totalNanoseconds &+= nanoseconds
    }

    public var count: UInt64 { counts.reduce(0, +) }

    /// The duration that this share of all is below, in seconds, interpolated within its bucket; `nil` without any.
    public func quantile(_ share: Double) -> Double? {
        let rank = share * Double(count)
        guard rank > 0 else { return nil }
        var below: UInt64 = 0
        for (bucket, count) in counts.enumerated() where count > 0 {
            defer { below += count }
            guard Double(below + count) >= rank else { continue }
            let lower = bucket == 0 ? 0 : Histogram.bounds[bucket - 1]
            let upper = bucket < Histogram.bounds.count ? Histogram.bounds[bucket] : lower
            let part = (rank - Double(below)) / Double(count)
            return (Double(lower) + part * Double(upper - lower)) / 1_000_000_000
        }
        return nil
    }

    /// Those that are here and not yet in an earlier state of the same histogram.
    public func since(_ earlier: Histogram) -> Histogram {
        var rest = self
        for bucket in counts.indices { rest.counts[bucket] -= earlier.counts[bucket] }
        rest.totalNanoseconds &-= earlier.totalNanoseconds
        return rest
    }
}

/// Durations since the start of a process, and those of the last minute or less.
public struct RecentDurations: Sendable {
    /// Half the time for which a duration is recent, in nanoseconds.
    private static let interval: UInt64 = 30_000_000_000

    public private(set) var all = Histogram()
    /// The histogram as it was when the last two intervals began.
    private var earlier = (older: Histogram(), newer: Histogram())
    private var nextInterval: UInt64 = 0

    public init() {}

    /// - Parameter now: monotonic time in nanoseconds.
    public mutating func record(nanoseconds: UInt64, now: UInt64) {
        if now >= nextInterval {
            earlier = (now >= nextInterval + RecentDurations.interval ? all : earlier.newer, all)
            nextInterval = now + RecentDurations.interval
        }
        all.record(nanoseconds: nanoseconds)
    }

    /// - Parameter now: as for ``record(nanoseconds:now:)``.
    public func recent(now: UInt64) -> Histogram {
        if now >= nextInterval + RecentDurations.interval { return Histogram() }
        return all.since(now >= nextInterval ? earlier.newer : earlier.older)
    }
}
