/// RequestVote (thesis 3.4), and the same as a pre-vote (thesis 9.6): then the header's term is the one in which the sender would be a
/// candidate.
public struct RequestVote: Sendable, Equatable {
    public let lastLog: LogPosition
    public let isPreVote: Bool
    /// An election that the leader itself asked for (TimeoutNow, thesis 3.10): not refused because a leader is heard.
    public let isTransfer: Bool

    public init(lastLog: LogPosition, isPreVote: Bool, isTransfer: Bool = false) {
        self.lastLog = lastLog
        self.isPreVote = isPreVote
        self.isTransfer = isTransfer
    }
}

public struct RequestVoteResponse: Sendable, Equatable {
    public let isPreVote: Bool
    public let isGranted: Bool

    public init(isPreVote: Bool, isGranted: Bool) {
        self.isPreVote = isPreVote
        self.isGranted = isGranted
    }
}

/// AppendEntries (thesis 3.5) with entries, or without them as a probe.
public struct AppendEntries: Sendable, Equatable {
    /// The most entries in one message.
    public static let maximumEntries = 65_536

    public let previous: LogPosition
    /// Consecutive from `previous.index + 1`, with terms that never fall.
    public let entries: [LogEntry]
    public let leaderCommit: LogIndex

    public init(previous: LogPosition, entries: [LogEntry], leaderCommit: LogIndex) {
        self.previous = previous
        self.entries = entries
        self.leaderCommit = leaderCommit
    }

    public var lastIndex: LogIndex { previous.index + LogIndex(entries.count) }
}

public enum AppendEntriesResponse: Sendable, Equatable {
    /// The follower's log is the leader's up to `matchIndex`, and durably so.
    case matched(matchIndex: LogIndex)
    /// The entry before the new ones is missing or of another term. `hint` is the last position at which the two logs may
    /// agree as far as the follower can tell (thesis 3.5, "an optimization"); `rejected` is the index that was asked about.
    case conflict(rejected: LogIndex, hint: LogPosition)
    /// The request's term is over; the header tells the new one.
    case staleTerm
    /// The recipient's disk is full: nothing was appended.
    case noSpace
}

/// The leader's sign of life, on a connection of its own so that no log write delays it.
public struct Heartbeat: Sendable, Equatable {
    /// The leader's commit index, but at most the recipient's match index.
    public let leaderCommit: LogIndex
    /// Grows with every broadcast; an answer confirms leadership for reads that came before it (thesis 6.4).
    public let round: UInt64
    /// `nil` towards a member that has been silent.
    public var view: LeaderView?

    public init(leaderCommit: LogIndex, round: UInt64, view: LeaderView? = nil) {
        self.leaderCommit = leaderCommit
        self.round = round
        self.view = view
    }
}

/// The leader's view of one follower and of the cluster, for the follower to check itself against.
public struct LeaderView: Sendable, Equatable {
    /// The last entry that the leader counts as durable at the recipient; `.zero` when it counts none, or one that is compacted.
    public let match: LogPosition
    /// The last entry that is known to be committed.
    public let committed: LogPosition
    /// The number of further member losses that the cluster tolerates.
    public var faultTolerance: Int
    /// The reason why the leader's entries are not confirmed although a majority answers; `nil` while they are. Not empty.
    public var obstacle: String?

    public init(match: LogPosition, committed: LogPosition, faultTolerance: Int, obstacle: String? = nil) {
        self.match = match
        self.committed = committed
        self.faultTolerance = faultTolerance
        self.obstacle = obstacle
    }
}

public struct HeartbeatResponse: Sendable, Equatable {
    public let round: UInt64
    /// False when the sender's term is over.
    public let isAccepted: Bool
    /// False while the recipient's disk is full.
    public let hasSpace: Bool
    /// The end of the recipient's log, if the log does not hold the `match` of the leader's view; otherwise `nil`.
    public let lastLog: LogPosition?

    public init(round: UInt64, isAccepted: Bool, hasSpace: Bool = true, lastLog: LogPosition? = nil) {
        self.round = round
        self.isAccepted = isAccepted
        self.hasSpace = hasSpace
        self.lastLog = lastLog
    }
}
