public import Raft

/// The little that every answer of etcd's API tells of its node.
public struct ReplicaStanding: Sendable {
    public var clusterID = ClusterID.none
    /// 0 for a node that is no member.
    public var member: Member.Number = 0
    public var term: Term = 0
    public var hasLeader = true
    /// False if to wait at this node is of no use: it stops, was taken out, or has a wrong state.
    public var mayRecover = true
    /// The reason why the node's standing keeps it out of service, with the remedy.
    public var withdrawal: String?
    /// The revision of etcd's API.
    public var revision: Int64 = 1

    public init() {}
}

/// The relation of the tokens that a node knows to those of its cluster.
public enum TokenStanding: Sendable {
    /// Requests may be judged by them.
    case current
    /// The same, but not for long: the leader should be asked.
    case aging
    /// The leader must be asked first (any linearizable read does).
    case outdated
    /// The same, and that would wait until this node has caught up.
    case lagging
    /// The same, and there has been no leader for a while.
    case leaderless
}
