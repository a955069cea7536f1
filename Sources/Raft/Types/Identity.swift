public import Bytes

/// A random 128-bit id. Nodes make them; the state machine never does, since it is deterministic.
public struct RandomID: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let high: UInt64
    public let low: UInt64

    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// The id that 32 hexadecimal digits spell, in either case; `nil` for anything else.
    public init?(hex: String) {
        guard let bytes = Hex.decode(hex), bytes.count == 16 else { return nil }
        let words = [bytes[..<8], bytes[8...]].map { $0.reduce(0 as UInt64) { $0 << 8 | UInt64($1) } }
        self.init(high: words[0], low: words[1])
    }

    /// All bits zero: "none" on the wire and on disk.
    public static let none = RandomID(high: 0, low: 0)

    public static func < (left: RandomID, right: RandomID) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }

    /// 32 lower-case hexadecimal digits.
    public var description: String { Hex.encode(high) + Hex.encode(low) }
}

/// The id of a data directory: made when it is first opened, lost when it is wiped. Votes, acknowledgements and ReadIndex confirmations
/// are counted by instance, so that a node that has lost its disk, and with it its promises, cannot vote again.
public typealias InstanceID = RandomID

/// The id of a cluster, made by its first leader in the first entry of the log. Messages of other clusters are refused.
public typealias ClusterID = RandomID

extension ClusterID {
    /// This ID with a checksum of the rest in its last 32 bits. It marks a cluster that nodes of release 0.7 or later
    /// formed on empty disks; a restored or recovered one has a plain random ID.
    public var markedAsFounded: ClusterID {
        let checksum: UInt64 = ((high ^ (low >> 32)) &* 0x9E37_79B9_7F4A_7C15) >> 32
        return ClusterID(high: high, low: (low >> 32) << 32 | checksum)
    }

    public var isMarkedAsFounded: Bool { self != .none && self == markedAsFounded }
}

/// The identity of a node: the sender in every message between nodes.
public struct Identity: Sendable, Equatable, CustomStringConvertible {
    /// The operator's name for the node: `--node-id`.
    public let nodeID: String
    public let instance: InstanceID

    public init(nodeID: String, instance: InstanceID) {
        self.nodeID = nodeID
        self.instance = instance
    }

    public var description: String { nodeID }
}

extension SeededRandom {
    /// A new identifier of 128 bits, never `.none`.
    public mutating func nextID() -> RandomID { RandomID(high: next() | 1, low: next()) }
}
