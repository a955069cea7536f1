public import Raft
public import ReplicaTypes
import StateMachine

// No node serves anybody against a token that was made, changed or revoked, once that is acknowledged. A node judges requests by the tokens that it knows, for a
// while after it has asked the leader. A leader acknowledges a change once every member has applied it, or has been silent for longer than that while:
// docs/internals/security.md#tokens.

/// The tokens that a node knows, and those that others may not know yet.
struct TokenKnowledge {
    /// The time for which a node judges by its tokens after it has asked the leader, in milliseconds.
    static let validityMilliseconds: UInt64 = 750
    /// The time after which a leader counts on that, in milliseconds. Longer, since clocks differ in speed.
    static let graceMilliseconds: UInt64 = 1_000

    /// A change that was applied here and is not acknowledged yet.
    struct Held {
        /// The last change of the tokens at that time.
        let revision: LogIndex
        let until: Instant
        let source: Proposals.Source
        let outcome: Outcome
    }

    /// The time until which this node may judge by its tokens.
    private(set) var end = Instant.zero
    var held: [Held] = []
    /// The last change of which this leader has heard, and when no node judges by older tokens any more.
    private var last: (revision: LogIndex, until: Instant) = (0, .zero)
    /// True if a heartbeat is to tell the others of a change at once.
    var wantsRound = false
    /// The time since which this process has run without a leader.
    var leaderlessSince: Instant?

    /// The time at which a change may be acknowledged whoever knows it: the same for all who repeat the request.
    mutating func grace(for revision: LogIndex, now: Instant) -> Instant {
        if revision > last.revision { last = (revision, now.advanced(byMilliseconds: Self.graceMilliseconds)) }
        return last.until
    }

    /// The state holds all that was acknowledged up to that time.
    mutating func confirm(at time: Instant) { end = max(end, time.advanced(byMilliseconds: Self.validityMilliseconds)) }

    /// The time at which `settleTokens` is due without another input; in the past if a heartbeat is wanted.
    var deadline: Instant {
        wantsRound ? .zero : held.reduce(Instant.never) { min($0, $1.until) }
    }
}

extension Replica {
    public func tokenStanding(now: Instant) -> TokenStanding {
        if unapplied.changesTokens { return .outdated }
        if now < tokenKnowledge.end {
            let isYoung = now.advanced(byMilliseconds: TokenKnowledge.validityMilliseconds / 2) < tokenKnowledge.end
            return isYoung ? .current : .aging
        }
        // The cluster that this node is about to join may have tokens, and a request can wait until it has joined.
        if !raft.isFormed { return .leaderless }
        // A node alone has made them all.
        if raft.isLeader && raft.configuration.members.count == 1 { return .current }
        let isLeaderless = tokenKnowledge.leaderlessSince.map {
            now.milliseconds(since: $0) >= 2 * settings.raft.electionTimeoutMaxMilliseconds
        }
        return isLeaderless == true ? .leaderless : staleness(now: now) == nil ? .outdated : .lagging
    }

    /// Holds the outcome of a change of the tokens back until all members know it.
    func hold(_ outcome: Outcome, for source: Proposals.Source, now: Instant) {
        let revision = stateMachine.tokenRevision
        let until = tokenKnowledge.grace(for: revision, now: now)
        tokenKnowledge.held.append(
            TokenKnowledge.Held(revision: revision, until: until, source: source, outcome: outcome))
        tokenKnowledge.wantsRound = raft.isLeader
    }

    /// Acknowledges the changes that all members know. Once a turn.
    func settleTokens(now: Instant) {
        if raft.leader != nil {
            tokenKnowledge.leaderlessSince = nil
        } else if tokenKnowledge.leaderlessSince == nil {
            tokenKnowledge.leaderlessSince = now
        }
        guard !tokenKnowledge.held.isEmpty else { return }
        let known = tokenKnowledge.held.filter { isKnownByAll($0.revision) || now >= $0.until }
        tokenKnowledge.held.removeAll { isKnownByAll($0.revision) || now >= $0.until }
        for held in known { finish(held.source, held.outcome, now: now) }
    }

    private func isKnownByAll(_ revision: LogIndex) -> Bool {
        raft.isLeader && raft.progress.allSatisfy { $0.instance == nil || $0.knownCommit >= revision }
    }
}
