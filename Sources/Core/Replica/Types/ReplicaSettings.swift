public import Chunks
public import Links
public import Members
public import Raft

/// The settings of a replica beyond those of the engine. Times are in milliseconds, sizes in bytes.
public struct ReplicaSettings: Sendable {
    public var raft: RaftSettings
    public var log: SegmentedLog.Settings
    public var contents = ContentsSettings()
    public var purge: PurgeSettings = PurgeSettings()
    public var archive: ArchiveSettings = ArchiveSettings()
    public var placement: PlacementSettings = PlacementSettings()
    public var healing: HealingSettings = HealingSettings()
    /// `--max-session-size`
    public var maxSessionSize: UInt64?
    /// The time after which a client's request is answered as unavailable or unknown.
    public var requestTimeoutMilliseconds: UInt64
    /// The time that a request may take longer while committed entries wait to be applied.
    public var applyGraceMilliseconds: UInt64 = 5_000
    /// The same while a worker applies an entry.
    public var workerGraceMilliseconds: UInt64 = 60_000
    /// The most keys that an entry may change on the replica's thread; a worker applies larger ones.
    public var maxInlineChanges: Int = 4096
    /// The time without a write after which the last batch is sealed (`SegmentedLog.seal`).
    public var sealDelayMilliseconds: UInt64 = 100
    /// The interval at which an empty node asks peers that it has not heard.
    public var helloIntervalMilliseconds: UInt64 = 100
    /// The limits for writes that wait here: queued, or appended but not applied, or not yet on disk.
    public var maxPendingBytes = 64 << 20
    public var maxPendingRequests = 65_536
    /// The bytes of the log that a member may lack before large writes wait for it, and twice as many before it counts as lagging.
    public var maxLagBytes: UInt64 = 16 << 20
    /// The uncommitted bytes from which on large writes wait, so that small ones pass them. Congested links lower it.
    public var maxBacklogBytes = 6 << 20
    /// The size up to which writes do not wait: they add little, and their clients expect an answer at once.
    public var smallWriteBytes = 16 << 10
    /// The longest time for which a write waits for a member that lags.
    public var maxHoldMilliseconds: UInt64 = 400
    /// The number of forwarded batches under way at once on a LAN, and the size of one.
    public var maxForwardsInFlight = 4
    public var maxBytesPerForward = 1 << 20
    /// The size of the outcomes in one answer to forwarded commands; a larger single one is sent alone. The others are asked for again.
    public var maxBytesPerForwardAnswer = 32 << 20
    /// The pause before a leader that did not answer is asked again; another leader is asked at once.
    public var retryDelayMilliseconds: UInt64 = 20

    /// The least time between two rounds of messages for renewals of leases, which last a second at least.
    public var renewalIntervalMilliseconds: UInt64 = 50

    /// The number of entries after which a snapshot is due, once the log since the last one has outgrown that.
    public var snapshotEntries: UInt64 = 200_000
    /// The size of the log since the last snapshot after which one is due in any case; `nil`: four segments.
    public var snapshotLogBytes: UInt64?
    /// The size of one chunk of a snapshot.
    public var snapshotChunkBytes = 1 << 20
    /// The time without progress after which the transfer of a snapshot is given up and begun again.
    public var snapshotTimeoutMilliseconds: UInt64 = 10_000
    /// The pause before something is tried again that has failed for want of space, or could not be sent.
    public var stallRetryMilliseconds: UInt64 = 1000
    /// The size of the state beyond which writes that enlarge it are refused; the smallest limit of the members applies.
    public var maxStateSize = UInt64.max
    /// The limit instead for a state that is larger already when the node starts; `nil` if the operator has chosen `maxStateSize`.
    public var outgrownStateSize: UInt64?
    /// The limit of etcd's history that this node publishes; `nil` for a quarter of its limit of the state.
    public var maxHistorySize: UInt64?
    /// The time for which an empty node without peers waits before it forms a cluster, so that a cluster that knows it as
    /// a member can contact it first.
    public var loneStartMilliseconds: UInt64 = 0
    /// That time for a node with a cluster port: ten heartbeats at the default interval.
    public static let loneStartMillisecondsOfCluster: UInt64 = 500
    /// False if the process cannot restart itself.
    public var acceptsInvitations: Bool = true
    /// True if the cluster port requires TLS; only for messages.
    public var hasClusterTLS: Bool = false
    /// `--max-format`: as leader, the node raises the cluster's disk format no further.
    public var maxFormat: DiskFormat = .newest
    /// The URLs of this node for etcd's clients, if the operator has given any.
    public var clientURLs: [String] = []
    /// The interval at which a leader has all members compare their states.
    public var comparisonIntervalMilliseconds: UInt64 = 10_000
    /// The cluster to join; `nil` if this node forms one with its peers.
    public var join: JoinSettings?
    /// The members that may have run in this node's place under other IDs.
    public var predecessors: [Predecessor] = []

    public var timeouts: PeerTimeouts { PeerTimeouts(raft, requestMilliseconds: requestTimeoutMilliseconds) }

    /// The time after which the disk counts as hung if a job of the log is not done.
    var hangMilliseconds: UInt64 { max(2000, 4 * raft.electionTimeoutMaxMilliseconds) }

    var chunks: ChunkSettings {
        ChunkSettings(
            contents: contents, archive: archive, heartbeatMilliseconds: raft.heartbeatIntervalMilliseconds,
            retryMilliseconds: retryDelayMilliseconds, stallRetryMilliseconds: stallRetryMilliseconds,
            packScanMilliseconds: purge.delayMilliseconds)
    }

    public init(raft: RaftSettings, log: SegmentedLog.Settings) {
        self.raft = raft
        self.log = log
        requestTimeoutMilliseconds = max(1500, 3 * raft.electionTimeoutMaxMilliseconds)
    }
}
