import Bytes
import Diagnostics
import Reactor

/// Collects the CPU time of the event loop's turns, and decides which ones an operator hears of.
struct TurnMonitor {
    /// A turn from this CPU time on is logged at level debug, and from the second on as a warning.
    private static let slowNanoseconds: UInt64 = 5_000_000
    private static let longNanoseconds: UInt64 = 100_000_000
    /// The time for which a turn that can cause an election shows in the health status.
    private static let memoryNanoseconds: UInt64 = 60_000_000_000

    private let dangerNanoseconds: UInt64
    private(set) var histogram: Histogram = Histogram()
    private var warnings: RateLimit = RateLimit(perMilliseconds: 10_000)
    private var lastDanger: (cost: TurnCost, at: UInt64)?

    /// - Parameter slackMilliseconds: the delay of a heartbeat from which on a follower may start an election.
    init(slackMilliseconds: UInt64) { dangerNanoseconds = slackMilliseconds * 1_000_000 }

    /// - Parameter now: monotonic nanoseconds.
    /// - Returns: the lines to log; `nil` for an ordinary turn.
    mutating func record(_ cost: TurnCost, now: @autoclosure () -> UInt64, isDebugging: @autoclosure () -> Bool = true)
        -> (debug: String, warning: String?)?
    {
        histogram.record(nanoseconds: cost.nanoseconds)
        guard cost.nanoseconds >= TurnMonitor.slowNanoseconds else { return nil }
        let isLong: Bool = cost.nanoseconds >= min(TurnMonitor.longNanoseconds, dangerNanoseconds)
        guard isLong || isDebugging() else { return nil }
        let tenths: UInt64 = cost.nanoseconds / 100_000
        let text: String = "\(tenths / 10).\(tenths % 10) ms of CPU time, mostly in \(cost.activity)"
        if cost.nanoseconds >= dangerNanoseconds { lastDanger = (cost, now()) }
        guard isLong,
            let skipped = warnings.admit(at: now())
        else {
            return ("slow turn: \(text)", nil)
        }
        let others: String = skipped == 0 ? "" : " (\(skipped) more since the last such line)"
        return ("slow turn: \(text)", "the event loop was busy for \(text); all clients and heartbeats waited\(others)")
    }

    func trouble(of nodeID: String, now: UInt64) -> Trouble? {
        guard let (cost, time) = lastDanger, now - time < TurnMonitor.memoryNanoseconds else { return nil }
        return .longTurn(nodeID, milliseconds: cost.nanoseconds / 1_000_000, activity: cost.activity)
    }
}
