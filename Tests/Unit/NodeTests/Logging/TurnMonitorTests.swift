import API
import Bytes
import Diagnostics
import Reactor
import Testing

@testable import Node

@Suite struct TurnMonitorTests {
    private static let second: UInt64 = 1_000_000_000

    private func turn(_ milliseconds: UInt64) -> TurnCost {
        TurnCost(nanoseconds: milliseconds * 1_000_000, activity: "/v1/txn")
    }

    @Test func longTurnsAreCountedAndWarnedOfOnceInTenSeconds() {
        var monitor = TurnMonitor(slackMilliseconds: 250)
        #expect(monitor.record(turn(4), now: Self.second) == nil)
        let slow = monitor.record(turn(20), now: Self.second)
        #expect(slow?.debug == "slow turn: 20.0 ms of CPU time, mostly in /v1/txn" && slow?.warning == nil)
        let warnings = [1, 2, 12].map { monitor.record(turn(120), now: $0 * Self.second)?.warning }
        #expect(warnings[0]?.contains("120.0 ms of CPU time, mostly in /v1/txn") == true && warnings[1] == nil)
        #expect(warnings[2]?.hasSuffix("(1 more since the last such line)") == true && monitor.histogram.count == 5)
        #expect(monitor.trouble(of: "db1", now: 12 * Self.second) == nil)
    }

    @Test func aTurnThatCanCauseAnElectionDegradesTheHealthForAMinute() {
        var monitor = TurnMonitor(slackMilliseconds: 250)
        _ = monitor.record(turn(300), now: Self.second)
        let message = monitor.trouble(of: "db1", now: 60 * Self.second)?.message
        #expect(message == "the event loop of db1 was busy for 300 ms, mostly in /v1/txn. This can cause elections.")
        #expect(monitor.trouble(of: "db1", now: 61 * Self.second) == nil)
    }
}
