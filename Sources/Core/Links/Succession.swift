import Bytes
import PeerProtocol
public import Raft

/// Decides when a leader gives way: it does not serve a majority, and another voter has shown that it could.
/// See docs/internals/replication.md#partial-failures.
public struct Succession: Sendable {
    /// The way in which a leader fails, the most certain first.
    public enum Failure: Sendable {
        case unreachable
        /// Commits stall, and connections for the log cannot be opened.
        case disconnected
        case stalled

        public var phrase: String {
            self == .unreachable ? "its links to a majority fail" : "no majority acknowledges its entries"
        }
    }

    public struct Finding: Sendable {
        public let failure: Failure
        public let successor: Member.Number
    }

    /// The longest pause between two acknowledgements of a voter that is catching up.
    private static let catchUpMilliseconds: UInt64 = 3_000
    /// The least time between two resignations. It is longer for an unknown cause, which the successor may share.
    private static let pauseMilliseconds: (known: UInt64, unknown: UInt64) = (5_000, 60_000)

    private let patienceMilliseconds: UInt64
    private let stallMilliseconds: UInt64
    private var failing: (failure: Failure, term: Term, since: Instant)?
    private var lastResignation: Instant?

    public init(_ timeouts: PeerTimeouts) {
        // Long enough to learn that a fault has begun or ended for all members.
        patienceMilliseconds = timeouts.milliseconds(for: .check) + 1_000
        // A connection that stalls is replaced before the leader is.
        stallMilliseconds = timeouts.milliseconds(for: .log) + 1_000
    }

    /// `nil` unless this node leads, fails, and has a successor.
    /// - Parameter snapshotAdvance: the time at which the transfer of a snapshot to a member last advanced.
    public static func examine(
        _ raft: Raft, _ links: LinkMonitor, _ confirmation: Confirmation, now: Instant,
        snapshotAdvance: (Member.Number) -> Instant?
    ) -> Finding? {
        guard raft.isLeader else { return nil }
        let spare = raft.configuration.voters.count - raft.configuration.quorum
        let isStalled = confirmation.isStalled(now: now) && !isFeedingVoter(raft, snapshotAdvance, now: now)
        let isDisconnected = isStalled && confirmation.hasConnectFailures
        let isUnreachable = links.report(raft, to: nil, now: now).unreachedVoters > spare
        guard isUnreachable || isStalled else { return nil }
        let verified = raft.successors(now: now).first { voter in
            guard let report = links[voter.instance]?.condition(now: now)?.links else { return false }
            return report.hasWorkingDisk && report.unverifiedVoters <= spare
        }
        let failure: Failure = isUnreachable ? .unreachable : isDisconnected ? .disconnected : .stalled
        return verified.map { Finding(failure: failure, successor: $0.number) }
    }

    /// True if a voter is catching up. Another leader would have to wait for it too.
    private static func isFeedingVoter(_ raft: Raft, _ snapshotAdvance: (Member.Number) -> Instant?, now: Instant)
        -> Bool
    {
        raft.transferees(now: now).contains { voter in
            let advance = voter.state == .snapshot ? snapshotAdvance(voter.number) : voter.lastAdvance
            return voter.matchIndex < raft.commitIndex
                && advance.map { now.milliseconds(since: $0) < catchUpMilliseconds } ?? false
        }
    }

    /// Takes the failure of the latest ``Finding``, with every round of pings.
    /// - Returns: true if the leader is to resign now.
    public mutating func takeResignation(for failure: Failure?, in term: Term, now: Instant) -> Bool {
        invariant(term >= failing?.term ?? 0, "the term has fallen to \(term)")
        if failure != failing?.failure || term != failing?.term { failing = failure.map { ($0, term, now) } }
        let patience = failure == .stalled ? stallMilliseconds : patienceMilliseconds
        let pause = failure == .unreachable ? Self.pauseMilliseconds.known : Self.pauseMilliseconds.unknown
        guard let since = failing?.since, now.milliseconds(since: since) >= patience,
            lastResignation.map({ now.milliseconds(since: $0) >= pause }) ?? true
        else { return false }
        lastResignation = now
        return true
    }
}
