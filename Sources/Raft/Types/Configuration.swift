/// The members of a cluster, as an entry of the log holds them. In force as soon as the entry is appended, undone when it is truncated
/// (thesis 4.1).
public struct Configuration: Sendable, Equatable {
    public static let maximumMembers = 1024

    public var clusterID: ClusterID
    /// - Invariant: sorted by number, numbers and addresses distinct, node ids and instances distinct where known.
    public var members: [Member]
    /// The number that the next new member gets. Numbers are never reused, not even those of removed members.
    /// - Invariant: above every member's
    public var nextNumber: Member.Number

    /// - Parameter nextNumber: `nil`: the one after the highest
    public init(clusterID: ClusterID, members: [Member], nextNumber: Member.Number? = nil) {
        self.clusterID = clusterID
        self.members = members.sorted { $0.number < $1.number }
        self.nextNumber = nextNumber ?? (self.members.last?.number ?? 0) + 1
    }

    /// The configuration of a node that belongs to no cluster yet.
    public static let none = Configuration(clusterID: .none, members: [])

    public var isEmpty: Bool { members.isEmpty }

    public var voters: [Member] { members.filter { !$0.isLearner } }

    /// The number of voters that make a majority.
    public var quorum: Int { members.reduce(0) { $0 + ($1.isLearner ? 0 : 1) } / 2 + 1 }

    public func member(of instance: InstanceID) -> Member? { members.first { $0.instance == instance } }

    public func member(named nodeID: String) -> Member? { members.first { $0.nodeID == nodeID } }

    /// The member of that id, or else of that address.
    public func member(calledBy name: String) -> Member? { member(named: name) ?? members.first { $0.address == name } }

    /// True if the member is the place of a lost disk, to be filled by an empty node. A founding member that was not heard yet has a vote
    /// and is not vacant.
    public func isVacant(_ number: Member.Number) -> Bool {
        members.contains { $0.number == number && $0.isLearner && $0.instance == nil }
    }

    public subscript(number: Member.Number) -> Member? { members.first { $0.number == number } }

    /// True if `instance` is a voter: only then its answers count.
    @inline(__always)
    public func isVoter(_ instance: InstanceID) -> Bool {
        // Asked several times a write: no member is copied.
        members.contains { $0.instance == instance && !$0.isLearner }
    }

    /// True if `instance` is a member, with or without a vote.
    @inline(__always)
    public func isMember(_ instance: InstanceID) -> Bool { members.contains { $0.instance == instance } }

    /// This configuration with the member `number` bound to `identity`, or `nil` when nothing may be bound: the member is
    /// unknown or bound already, goes by another id, or the instance or id belongs to another member (two listed
    /// addresses may reach one process).
    public func binding(_ number: Member.Number, to identity: Identity) -> Configuration? {
        guard let place = members.firstIndex(where: { $0.number == number }), members[place].instance == nil,
            members[place].nodeID == nil || members[place].nodeID == identity.nodeID,
            !isMember(identity.instance),
            members.allSatisfy({ $0.number == number || $0.nodeID != identity.nodeID })
        else { return nil }
        var bound = self
        bound.members[place].nodeID = identity.nodeID
        bound.members[place].instance = identity.instance
        return bound
    }
}
