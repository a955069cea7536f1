public import Bytes
import Raft

/// The last hour of one node, for the charts of `/ui`. It is kept only in memory (docs/internals/health.md#timeline).
public struct Timeline: Sendable {
    /// The node's counters since its start, and its gauges.
    public struct Reading: Sendable {
        /// Unix time in milliseconds.
        public var time: UInt64 = 0
        /// Monotonic, so that a step of the clock changes no rate.
        public var nanoseconds: UInt64 = 0
        public var writes: UInt64 = 0
        public var reads: UInt64 = 0
        public var failures: UInt64 = 0
        public var requests: Histogram = Histogram()
        public var syncs: Histogram = Histogram()
        public var cpuNanoseconds: UInt64 = 0
        public var lag: UInt64 = 0
        public var memoryBytes: UInt64 = 0
        public var connections: UInt64 = 0

        public init() {}
    }

    /// The interval between two readings.
    public struct Sample: Sendable {
        /// Of its end; Unix time in milliseconds.
        public let time: UInt64
        /// Clients' requests per second.
        public let writes, reads, failures: Float
        /// In seconds; `nil` if there was none.
        public let requestP99, syncP99: Double?
        /// CPU seconds per second.
        public let cpu: Double
        /// The committed entries that the node has not applied.
        public let lag: UInt64
        public let memoryBytes, connections: UInt64
    }

    /// An election, a change of the members, or the stop or return of one.
    public struct Mark: Sendable {
        /// The same on all nodes.
        public let id: String
        /// Unix time in milliseconds.
        public let time: UInt64
        public let kind: String
        public let member: String
        public let message: String

        public init(id: String, time: UInt64, kind: String, member: String, message: String) {
            self.id = id
            self.time = time
            self.kind = kind
            self.member = member
            self.message = message
        }

        public init(_ change: MemberChange, at time: UInt64) {
            self.init(
                id: change.id, time: time, kind: change.kind.rawValue, member: change.member.name,
                message: change.message)
        }

        public init(electing leader: String, term: UInt64, at time: UInt64) {
            self.init(
                id: "elected-\(term)", time: time, kind: "elected", member: leader,
                message: "elected \(leader) as the leader of term \(term)")
        }

        /// - Parameter process: tells the member's runs apart.
        public init(stopping member: String, process: UInt64, at time: UInt64) {
            self.init(
                id: "stopped-\(member)-\(process)", time: time, kind: "stopped", member: member,
                message: "\(member) shut down")
        }
    }

    public static let intervalMilliseconds: UInt64 = 5_000
    public static let maximumSamples: Int = 720
    public static let maximumMarks: Int = 200

    /// The oldest first.
    public private(set) var marks: [Mark] = []
    private var ring: [Sample] = []
    /// The place of the oldest sample once the ring is full.
    private var oldest: Int = 0
    private var previous: Reading?

    public init() { ring.reserveCapacity(Self.maximumSamples) }

    /// The oldest first.
    public var samples: [Sample] { Array(ring[oldest...] + ring[..<oldest]) }

    /// Adds the sample since the previous reading, if there is one.
    public mutating func record(_ reading: Reading) {
        guard let start = exchange(&previous, with: reading), reading.nanoseconds > start.nanoseconds else { return }
        let seconds = Double(reading.nanoseconds - start.nanoseconds) / 1e9
        func rate(_ counter: (Reading) -> UInt64) -> Double {
            Double(counter(reading) - min(counter(start), counter(reading))) / seconds
        }
        let sample = Sample(
            time: reading.time, writes: Float(rate(\.writes)), reads: Float(rate(\.reads)),
            failures: Float(rate(\.failures)),
            requestP99: reading.requests.since(start.requests).quantile(0.99),
            syncP99: reading.syncs.since(start.syncs).quantile(0.99), cpu: rate(\.cpuNanoseconds) / 1e9,
            lag: reading.lag, memoryBytes: reading.memoryBytes, connections: reading.connections)
        guard ring.count == Self.maximumSamples else { return ring.append(sample) }
        ring[oldest] = sample
        oldest = (oldest + 1) % ring.count
    }

    /// At the limit it drops the oldest election or stop, so that a flapping node does not evict the changes of members.
    public mutating func add(_ mark: Mark) {
        if marks.count == Self.maximumMarks {
            marks.remove(at: marks.firstIndex { ["elected", "stopped"].contains($0.kind) } ?? 0)
        }
        marks.append(mark)
    }
}
