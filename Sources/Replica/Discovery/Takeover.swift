import Etcd
import Raft
import StateMachine

/// The facts that decide whether another cluster may take this node over, and the outcome once one has tried.
struct Takeover {
    enum State: Equatable {
        case none
        /// The node has accepted an invitation of this cluster. It serves nothing, and restarts once that is durable.
        case accepted(ClusterID)
        /// The node has restarted after that, and waits to become a member.
        case invited(ClusterID)
        /// The node has data, and another cluster knows it as a member. See ``SuspensionFile``.
        case suspended
    }

    var state: State
    /// True once a client or an operator may have caused an entry, whether or not it was committed.
    var hasData: Bool
    /// The invitations that this process has sent, and that may have been accepted.
    var openInvitations: Int = 0
    /// The time before which a node without peers does not form its cluster.
    let formationStart: Instant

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

extension LogEntry {
    /// True for an entry that a lone node appends by itself.
    var isHousekeeping: Bool {
        switch kind {
        case .noop: return true
        // discarded: what cannot be read counts as data
        case .configuration: return (try? ConfigurationCodec.decode(payload))?.members.count == 1
        // discarded: as above
        case .command: return (try? Command.decode(payload: payload))?.operation.isHousekeeping ?? false
        }
    }
}

extension Operation {
    /// True for an operation that stores nothing for a client or an operator. A read by etcd's API may cause one.
    var isHousekeeping: Bool {
        switch self {
        case .announce, .publishSettings, .compareHashes, .reportHash, .upgrade, .contents(.sweep),
            .etcd(.beginCounting), .backup:
            true
        default: false
        }
    }
}
