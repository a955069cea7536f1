import Bytes
public import Raft

/// Tracks whether the leader's entries commit and this node's requests reach it, which heartbeats do not show:
/// docs/internals/health.md#readiness.
public struct Confirmation {
    /// The time for which entries stay uncommitted, or requests do not reach the leader, before a node is unready.
    private static let patienceMilliseconds: UInt64 = 3_000
    /// The time without a commit after which the leader looks for the cause.
    private static let stallMilliseconds: UInt64 = 1_000
    /// The longest reason that travels with a heartbeat, in bytes.
    private static let maximumReasonCount = 512

    /// The commit index of a leader with later entries, and since when it has been the same.
    private var standstill: (index: LogIndex, since: Instant)?
    /// The reason why nothing commits. It lasts until the commit index moves, whoever leads meanwhile.
    public private(set) var obstacle: String?
    /// The obstacle in the last heartbeat. It holds also if this node, as the former leader, knows of later commits.
    public private(set) var leadersObstacle: String?
    private var obstructedIndex: LogIndex = 0
    /// The reasons why this leader cannot connect to send entries. Never iterated.
    private var logFailures: [Member.Number: String] = [:]
    /// The reason why this follower's requests do not reach the leader, and since when.
    private var requestFailure: (reason: String, since: Instant)?

    public init() {}

    var hasConnectFailures: Bool { !logFailures.isEmpty }

    public func isStalled(now: Instant) -> Bool {
        now.milliseconds(since: standstill?.since ?? now) >= Self.stallMilliseconds
    }

    /// - Parameter isDelayed: see ``LinkMonitor/isDelayed``.
    /// - Returns: the obstacle, if this leader has just found it.
    public mutating func update(_ raft: borrowing Raft, isDelayed: Bool, now: Instant) -> String? {
        if raft.isLeader { requestFailure = nil } else { logFailures = [:] }
        guard raft.isLeader, raft.commitIndex < raft.log.lastIndex, !isDelayed else {
            standstill = nil
            return nil
        }
        if standstill?.index != raft.commitIndex { standstill = (raft.commitIndex, now) }
        guard now.milliseconds(since: standstill?.since ?? now) >= Self.patienceMilliseconds else { return nil }
        let isNews = obstacle == nil
        obstruct(at: raft.commitIndex, unconfirmedReason(raft))
        return isNews ? obstacle : nil
    }

    /// The voters that lack the next entry, the leader included, each with its reason.
    private func unconfirmedReason(_ raft: Raft) -> String {
        let missing = raft.progress.filter { !$0.isLearner && $0.matchIndex <= raft.commitIndex }
        var reasons = missing.map { progress in
            let name = raft.configuration[progress.number]?.name ?? "a member"
            if !progress.hasSpace { return "the disk of \(name) is full" }
            if let failure = logFailures[progress.number] { return "\(name) receives no entries: \(failure)" }
            return "\(name) does not acknowledge entries"
        }
        if raft.persistedIndex <= raft.commitIndex {
            let state = raft.storage == .full ? "is full" : "has not finished writing them"
            reasons.insert("the disk of \(raft.identity.nodeID) \(state)", at: 0)
        }
        return reasons.isEmpty ? "no majority has acknowledged them yet" : reasons.joined(separator: "; ")
    }

    /// Takes the obstacle in a heartbeat of the present leader.
    public mutating func note(_ view: LeaderView) {
        leadersObstacle = view.obstacle
        if let reason = view.obstacle { obstruct(at: view.committed.index, reason) }
    }

    private mutating func obstruct(at index: LogIndex, _ reason: String) {
        obstructedIndex = index
        obstacle = Printable.clipped(reason, toBytes: Self.maximumReasonCount)
    }

    /// - Returns: true if an obstacle is gone, since something has committed.
    public mutating func moved(to commitIndex: LogIndex) -> Bool {
        guard obstacle != nil, commitIndex > obstructedIndex else { return false }
        obstacle = nil
        return true
    }

    /// - Parameter reason: why entries were not sent to the member; `nil` if it has responded.
    public mutating func appended(to member: Member.Number, failure reason: String?) {
        if reason != nil || hasConnectFailures { logFailures[member] = reason }
    }

    /// - Parameter reason: why a request was not sent to the leader; `nil` if it has responded.
    public mutating func requested(failure reason: String?, now: Instant) {
        requestFailure = reason.map { ($0, requestFailure?.since ?? now) }
    }

    /// The reason why this node's clients should use another one, although it knows a leader.
    public func obstruction(leader: Identity?, now: Instant) -> String? {
        if let obstacle { return "the leader's entries are not acknowledged: \(obstacle)" }
        guard let leader, let (reason, since) = requestFailure,
            now.milliseconds(since: since) >= Self.patienceMilliseconds
        else { return nil }
        return "its requests do not reach the leader \(leader): \(reason)"
    }
}
