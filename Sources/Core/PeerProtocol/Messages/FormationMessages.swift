/// A member as an operator wrote it in `--peers`: `id@host:port` or `host:port`.
public struct PeerSpecification: Sendable, Equatable, CustomStringConvertible {
    public let nodeID: String?
    /// `host:port`.
    public let address: String

    public init(nodeID: String?, address: String) {
        self.nodeID = nodeID
        self.address = address
    }

    public var description: String { nodeID.map { "\($0)@\(address)" } ?? address }
}

/// The question of an empty node to each address in `--peers`, before it votes or starts an election.
public struct Hello: Sendable, Equatable {
    /// The sender's own advertised address.
    public let address: String
    /// True if the operator chose `address` with `--advertise-addr`; otherwise the address that the peers list is the better one.
    public let isAddressExplicit: Bool
    /// The address under which the sender lists the recipient.
    public let recipientAddress: String
    /// The sender's `--peers`: everybody but itself.
    public let peers: [PeerSpecification]

    public init(address: String, isAddressExplicit: Bool, recipientAddress: String, peers: [PeerSpecification]) {
        self.address = address
        self.isAddressExplicit = isAddressExplicit
        self.recipientAddress = recipientAddress
        self.peers = peers
    }
}

public struct HelloResponse: Sendable, Equatable {
    public let address: String
    public let isAddressExplicit: Bool
    public let peers: [PeerSpecification]
    public let standing: Standing

    public init(address: String, isAddressExplicit: Bool, peers: [PeerSpecification], standing: Standing) {
        self.address = address
        self.isAddressExplicit = isAddressExplicit
        self.peers = peers
        self.standing = standing
    }

    /// The relation of the answering node to the one that asks.
    public enum Standing: Sendable, Equatable {
        /// The answering node belongs to no cluster itself, and its list is the sender's (`isSameMembers`).
        case empty(isSameMembers: Bool)
        /// It belongs to the header's cluster, and there the sender is…
        case formed(Membership)
    }

    public enum Membership: UInt8, Sendable, Equatable {
        /// …not a member.
        case stranger = 1
        /// …a member that nobody has heard yet: the leader binds it.
        case unbound = 2
        /// …a member under the very instance that asks.
        case bound = 3
        /// …a member under another instance: the sender's directory was wiped.
        case boundToAnother = 4
    }
}
