import Testing

@testable import Bytes

@Suite struct HistogramTests {
    private func histogram(_ milliseconds: [UInt64]) -> Histogram {
        var histogram = Histogram()
        for duration in milliseconds { histogram.record(nanoseconds: duration * 1_000_000) }
        return histogram
    }

    @Test func aQuantileLiesInTheBucketOfItsRank() throws {
        #expect(Histogram().quantile(0.99) == nil)
        let mixed = histogram(Array(repeating: 1, count: 98) + [300, 400])
        #expect(try #require(mixed.quantile(0.5)) <= 0.001)
        #expect((0.25...0.5).contains(try #require(mixed.quantile(0.99))))
        // Beyond the last bound nothing better is known.
        #expect(histogram([60_000]).quantile(1) == 10)
    }

    @Test func whatIsRecentIsForgottenWithinAMinute() {
        var durations = RecentDurations()
        let second: UInt64 = 1_000_000_000
        durations.record(nanoseconds: 400_000_000, now: 100 * second)
        durations.record(nanoseconds: 1, now: 110 * second)
        #expect(durations.recent(now: 115 * second).count == 2)
        durations.record(nanoseconds: 1, now: 131 * second)
        #expect(durations.recent(now: 132 * second).count == 3)
        durations.record(nanoseconds: 1, now: 162 * second)
        #expect(durations.recent(now: 163 * second).count == 2)
        #expect(durations.recent(now: 170 * second).quantile(1)! < 0.001)
        #expect(durations.recent(now: 300 * second).count == 0)
        // After a long pause the old ones do not come back.
        durations.record(nanoseconds: 1, now: 400 * second)
        #expect(durations.recent(now: 401 * second).count == 1 && durations.all.count == 5)
    }
}
