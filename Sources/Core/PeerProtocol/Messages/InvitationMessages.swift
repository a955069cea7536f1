public import Raft

/// A leader's request that a node gives up its own empty cluster, or stops waiting for one, and joins the sender's.
public struct Invitation: Sendable, Equatable {
    /// The sender's cluster address.
    public let address: String
    /// The recipient's term in its last response. A lone node's term rises at each start, so an invitation does not
    /// outlast the process that it was meant for.
    public let recipientTerm: Term
    /// True if the sender's cluster has a member with the recipient's ID and address, whose disk was lost.
    public let isMember: Bool

    public init(address: String, recipientTerm: Term, isMember: Bool) {
        self.address = address
        self.recipientTerm = recipientTerm
        self.isMember = isMember
    }
}

public enum InvitationResponse: Sendable, Equatable {
    /// The recipient serves no more requests, and restarts as an empty node with a new instance ID.
    case accepted
    /// The reason continues a sentence that begins with the recipient's name.
    case rejected(reason: String)
}

/// A request that a node of a second cluster stops serving: docs/internals/membership.md#second-clusters. Its response
/// is an ``InvitationResponse``.
public enum SuspensionRequest: Sendable, Equatable {
    /// The sender's cluster has a member with the recipient's ID and address.
    /// - Parameters:
    ///   - members: those of the sender's cluster that have had a disk.
    ///   - isCertain: false if the sender may have been removed, so that its list may be outdated.
    case claim(members: [PeerSpecification], isCertain: Bool)
    /// The sender belongs to the recipient's cluster, and is suspended.
    case companion
}

/// A query to a node that need not be in the sender's cluster. Releases before 0.9 cannot read it.
public enum JoinCheck: Sendable, Equatable {
    /// The recipient is to connect to the sender at this address. The response has the reason if it cannot.
    case callback(address: String)
    /// The response has the address of the node whose cluster the recipient is waiting to join, if there is one.
    case target
    /// From a lone node that lists the recipient. The response is an ``Affiliation``. Needs release 0.10.
    case affiliation
    /// The response has the reason why the recipient's cluster may store data, if there is one. Needs release 0.11.
    case data
}

/// The response to ``JoinCheck/affiliation``: the cluster that a node has, or is about to form.
public struct Affiliation: Sendable, Equatable {
    public enum Kind: UInt8, Sendable {
        /// It waits to join a cluster, or is out of service. If it keeps a cluster's data, `peers` are its members.
        case waiting = 0
        /// It has no data, and would form a cluster with `peers`, if there are any.
        case founder = 1
        /// It has data, and its cluster has never had another member.
        case alone = 2
        /// `peers` are the other members of its cluster, in which it knows no leader.
        case leaderless = 3
        /// The same, with a leader.
        case working = 4
    }

    public let kind: Kind
    /// As in a ``Hello``.
    public let address: String
    public let isAddressExplicit: Bool
    public let peers: [PeerSpecification]

    public init(_ kind: Kind, address: String, isAddressExplicit: Bool, peers: [PeerSpecification]) {
        self.kind = kind
        self.address = address
        self.isAddressExplicit = isAddressExplicit
        self.peers = peers
    }

    /// True if the node has no data.
    public var isEmpty: Bool { kind == .founder || kind == .waiting && peers.isEmpty }
}
