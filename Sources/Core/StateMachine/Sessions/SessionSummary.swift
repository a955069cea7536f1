/// The summary of a session log: all but its entries.
public struct SessionSummary: Sendable, Equatable {
    /// The heap that an entry left, which is empty for a message, and its time in Unix milliseconds.
    public struct Latest: Sendable, Equatable {
        public let outputHeap: [UInt8]
        public let timestamp: UInt64
    }

    /// The indexes of its entries.
    public let indexes: Range<UInt64>
    /// The log and step from which it was forked; `nil` for a log that was begun.
    public let origin: SessionOrigin?
    /// The newest entry; `nil` when there is none.
    public let latest: Latest?
    /// The revision of the last change. Before the upgrade to disk format 7 it is 0, which matches no condition.
    public let revision: UInt64
    /// The revision at which the log was created or last truncated.
    public let epoch: UInt64
    /// Unix time of the last change, in milliseconds; `nil` if it is not known.
    public let changedAt: UInt64?
    /// In milliseconds; `nil` if the log does not expire.
    public let ttl: UInt64?
    /// The part of the TTL that was left at the last Raft entry.
    public let remaining: UInt64?
    /// `nil` if it was not asked for.
    public let state: SessionState?
    /// The bytes of its entries and state.
    public let size: Int
    public let status: SessionStatus
    /// True if the log is bound to a lease that has ended.
    public let isWriterLost: Bool

    init(
        _ log: SessionLog, in table: BlockTable, at moment: SessionMoment, withState: Bool, isHeld: (LeaseClaim) -> Bool
    ) {
        let header: SessionHeader = log.header
        let isTracked: Bool = moment.keepsHeaders || !header.isImplied
        indexes = log.indexes
        origin = log.origin
        latest = log.head(in: table)
        revision = isTracked ? header.revision : 0
        epoch = isTracked ? header.epoch : 0
        changedAt = header.isImplied ? latest?.timestamp : header.changedAt
        ttl = header.ttl == 0 ? nil : header.ttl
        remaining = ttl.map { _ in header.deadline - min(header.deadline, moment.clock) }
        state = withState ? header.state : nil
        size = log.size
        status = header.status
        isWriterLost = status.writer.map(isHeld) == false
    }

    /// About the bytes of its texts.
    public var byteCount: Int {
        (latest?.outputHeap.count ?? 0) + (origin?.session.count ?? 0) + (state?.byteCount ?? 0) + status.byteCount
    }
}
