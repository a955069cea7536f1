public import Raft

/// The facts that decide whether another cluster may take this node over, and the outcome once one has tried.
public struct Takeover {
    public enum State: Equatable {
        case none
        /// The node has accepted an invitation of this cluster. It serves nothing, and restarts once that is durable.
        case accepted(ClusterID)
        /// The node has restarted after that, and waits to become a member.
        case invited(ClusterID)
        /// The node belongs to a second cluster. See ``SuspensionFile``.
        case suspended
    }

    public var state: State
    /// True once a client or an operator may have caused an entry, whether or not it was committed.
    public var hasData: Bool
    /// The invitations that this process has sent, and that may have been accepted.
    public var openInvitations: Int = 0
    /// The time before which a node without peers does not form its cluster.
    public let formationStart: Instant
    /// True once this process has known a leader.
    public var hasHadLeader: Bool = false
    /// The join requests of a node that was started with `--join` after it had formed an empty cluster of its own.
    public var request: ClusterJoin?

    public init(state: State, hasData: Bool, formationStart: Instant) {
        self.state = state
        self.hasData = hasData
        self.formationStart = formationStart
    }

    /// The cluster whose invitation this node has accepted; `.none` without one.
    public var inviter: ClusterID {
        switch state {
        case .accepted(let cluster), .invited(let cluster): cluster
        case .none, .suspended: .none
        }
    }

    /// True while the directory is about to be discarded: nothing may rewrite `FORMAT` or acknowledge an entry.
    public var isDiscarding: Bool { if case .accepted = state { true } else { false } }
}
