public import Raft

/// The message that members exchange once a second. It measures the round trip, and keeps the connection for votes open.
public struct Ping: Sendable, Equatable {
    /// The reason for the leadership transfer that the sender is about to begin.
    public enum Handover: UInt8, Sendable {
        case none = 0
        case byOperator = 1
        case forPlacement = 2
    }

    public let transfer: Handover
    /// The sender's number in its committed configuration, or 0. The recipient can tell from it that the sender was removed.
    public let member: Member.Number
    /// Empty, except in a link check, which came with release 0.8.
    public let padding: [UInt8]
    /// True if clients follow the sender's state, so that it wants commits without delay. It came with release 0.8.
    public let hasReaders: Bool

    public init(transfer: Handover = .none, member: Member.Number = 0, padding: [UInt8] = [], hasReaders: Bool = false)
    {
        self.transfer = transfer
        self.member = member
        self.padding = padding
        self.hasReaders = hasReaders
    }
}

extension PeerRequest {
    public var isLinkCheck: Bool { if case .ping(let ping) = body { !ping.padding.isEmpty } else { false } }
}

/// A member's account of its links: docs/internals/replication.md#partial-failures.
public struct LinkReport: Sendable, Equatable {
    /// True if it has seen a failure lately, so that all members should check their links.
    public var requestsChecks = false
    /// False if its last ping or check of the node that asks has failed.
    public var reachesRequester = true
    public var hasWorkingDisk = true
    /// The other voters with a link that fails in either direction.
    public var unreachedVoters: UInt32 = 0
    /// The other voters that lack a working disk, or a link that has just passed a check.
    public var unverifiedVoters: UInt32 = .max

    public init() {}
}

/// The response to a ``Ping``.
public struct MemberCondition: Sendable, Equatable {
    /// True if it has space for the log and the archive, an intact state, and is not shutting down.
    public var canLead: Bool = true
    /// True if it leads, and its commits wait for congested links.
    public var isCongested: Bool = false
    /// True if it has had no leader for much longer than an election takes.
    public var isLeaderless: Bool = false
    /// `--leader-priority`
    public var priority: UInt32 = 0
    /// Its round trip to the nearest majority of the voters; `nil` unless it reaches one.
    public var quorumRoundTripMicroseconds: UInt32?
    /// The default while nothing is wrong, and from or to a release before 0.8.
    public var links = LinkReport()

    public init() {}
}
