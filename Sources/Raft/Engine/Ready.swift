/// The work that follows from the events since the last `Ready`. Its fields keep the order in which it must be done:
///
/// 1. `hardState` is written and synced before anything else here leaves the node or reaches the log.
/// 2. `truncateAfter`, then `entries`, go to the log as one batch, which is synced.
/// 3. `messages` are sent as soon as no hard state waits for its sync. Entries may be on their way to the disk meanwhile (thesis 10.2.1:
/// the leader writes in parallel with its followers).
/// 4. `messagesAfterEntries` are sent once everything handed to the log so far is durable.
/// 5. `committed` is applied, then `reads` up to their index are answered.
public struct Ready: Sendable {
    public var hardState: HardState?
    /// The last position that stays in the log; `nil` if nothing is truncated.
    public var truncateAfter: LogPosition?
    public var entries: [LogEntry] = []
    public var messages: [Outbound] = []
    public var messagesAfterEntries: [Outbound] = []
    /// The entries that have become committed, in order and without gaps.
    public var committed: [LogEntry] = []
    public var reads: [ReadState] = []
    /// Reads that this node can no longer confirm: it does not lead.
    public var failedReads: [UInt64] = []
    public var logReads: [LogRead] = []
    /// Followers whose next entry is compacted: each needs a snapshot, and is not asked for again before `Event.snapshotSent` or
    /// `.snapshotFailed`.
    public var snapshotsNeeded: [Member.Number] = []
    /// Members whose disks have lost entries that they had acknowledged; `nil` is this node.
    public var lostEntries: [(member: Member.Number?, LostEntries)] = []
    /// The indexes of all payloads proposed since the last `Ready`, in order; `nil` where this node did not lead.
    public var proposed: [LogIndex?] = []
    /// The result of an `Event.reconfigure` with other voters.
    public var reconfiguration: Reconfiguration?
    /// The time at which `Event.tick` is due.
    public var deadline = Instant.never

    /// A read that may be served once `index` is applied (thesis 6.4).
    public struct ReadState: Sendable, Equatable {
        public let id: UInt64
        public let index: LogIndex
    }

    /// Entries that a follower needs and that are no longer in memory.
    public struct LogRead: Sendable, Equatable {
        public let member: Member.Number
        public let from: LogIndex
    }
}

/// A message on its way out.
public enum Outbound: Sendable, Equatable {
    case request(RaftRequest, to: Member.Number)
    case reply(RaftResponse, token: UInt64)
}
