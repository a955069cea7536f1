public import PeerProtocol
public import Raft

public struct PlacementSettings: Sendable {
    /// `--leader-placement`
    public var isEnabled: Bool = true
    /// `--leader-priority`
    public var priority: UInt32 = 0
    /// The time for which another voter must have been the better leader.
    public var patienceMilliseconds: UInt64 = 30_000
    /// The time after a transfer, or an attempt at one, in which leadership moves only for space or reach.
    public var holdMilliseconds: UInt64 = 600_000

    public init() {}
}

/// Decides when a leader hands over to a voter that is better placed: docs/internals/replication.md#leader-placement.
public struct Placement: Sendable {
    public enum Reason: Sendable {
        case space, reach, priority, distance

        /// The target's advantage, for the log.
        public var phrase: String {
            switch self {
            case .space: "has space for the archive"
            case .reach: "reaches more voters"
            case .priority: "has a higher --leader-priority"
            case .distance: "is nearer to a majority"
            }
        }
    }

    /// Another voter that has responded lately.
    public struct Voter: Sendable {
        public let number: Member.Number
        let condition: MemberCondition
        /// True if it keeps up with the log, so that it can take over without a pause.
        public let isReady: Bool

        /// True if it could win an election, and then accept writes.
        var isAble: Bool { condition.canLead && condition.quorumRoundTripMicroseconds != nil }

        public init(number: Member.Number, condition: MemberCondition, isReady: Bool) {
            self.number = number
            self.condition = condition
            self.isReady = isReady
        }
    }

    /// A nearer voter has at most half the round trip, and saves at least this.
    private static let leastGainMicroseconds: UInt32 = 10_000
    /// The time after congestion in which the leader's round trip may still be one that was measured behind a queue.
    private static let settlingMilliseconds: UInt64 = 5_000
    /// The time between two attempts to hand over for space.
    private static let spaceRetryMilliseconds: UInt64 = 5_000
    /// The time for which another voter must have reached more voters, and that between two attempts for this reason.
    private static let reachMilliseconds: (patience: UInt64, retry: UInt64) = (4_000, 10_000)

    private let settings: PlacementSettings
    /// The last transfer to this node that a leader has announced, and the term that it would begin.
    private var announced: (transfer: Ping.Handover, term: Term) = (.none, 0)
    /// The end of the pause after any leader's move. Elections do not end it.
    private var pauseEnd = Instant.zero
    /// The term to which the following apply.
    private var term: Term = 0
    /// True if an operator has chosen this leader.
    private var isPinned: Bool = false
    private var holdEnd: Instant = .zero
    private var nextSpaceAttempt: Instant = .zero
    private var nextReachAttempt = Instant.never
    /// Since when each voter has been better than this node. Never iterated.
    private var betterSince: [Member.Number: Instant] = [:]

    public init(_ settings: PlacementSettings) { self.settings = settings }

    /// The leader of `term` is about to hand over: for an operator to this node, or for placement to any voter.
    public mutating func noteTransfer(_ transfer: Ping.Handover, from term: Term, now: Instant) {
        announced = (transfer, term + 1)
        if transfer == .forPlacement { pauseEnd = now.advanced(byMilliseconds: settings.holdMilliseconds) }
    }

    /// A voter has closed a connection, so it may have restarted between two pings. Its advantage counts anew.
    public mutating func noteInterruption(of number: Member.Number) { betterSince[number] = nil }

    /// An operator has asked for the present leader, this node.
    public mutating func pin(in term: Term, now: Instant) { begin(term, after: .byOperator, now: now) }

    private mutating func begin(_ term: Term, after transfer: Ping.Handover, now: Instant) {
        self.term = term
        isPinned = transfer == .byOperator
        holdEnd = isPinned ? now.advanced(byMilliseconds: settings.holdMilliseconds) : .zero
        nextReachAttempt = .never
        betterSince = [:]
    }

    /// The voter that this leader should hand over to now, which then counts as attempted.
    /// - Parameter needsSpace: true if writes are about to fail, since this node cannot archive.
    public mutating func takeMove(
        of own: MemberCondition, needsSpace: Bool, in term: Term, to voters: [Voter], quorum: Int, now: Instant
    ) -> (target: Member.Number, reason: Reason)? {
        if term != self.term { begin(term, after: announced.term == term ? announced.transfer : .none, now: now) }
        guard settings.isEnabled else { return nil }
        let able: [Voter] = voters.filter(\.isAble)
        if needsSpace, able.count >= quorum, now >= nextSpaceAttempt, let best = Self.best(of: able.filter(\.isReady)) {
            nextSpaceAttempt = now.advanced(byMilliseconds: Self.spaceRetryMilliseconds)
            return (best.number, .space)
        }
        if let wider = takeWider(than: own, among: able, now: now) { return (wider.number, .reach) }
        let better: [Voter] = able.filter { voter in
            voter.condition.links.unreachedVoters <= own.links.unreachedVoters
                && Self.advantage(of: voter.condition, over: own).map { $0 != .distance || !isPinned } ?? false
        }
        betterSince = Dictionary(uniqueKeysWithValues: better.map { ($0.number, betterSince[$0.number] ?? now) })
        if own.isCongested { holdEnd = max(holdEnd, now.advanced(byMilliseconds: Self.settlingMilliseconds)) }
        // A better voter that is not ready is worth waiting for, since the hold follows.
        guard now >= max(holdEnd, pauseEnd), let best = Self.best(of: better), best.isReady,
            now.milliseconds(since: betterSince[best.number] ?? now) >= settings.patienceMilliseconds,
            let reason = Self.advantage(of: best.condition, over: own)
        else { return nil }
        pauseEnd = now.advanced(byMilliseconds: settings.holdMilliseconds)
        return (best.number, reason)
    }

    /// A voter that has been reaching more voters than this leader, which cannot serve the clients of the others.
    private mutating func takeWider(than own: MemberCondition, among voters: [Voter], now: Instant) -> Voter? {
        let wider = voters.filter { $0.condition.links.unverifiedVoters < own.links.unreachedVoters }
        if wider.isEmpty {
            nextReachAttempt = .never
        } else if nextReachAttempt == .never {
            nextReachAttempt = now.advanced(byMilliseconds: Self.reachMilliseconds.patience)
        }
        guard now >= nextReachAttempt, let best = Self.best(of: wider.filter(\.isReady)) else { return nil }
        nextReachAttempt = now.advanced(byMilliseconds: Self.reachMilliseconds.retry)
        pauseEnd = now.advanced(byMilliseconds: settings.holdMilliseconds)
        return best
    }

    /// The best leader among voters; of equal ones, the first.
    public static func best(of voters: [Voter]) -> Voter? {
        voters.reduce(nil) { (best: Voter?, voter: Voter) -> Voter? in
            guard let best else { return voter }
            guard voter.isAble == best.isAble else { return voter.isAble ? voter : best }
            let unreached = voter.condition.links.unreachedVoters
            let fewest = best.condition.links.unreachedVoters
            guard unreached == fewest else { return unreached < fewest ? voter : best }
            return advantage(of: voter.condition, over: best.condition) == nil ? best : voter
        }
    }

    private static func advantage(of voter: MemberCondition, over other: MemberCondition) -> Reason? {
        guard voter.priority == other.priority else { return voter.priority > other.priority ? .priority : nil }
        guard let near = voter.quorumRoundTripMicroseconds, let far = other.quorumRoundTripMicroseconds else {
            return nil
        }
        return near <= far / 2 && far - near >= leastGainMicroseconds ? .distance : nil
    }
}
