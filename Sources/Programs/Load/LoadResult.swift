/// The measurements of a benchmark.
public struct LoadResult {
    /// The operations that have ended in 100 ms.
    public struct Interval {
        /// The number of completed ones for each rounded latency in nanoseconds.
        public var latencies: [UInt64: Int] = [:]
        public var failed = 0
        /// The failed attempts that were retried.
        public var retried = 0
    }

    /// The interval of ``timeline`` and ``backlog``.
    static let intervalNanoseconds: UInt64 = 100_000_000

    /// Of acknowledged writes, and of answered reads.
    public var writes = LatencyHistogram()
    public var reads = LatencyHistogram()
    /// Of completed operations, from their scheduled time to their last response.
    public var operations = LatencyHistogram()
    public var seconds = 0.0
    /// The number of failures by kind: an HTTP status with its code, or a connection error.
    public var errors: [String: Int] = [:]
    /// The same for the failed attempts that were retried.
    public var retries: [String: Int] = [:]
    public var leaderChanges = 0
    public var sent = 0
    /// The longest time without an acknowledged write, in nanoseconds since the start.
    public var longestGap: Range<UInt64> = 0..<0
    /// All such times of at least 1 ms; `nil` unless they were requested.
    public var gaps: [Range<UInt64>]?
    /// `nil` unless they were requested.
    public var intervals: [Interval]?
    /// `nil` unless it was requested.
    public var history: LoadHistory?
    /// In nanoseconds of `CLOCK_MONOTONIC`, which other processes on this machine can compare with their own times.
    public var startedAt: UInt64 = 0
    /// The number of acknowledged writes in each 100 ms.
    public var timeline: [Int] = []
    /// After each 100 ms of the load, the operations that were due but had not succeeded. Empty without a rate.
    public var backlog: [Int] = []
    /// The server's message if it has rejected a write for lack of space, which ends the run.
    public var spaceError: String?
    /// True if the run has ended early because no request has succeeded for ``LoadPlan/outageSeconds``.
    public var isAbandoned: Bool = false

    mutating func recordOperation(latency: UInt64, at time: UInt64) {
        operations.record(latency)
        let elapsed: UInt64 = time - startedAt
        history?.recordOperation(latency: latency, at: elapsed)
        updateInterval(at: time) { $0.latencies[LatencyHistogram.rounded(latency), default: 0] += 1 }
    }

    mutating func recordFailure(_ kind: String, isRetried: Bool, at time: UInt64) {
        if isRetried { retries[kind, default: 0] += 1 } else { errors[kind, default: 0] += 1 }
        updateInterval(at: time) { if isRetried { $0.retried += 1 } else { $0.failed += 1 } }
    }

    private mutating func updateInterval(at time: UInt64, _ update: (inout Interval) -> Void) {
        guard var all = intervals.take() else { return }
        let place = Int((time - startedAt) / Self.intervalNanoseconds)
        while all.count <= place { all.append(Interval()) }
        update(&all[place])
        intervals = all
    }
}
