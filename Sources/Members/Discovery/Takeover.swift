import Raft

/// The facts that decide whether another cluster may take this node over, and the outcome once one has tried.
struct Takeover {
    enum State: Equatable {
        case none
        /// The node has accepted an invitation of this cluster. It serves nothing, and restarts once that is durable.
        case accepted(ClusterID)
        /// The node has restarted after that, and waits to become a member.
        case invited(ClusterID)
        /// The node belongs to a second cluster. See ``SuspensionFile``.
        case suspended
    }

    var state: State
    /// True once a client or an operator may have caused an entry, whether or not it was committed.
    var hasData: Bool
    /// The invitations that this process has sent, and that may have been accepted.
    var openInvitations: Int = 0
    /// The time before which a node without peers does not form its cluster.
    let formationStart: Instant
    /// True once this process has known a leader.
    var hasHadLeader: Bool = false
    /// The join requests of a node that was started with `--join` after it had formed an empty cluster of its own.
    var request: ClusterJoin?

    /// The cluster whose invitation this node has accepted; `.none` without one.
    var inviter: ClusterID {
        switch state {
        case .accepted(let cluster), .invited(let cluster): cluster
        case .none, .suspended: .none
        }
    }

    /// True while the directory is about to be discarded: nothing may rewrite `FORMAT` or acknowledge an entry.
    var isDiscarding: Bool { if case .accepted = state { true } else { false } }
}
