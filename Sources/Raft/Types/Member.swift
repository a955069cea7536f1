/// A member of the cluster: a stable id with an address that may change, bound to one instance.
public struct Member: Sendable, Equatable {
    /// The member's place in the configuration, never used twice in one cluster. Progress is kept by it.
    public typealias Number = UInt32

    /// The longest node ID, in bytes of UTF-8.
    public static let maximumNodeIDSize = 255
    /// The longest address (`host:port`), in bytes of UTF-8. A DNS name has at most 253.
    public static let maximumAddressSize = 512

    public let number: Number
    /// `nil` until a nameless peer has told its id.
    public var nodeID: String?
    /// `host:port` of the cluster port.
    public var address: String
    /// The instance that the member is bound to; `nil` before the first contact: its votes do not count yet.
    public var instance: InstanceID?
    public var isLearner: Bool
    /// True for a learner that the leader makes a voter as soon as it has caught up (thesis 4.2.1).
    /// - Invariant: false for voters
    public var isToBePromoted: Bool

    public init(
        number: Member.Number, nodeID: String?, address: String, instance: InstanceID?, isLearner: Bool = false,
        isToBePromoted: Bool = false
    ) {
        self.number = number
        self.nodeID = nodeID
        self.address = address
        self.instance = instance
        self.isLearner = isLearner
        self.isToBePromoted = isToBePromoted
    }

    /// The name that operators use: the node id, or the address while the id is not known.
    public var name: String { nodeID ?? address }
}
