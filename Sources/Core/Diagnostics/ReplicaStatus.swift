public import Raft
public import StateMachine

/// The state of a node and its cluster, as the node sees them.
public struct ReplicaStatus: Sendable {
    public let nodeID: String
    public let role: Raft.Role
    public let term: Term
    public let leaderID: String?
    public let commitIndex: LogIndex
    public let lastApplied: LogIndex
    public let lastLogIndex: LogIndex
    public let firstLogIndex: LogIndex
    public let clusterID: ClusterID
    public let configuration: Configuration
    /// The index of the newest snapshot on this node's disk; 0 without one.
    public let snapshotIndex: LogIndex
    public let isLearner: Bool
    /// True if this node was removed from its cluster.
    public let isRemoved: Bool
    /// The client addresses of the members that have published one, by node id, in the order of the members.
    public let clientAddresses: [(nodeID: String, address: String)]
    /// ``Redundancy/faultTolerance``, which a follower has from its leader; 0 without a leader.
    public let faultTolerance: Int
    /// True if this node can serve linearizable requests: it belongs to a cluster and knows a leader.
    public let isReady: Bool
    /// The reason why it is not ready; empty if it is.
    public let reason: String
    /// True if its clients' requests have been failing for some seconds, although it may know a leader.
    public var isFailing = false
    /// The reason why nothing commits, which a follower has from the heartbeats of its leader.
    public var commitObstacle: String?
    /// The time for which it has known no leader, in milliseconds; 0 while it knows one.
    public var leaderlessMilliseconds: UInt64 = 0
    public var peers: [PeerStatus] = []
    /// The size of the entries that this leader has not committed yet.
    public var backlogBytes: Int = 0
    /// `--leader-priority`
    public var leaderPriority: UInt32 = 0
    /// `nil` on a node that does not lead.
    public var redundancy: Redundancy?
    /// The size of the state as `--max-state-size` counts it, and the smallest limit of the members, in bytes.
    public var contentBytes = 0
    public var contentLimit = UInt64.max
    /// The bytes of session logs in memory, and of their live entries in packs.
    public var residentSessionBytes: Int = 0
    public var archivedSessionBytes: Int = 0
    public var heapContents = ContentsStatus()
    /// The format in this node's `FORMAT`.
    public var diskFormat = DiskFormat.v2
    /// The format at which this node holds the cluster (`--max-format`); `nil` if it does not.
    public var heldFormat: DiskFormat?
    /// The member ids of etcd's NOSPACE alarms that were raised by hand.
    public var spaceAlarms: [UInt64] = []
    public var backups: BackupState = BackupState()
    public var purges: PurgeState = PurgeState()
    /// Those of the last configuration up to `commitIndex`.
    public var committedMembers: [Member] = []
    /// True if this node belongs to a second cluster, and serves nothing.
    public var isSuspended: Bool = false
    public var purge: PurgeStatus = PurgeStatus()
    public var removedDisks: RemovedDisks = RemovedDisks()

    public init(
        nodeID: String, role: Raft.Role, term: Term, leaderID: String?, commitIndex: LogIndex, lastApplied: LogIndex,
        lastLogIndex: LogIndex, firstLogIndex: LogIndex, clusterID: ClusterID, configuration: Configuration,
        snapshotIndex: LogIndex, isLearner: Bool, isRemoved: Bool, clientAddresses: [(nodeID: String, address: String)],
        faultTolerance: Int, isReady: Bool, reason: String
    ) {
        self.nodeID = nodeID
        self.role = role
        self.term = term
        self.leaderID = leaderID
        self.commitIndex = commitIndex
        self.lastApplied = lastApplied
        self.lastLogIndex = lastLogIndex
        self.firstLogIndex = firstLogIndex
        self.clusterID = clusterID
        self.configuration = configuration
        self.snapshotIndex = snapshotIndex
        self.isLearner = isLearner
        self.isRemoved = isRemoved
        self.clientAddresses = clientAddresses
        self.faultTolerance = faultTolerance
        self.isReady = isReady
        self.reason = reason
    }
}

/// The state of another member, as far as a node knows it.
public struct PeerStatus: Sendable {
    /// The time without a leader that no election explains.
    public static let leaderlessMilliseconds: UInt64 = 3_000

    public let name: String
    public let address: String
    /// The time since it was heard last, or since it fails to answer; `nil` if it was not asked since this process began.
    public let silentMilliseconds: UInt64?
    /// True once an election would have begun without it; `nil` on a node that does not lead.
    public let isSilent: Bool?
    /// The number of entries that it has not confirmed; `nil` on a node that does not lead.
    public let lag: UInt64?
    /// About their size, if it is so large that the member counts as lagging; else `nil`.
    public var lagBytes: UInt64?
    /// About their size in any case; `nil` if it is not known.
    public var backlogBytes: UInt64?
    /// `nil` unless it responds to pings.
    public var roundTripMicroseconds: UInt32?
    /// True if the link has limited transfers for some seconds.
    public var isSaturated: Bool = false
    /// True if it responds to pings, and has had no leader for ``leaderlessMilliseconds``.
    public var isLeaderless: Bool = false
    /// The reason why this node's pings or checks of it have been failing for some seconds.
    public var linkFailure: String?
    /// False if it reports that its last ping or check of this node has failed.
    public var reachesThisNode = true
    /// The member's liveness, and the age of that evidence; `nil` if this node does not know.
    public var presence: (isUp: Bool, ageMilliseconds: UInt64)?
    /// True if it has been responding to pings for some seconds.
    public var isSteady = false
    /// An explanation of its silence, if there is a better one than that it is unreachable.
    public var diagnosis: Trouble?

    public init(
        name: String, address: String, silentMilliseconds: UInt64?, isSilent: Bool?, lag: UInt64?,
        lagBytes: UInt64? = nil
    ) {
        self.name = name
        self.address = address
        self.silentMilliseconds = silentMilliseconds
        self.isSilent = isSilent
        self.lag = lag
        self.lagBytes = lagBytes
    }
}

/// The figures of a node's `contents/`. Sizes are in bytes.
public struct ContentsStatus: Sendable, Equatable {
    /// The room that its files take, garbage included, and the most that they may.
    public var size: UInt64 = 0
    public var limit = UInt64.max
    /// The chunks that heaps have and this disk has not.
    public var missing: UInt64 = 0
    /// The chunks that no heap names.
    public var garbage: UInt64 = 0
    /// The number of heaps with chunks that were on no member that answered.
    public var lostHeaps: UInt64 = 0
    /// The same for session logs with archived entries.
    public var lostSessions: UInt64 = 0
    /// The number of files that were found damaged or gone since the start.
    public var damaged: UInt64 = 0

    public init() {}
}

/// The result of the last comparison of the members' states.
public struct ComparisonStatus: Sendable {
    /// The entry at which the states were compared; 0 before the first comparison.
    public var index: LogIndex = 0
    /// The hash of this node's own state there; `nil` if it did not apply that entry itself.
    public var hash: StateHash?
    /// True while the states of members differ.
    public var isMismatch = false
    /// The members whose states are known to be corrupt.
    public var corruptMembers: [String] = []
    /// The reason why this node serves no reads; `nil` unless its state is corrupt.
    public var corruptionReason: String?

    public init() {}

    public var troubles: [Trouble] {
        corruptMembers.isEmpty && isMismatch ? [.statesDiffer] : corruptMembers.map { .corrupt($0) }
    }
}
