/// The latency and the failures of a load over time. Times are in nanoseconds since its start.
public struct LoadHistory {
    /// Failed operations of one kind at one node, each less than a second after the previous one.
    public struct Failure {
        public let node: String
        /// As in ``LoadResult/errors``.
        public let kind: String
        /// The server's message, or the error of the connection, for the first of them.
        public let cause: String
        public let first: UInt64
        public fileprivate(set) var last: UInt64
        public fileprivate(set) var count: Int = 1
    }

    private static let burstNanoseconds: UInt64 = 1_000_000_000

    /// In the order of their first times.
    public private(set) var failures: [Failure] = []
    /// The position in ``failures`` of the latest for each node and kind.
    private var latestFailures: [[String]: Int] = [:]
    private var finishedP99s: [UInt64?] = []
    private var current: LatencyHistogram = LatencyHistogram()

    /// The p99 of the operations that completed in each 100 ms; `nil` for an interval without any.
    public var p99s: [UInt64?] { finishedP99s + [currentP99] }

    private var currentP99: UInt64? { current.count > 0 ? current.percentile(0.99) : nil }

    mutating func recordOperation(latency: UInt64, at time: UInt64) {
        while UInt64(finishedP99s.count) < time / LoadResult.intervalNanoseconds {
            finishedP99s.append(currentP99)
            if current.count > 0 { current = LatencyHistogram() }
        }
        current.record(latency)
    }

    mutating func recordFailure(_ kind: String, of node: String, at time: UInt64, cause: () -> String) {
        if let place = latestFailures[[node, kind]], time - failures[place].last < Self.burstNanoseconds {
            failures[place].last = time
            failures[place].count += 1
        } else {
            latestFailures[[node, kind]] = failures.count
            failures.append(Failure(node: node, kind: kind, cause: cause(), first: time, last: time))
        }
    }
}
