public import Raft
public import StateMachine

/// The name of a shipped page, `CLUSTER_CHAIN_FIRST_LAST_EARLIEST_LATEST_SIZE_NONCE`. A listing suffices to plan a replay.
public struct SegmentName: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let cluster: ClusterID
    public let chain: UInt64
    public let indexes: ClosedRange<LogIndex>
    /// The timestamps of its entries, in Unix milliseconds.
    public let times: ClosedRange<UInt64>
    /// The size of the state when it was read, in MiB.
    private let stateSize: UInt64
    /// Random, so that no name is used twice.
    private let nonce: UInt64

    /// - Parameter time: stands for the timestamps of a page without a command.
    /// - Precondition: the page has an entry.
    public init(_ page: LogPage, chain: UInt64, time: UInt64, nonce: UInt32) {
        cluster = page.head.cluster
        self.chain = chain
        indexes = page.first...page.last
        times = page.times ?? time...time
        stateSize = page.head.stateBytes >> 20
        self.nonce = UInt64(nonce)
    }

    /// - Returns: `nil` for any other spelling than ``description``.
    public init?(_ name: String) {
        let parts: [Substring] = name.utf8.split(separator: UInt8(ascii: "_")).map(Substring.init)
        let numbers: [UInt64] = parts.dropFirst().compactMap { UInt64($0) }
        guard parts.count == 8, let cluster = ClusterID(hex: String(parts[0])) else { return nil }
        self.init(of: cluster, numbers: numbers)
        guard description == name else { return nil }
    }

    /// - Returns: `nil` unless they are the ``numbers`` of a name.
    public init?(of cluster: ClusterID, numbers: [UInt64]) {
        guard numbers.count == 7, numbers.allSatisfy({ $0 <= LogPosition.maximumIndex }), 1 <= numbers[1],
            numbers[1] <= numbers[2],
            numbers[3] <= numbers[4], numbers[5] <= UInt32.max
        else { return nil }
        self.cluster = cluster
        chain = numbers[0]
        indexes = numbers[1]...numbers[2]
        times = numbers[3]...numbers[4]
        stateSize = numbers[5]
        nonce = numbers[6]
    }

    /// The parts after the cluster.
    public var numbers: [UInt64] {
        [chain, indexes.lowerBound, indexes.upperBound, times.lowerBound, times.upperBound, stateSize, nonce]
    }

    public var stateBytes: UInt64 { stateSize << 20 }
    public var end: RestorePoint { RestorePoint(revision: indexes.upperBound, time: times.upperBound) }

    public var description: String {
        "\(cluster)_\(chain)_\(indexes.lowerBound)_\(indexes.upperBound)_\(times.lowerBound)_\(times.upperBound)_\(stateSize)_\(nonce)"
    }

    /// Within a cluster, by chain and position.
    public static func < (left: SegmentName, right: SegmentName) -> Bool {
        (left.chain, left.indexes.lowerBound, left.indexes.upperBound, left.nonce)
            < (right.chain, right.indexes.lowerBound, right.indexes.upperBound, right.nonce)
    }
}
