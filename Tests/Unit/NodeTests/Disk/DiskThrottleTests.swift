import Testing

@testable import Node

/// Large jobs have the disk while the log does not wait for it.
@Suite struct DiskThrottleTests {
    /// Moved by hand.
    private final class Clock {
        var milliseconds: UInt64 = 1000
    }

    private let clock = Clock()
    private var throttle: DiskThrottle

    init() {
        let clock = clock
        throttle = DiskThrottle(now: { clock.milliseconds * 1_000_000 })
    }

    @Test func anIdleLogLetsThemPass() {
        var started = 0
        throttle.schedule { started += 1 }
        #expect(started == 1)
    }

    @Test func aLogThatIsQuickLetsThemPass() {
        var started = 0
        throttle.logJobBegins()
        clock.milliseconds += DiskThrottle.lateMilliseconds - 1
        throttle.schedule { started += 1 }
        #expect(started == 1)
    }

    @Test func aLateSyncHoldsThemInTheirOrderUntilItIsDone() {
        var started: [Int] = []
        throttle.logJobBegins()
        clock.milliseconds += DiskThrottle.lateMilliseconds
        throttle.logJobBegins()
        throttle.schedule { started.append(1) }
        throttle.schedule { started.append(2) }
        #expect(started == [])
        throttle.logJobEnds()
        #expect(started == [1, 2])
        // The second job is not late: it has just been given to the disk.
        throttle.schedule { started.append(3) }
        #expect(started == [1, 2, 3])
    }
}
