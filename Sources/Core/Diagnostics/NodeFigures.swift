public import Bytes

/// The figures of a node's process, beside the state of its replica.
public struct NodeFigures: Sendable {
    /// Unix time in milliseconds.
    public var startedAt: UInt64 = 0
    /// The current Unix time in milliseconds.
    public var now: UInt64 = 0
    /// The durations of log syncs and of clients' requests in the last minute.
    public var recentSyncs = Histogram()
    public var recentRequests = Histogram()
    /// The requests of clients answered since the start.
    public var requestCount: UInt64 = 0
    /// The free space on the disk of the data directory, in bytes.
    public var freeBytes: UInt64 = 0
    /// `nil` if the file system has no fixed number of inodes.
    public var freeInodes: UInt64?
    /// The troubles that this node can tell alone.
    public var troubles: [Trouble] = []
    /// The problems of the cluster that this node has found in its last surveys.
    public var problemAges = ProblemAges()
    /// The critical problems that the leader has reported in the last survey, for members that cannot ask it.
    public var leaderTroubles: [Trouble] = []
    /// By the address of a member: the reason why new connections to it fail in TLS.
    public var tlsFailures: [String: String] = [:]
    /// The newest last.
    public var events: [NodeEvent] = []
    public var setup: NodeSetup?

    public init() {}
}

/// Something that has happened to a node or its cluster: a line of its log.
public struct NodeEvent: Sendable {
    /// Unix time in milliseconds.
    public let time: UInt64
    public let level: Report.Level
    public let message: String
    /// Set for an event that all members record. The cluster's list has it once.
    public let id: String?

    public init(time: UInt64, level: Report.Level, message: String, id: String? = nil) {
        self.id = id
        self.time = time
        self.level = level
        self.message = message
    }
}
