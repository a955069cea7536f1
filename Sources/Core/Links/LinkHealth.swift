import Bytes
public import Raft

/// The results of a node's pings and checks of one member. A ping is small and reuses a connection. A check is large
/// and opens one, so it also fails for a new firewall rule, an expired certificate or an MTU black hole.
public struct LinkHealth: Sendable {
    /// Fills a jumbo frame.
    public static let checkBytes = 9_000
    /// The time for which a check is current, and after which a failure or a recovery is no accident.
    private static let settleMilliseconds: UInt64 = 3_000

    private enum Probe { case ping, check }

    private var failure: (probe: Probe, reason: String, since: Instant)?
    private var respondingSince: Instant?
    /// The latest uninterrupted series of the member's own pings.
    private var pinged: (since: Instant, last: Instant) = (.zero, .zero)
    private var passedAt: Instant?
    private var isCheckPending = false
    /// The time of the last response to a ping, or of the first failure since then.
    private(set) var lastPing: (hasResponded: Bool, at: Instant)?

    var isFailing: Bool { failure != nil }

    /// The reason why the link has been failing for some seconds.
    public func lastingFailure(now: Instant) -> String? {
        failure.flatMap { now.milliseconds(since: $0.since) >= Self.settleMilliseconds ? $0.reason : nil }
    }

    /// True if the member has responded to pings for long enough that its other links had time to recover.
    public func isSteady(now: Instant) -> Bool {
        now.milliseconds(since: respondingSince ?? now) >= Self.settleMilliseconds
    }

    /// True if the member's pings have been arriving for some seconds, while those to it fail.
    public func isOneWay(now: Instant) -> Bool {
        guard let failure, now.milliseconds(since: pinged.last) < Self.settleMilliseconds else { return false }
        return pinged.last.milliseconds(since: max(pinged.since, failure.since)) >= Self.settleMilliseconds
    }

    mutating func notePing(now: Instant) {
        pinged = (now.milliseconds(since: pinged.last) < Self.settleMilliseconds ? pinged.since : now, now)
    }

    func hasPassedCheck(now: Instant) -> Bool {
        passedAt.map { now.milliseconds(since: $0) < Self.settleMilliseconds } ?? false
    }

    mutating func pingEnded(failure reason: String?, now: Instant) {
        if reason == nil || lastPing?.hasResponded != false { lastPing = (reason == nil, now) }
        respondingSince = reason == nil ? respondingSince ?? now : nil
        if reason != nil || failure?.probe == .ping { note(.ping, failure: reason, now: now) }
    }

    /// - Returns: false while a check is pending, has passed within a second, or would add nothing to a failed ping.
    mutating func beginCheck(now: Instant) -> Bool {
        if let passedAt, now.milliseconds(since: passedAt) < 1_000 { return false }
        guard !isCheckPending, respondingSince != nil else { return false }
        isCheckPending = true
        return true
    }

    mutating func checkEnded(failure reason: String?, now: Instant) {
        isCheckPending = false
        guard respondingSince != nil else { return }
        invariant(failure?.probe != .ping, "a member responds, but its last ping has failed")
        passedAt = reason == nil ? now : nil
        note(.check, failure: reason.map { "new connections or large packets fail: \($0)" }, now: now)
    }

    /// The member is no longer checked, as after a rollback.
    mutating func forgetChecks() { if failure?.probe == .check { failure = nil } }

    private mutating func note(_ probe: Probe, failure reason: String?, now: Instant) {
        failure = reason.map { (probe, $0, failure?.since ?? now) }
    }
}
