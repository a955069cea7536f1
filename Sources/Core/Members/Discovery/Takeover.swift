import Raft

/// The facts that decide whether another cluster may take this node over.
struct Takeover {
    /// The cluster whose invitation this node has accepted, now or before its restart; `.none` without one.
    var inviter: ClusterID
    /// True once a client or an operator may have caused an entry, whether or not it was committed.
    var hasData: Bool
    /// The invitations that this process has sent, and that may have been accepted.
    var openInvitations: Int = 0
    /// The time before which a node without peers does not form its cluster.
    let formationStart: Instant
    /// The join requests of a node that was started with `--join` after it had formed an empty cluster of its own.
    var request: ClusterJoin?
}
