import Testing

@testable import Node

@Suite struct SlowSyncTests {
    /// - Returns: for each sync whether it is reported, and whether the disk is slow in the end.
    private func note(_ milliseconds: [UInt64]) -> (reported: [Bool], isSlow: Bool) {
        var syncs = SlowSyncs()
        let reported = milliseconds.map { syncs.note(milliseconds: $0, now: 0) }
        return (reported, syncs.slowness(now: 0) != nil)
    }

    private static let fast = Array(repeating: UInt64(1), count: 14)

    @Test func aBadMomentIsNoSlowDisk() {
        let (reported, isSlow) = note([120] + Self.fast + [120] + Self.fast)
        #expect(!reported.contains(true) && !isSlow)
    }

    @Test func threeSlowOnesAreAndTheyAreForgotten() {
        let slow = note([120, 130, 140])
        #expect(slow.reported == [false, false, true] && slow.isSlow)
        #expect(!note([120, 130, 140] + Self.fast).isSlow)
    }

    @Test func aSingleOneThatHangsIsTold() { #expect(note([700]).reported == [true]) }

    @Test func whatWasSlowAMinuteAgoIsForgotten() {
        var syncs = SlowSyncs()
        let reported = [120, 120, 120].map { syncs.note(milliseconds: $0, now: 0) }
        #expect(reported == [false, false, true])
        #expect(syncs.slowness(now: 59_000_000_000) == 120 && syncs.slowness(now: 60_000_000_000) == nil)
    }
}
