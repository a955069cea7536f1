import Bytes
public import Raft

/// The obstacles that heartbeats do not meet. Heartbeats, the log and forwarded requests have connections of their own, and a new one may fail while an old
/// one lasts: a name does not resolve any more, a certificate has expired, a firewall was changed.
public struct Confirmation {
    /// The time for which entries stay unconfirmed, or requests do not reach the leader, before that counts, in milliseconds.
    public static let patienceMilliseconds: UInt64 = 3_000
    /// The time between two attempts to have another node lead for that.
    public static let resignationMilliseconds: UInt64 = 60_000
    /// The time in which a heartbeat tells the others of the obstacle, before this node resigns, in milliseconds.
    public static let noticeMilliseconds: UInt64 = 500
    /// The longest reason that travels with a heartbeat, in bytes.
    private static let maximumReasonCount = 512

    /// The commit index of a leader with entries behind it, and since when it has been the same.
    public var standstill: (index: LogIndex, since: Instant)?
    /// The reason why nothing is confirmed, found here or told by the leader; `nil` while all is well. It lasts until the commit index moves, whoever
    /// leads meanwhile.
    public private(set) var obstacle: String?
    private var obstructedIndex: LogIndex = 0
    public var lastResignation: Instant?
    /// The last failures of this leader's connections for the log; looked up.
    public var logFailures: [Member.Number: String] = [:]
    /// The reason why this follower's requests do not reach the leader, and since when.
    private(set) var requestFailure: (reason: String, since: Instant)?
    private var nextTrial = Instant.zero

    public init() {}

    public mutating func obstruct(at index: LogIndex, _ reason: String) {
        obstructedIndex = index
        obstacle = Printable.clipped(reason, toBytes: Confirmation.maximumReasonCount)
    }

    /// - Returns: true if an obstacle is gone: something was confirmed.
    public mutating func moved(to commitIndex: LogIndex) -> Bool {
        guard obstacle != nil, commitIndex > obstructedIndex else { return false }
        obstacle = nil
        return true
    }

    /// Notes what has become of a request to the leader.
    /// - Parameter reason: why it was not sent; `nil` if it was answered.
    public mutating func requested(failure reason: String?, now: Instant) {
        requestFailure = reason.map { ($0, requestFailure?.since ?? now) }
    }

    /// True once a second while requests fail: then the leader is asked without a client's need, to find out when they succeed again.
    public func isTrialDue(now: Instant) -> Bool { requestFailure != nil && now >= nextTrial }

    public mutating func tried(now: Instant) { nextTrial = now.advanced(byMilliseconds: 1_000) }

    /// The reason why this node's clients should use another one.
    public func unreachedLeader(now: Instant) -> String? {
        guard let (reason, since) = requestFailure,
            now.milliseconds(since: since) >= Confirmation.patienceMilliseconds
        else { return nil }
        return reason
    }
}
