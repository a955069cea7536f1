import Raft
import Testing

@testable import Replica

@Suite struct LeaseClockTests {
    private func time(_ milliseconds: UInt64) -> Instant { Instant.zero.advanced(byMilliseconds: milliseconds) }

    @Test func onlyAStallIsDiscounted() {
        var clock = LeaseClock()
        let stalls = [(1000, 0), (1500, 1100), (3000, 1600), (3100, 0)].map {
            clock.beginTurn(at: time($0), due: time($1))
        }
        #expect(stalls == [nil, nil, 1400, nil])
        #expect(clock.reading(at: time(3100)) == time(1700) && clock.instant(of: time(1700)) == time(3100))
    }

    @Test func frequentStallsDoNotPreventExpiry() {
        var clock = LeaseClock()
        var turnsThatMayExpire = 0
        for second: UInt64 in 1...20 {
            _ = clock.beginTurn(at: time(second * 1000), due: time(second * 1000 - 750))
            if clock.reading(at: time(second * 1000 + 250)) >= clock.earliestExpiry { turnsThatMayExpire += 1 }
        }
        #expect(turnsThatMayExpire > 5)
    }
}
