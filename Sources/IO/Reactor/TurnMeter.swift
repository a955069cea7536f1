import CLibUV
import Glibc

/// The cost of one turn of an event loop.
public struct TurnCost {
    /// The CPU time of the loop's thread. It may be up to a millisecond too high.
    public let nanoseconds: UInt64
    /// The activity that ran longest without interruption; see ``EventLoop/begin(_:)``.
    public let activity: String

    public init(nanoseconds: UInt64, activity: String) {
        self.nanoseconds = nanoseconds
        self.activity = activity
    }
}

/// Measures turns. All `now` parameters are monotonic nanoseconds.
struct TurnMeter {
    /// The thread's CPU clock needs a system call, so it is read at most once in this time.
    private static let resolution: UInt64 = 1_000_000

    /// `nil` while the loop may be waiting.
    var activity: String?
    private var activityStart: UInt64 = 0
    private var longest: (activity: String, nanoseconds: UInt64) = ("", 0)
    private var turnStart: UInt64 = 0
    private var lastReading: (cpu: UInt64, at: UInt64) = (0, 0)

    mutating func start(now: UInt64) {
        turnStart = now
        lastReading = (TurnMeter.cpuNanoseconds, now)
    }

    mutating func begin(_ next: String?, now: UInt64) {
        if now &- activityStart > longest.nanoseconds, let activity { longest = (activity, now &- activityStart) }
        activity = next
        activityStart = now
    }

    mutating func endTurn(now: UInt64) -> TurnCost {
        begin(nil, now: now)
        var nanoseconds: UInt64 = now - turnStart
        if now - lastReading.at >= TurnMeter.resolution {
            let cpu: UInt64 = TurnMeter.cpuNanoseconds
            nanoseconds = min(nanoseconds, cpu &- lastReading.cpu)
            lastReading = (cpu, now)
        }
        turnStart = now
        longest.nanoseconds = 0
        return TurnCost(nanoseconds: nanoseconds, activity: longest.activity)
    }

    private static var cpuNanoseconds: UInt64 {
        var time: timespec = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return UInt64(clamping: time.tv_sec) * 1_000_000_000 + UInt64(clamping: time.tv_nsec)
    }
}
