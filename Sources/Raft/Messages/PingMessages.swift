/// The message that members exchange once a second. It measures the round trip, and keeps the connection for votes open.
public struct Ping: Sendable, Equatable {
    /// The reason for the leadership transfer to the recipient that the sender is about to begin.
    public enum Handover: UInt8, Sendable {
        case none = 0
        case byOperator = 1
        case forPlacement = 2
    }

    public let transfer: Handover
    /// The sender's number in its committed configuration, or 0. The recipient can tell from it that the sender was removed.
    public let member: Member.Number

    public init(transfer: Handover = .none, member: Member.Number = 0) {
        self.transfer = transfer
        self.member = member
    }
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

    public init() {}
}
