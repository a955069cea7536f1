/// The settings of the engine. Times are in milliseconds, sizes in bytes.
public struct RaftSettings: Sendable, Equatable {
    public var heartbeatIntervalMilliseconds: UInt64 = 100
    public var electionTimeoutMinMilliseconds: UInt64 = 300
    public var electionTimeoutMaxMilliseconds: UInt64 = 500
    /// The most bytes of entries in one AppendEntries; a larger single entry is sent alone.
    public var maxBytesPerAppend = 1 << 20
    /// The same while it is unknown where the logs agree, so that a rejected append wastes little.
    public var maxBytesPerProbe: Int = 16 << 10
    /// The limits for appends to one follower that are not acknowledged yet.
    public var maxInflightAppends = 16
    public var maxInflightBytes = 8 << 20
    /// The time that new entries wait for the answer to the append before them, so that they go together: fewer and larger appends take a sixth less
    /// processor time a write (64 clients, three nodes on one machine). Where the answer takes longer, appends are pipelined all the same.
    public var appendPauseMilliseconds: UInt64 = 2
    /// The time that a commit waits for an append to carry it, before it is announced by an empty one.
    public var commitNoticeMilliseconds: UInt64 = 2
    /// The size of the committed entries kept in memory for followers that lag a little; older ones are read from disk.
    public var windowBytes = 32 << 20
    /// The same for entries that no reachable follower lacks. They spare a new leader reads from disk.
    public var replicatedWindowBytes: Int = 1 << 20
    /// The time that a read waits for the fastest majority, before all members are asked.
    public var readPatienceMilliseconds: UInt64 = 1

    public init() {}
}
