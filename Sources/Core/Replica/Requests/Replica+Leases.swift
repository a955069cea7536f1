import Bytes
import Diagnostics
import Raft
import ReplicaTypes
import StateMachine

/// The time that a leader gives leases. Only the leader measures it, by its monotonic clock. A new one begins anew, except
/// for the time that the log has for keys. So a lease lasts its time at least, and without a majority none ends.
struct LeaseCountdowns {
    struct Countdown {
        private(set) var end: Instant
        let milliseconds: UInt64
        /// The leases in the queue that it is for: the keys of one transaction have one token.
        var leaseCount = 0

        init(milliseconds: UInt64) {
            self.milliseconds = milliseconds
            end = .zero
        }

        /// Begins anew. It is a little longer than the lease, for clocks that run fast and for renewals that wait in a socket.
        /// - Parameter elapsed: the milliseconds that have passed already. The end never moves closer.
        mutating func restart(from now: Instant, elapsed: UInt64 = 0) {
            end = max(end, now.advanced(byMilliseconds: milliseconds - min(milliseconds, elapsed) + grace))
        }

        var grace: UInt64 { milliseconds / 256 + LeaseCountdowns.latenessMilliseconds }
    }

    /// A leader whose turn comes later than this may not have heard the renewals of that time.
    static let latenessMilliseconds: UInt64 = 500
    /// One command ends no more leases once it ends so many, their keys included.
    static let maximumWork = 1000
    /// The most leases that one turn looks at: there may be millions, and the others wait for the turn.
    static let maximumLooks = 2000
    /// The longest time between two looks at a lease, so that one which was released is soon forgotten.
    static let longestPauseMilliseconds: UInt64 = 60_000

    /// All times in the countdowns and the queue are read from this clock.
    var clock = LeaseClock()
    /// The term in which they were begun; 0 on a node that does not lead.
    private(set) var term: Term = 0
    /// By token. Looked up, never iterated.
    private(set) var running: [UInt64: Countdown] = [:]
    /// All leases, by the time of the next look at them. Most often it finds that they were renewed.
    var queue = EventQueue<LeaseClaim>()
    /// The first lease that may not be in the queue yet, and the greatest token of those that have to be sought; `nil` once all are.
    var unseen: (name: [UInt8], lastToken: UInt64)?
    /// The entry that ends some of them, until it is applied, and their tokens. Whoever renews one meanwhile is told that it has ended, since an
    /// entry in the log may be committed however long that takes.
    var expiry: (index: LogIndex, tokens: Set<UInt64>)?

    var keyTimer = KeyClockTimer(start: .zero)

    /// Begins all countdowns anew.
    /// - Parameter lastApplied: the last entry whose grants are in the state; those of later ones are noted.
    mutating func restart(in term: Term, lastApplied: LogIndex) {
        (self.term, running, queue) = (term, [:], EventQueue())
        unseen = ([], lastApplied)
    }

    /// Begins the countdown of a lease that is not in the queue.
    mutating func begin(_ claim: LeaseClaim, milliseconds: UInt64, elapsed: UInt64 = 0, now: Instant) {
        var countdown = running[claim.token] ?? Countdown(milliseconds: milliseconds)
        countdown.restart(from: clock.reading(at: now), elapsed: elapsed)
        countdown.leaseCount += 1
        running[claim.token] = countdown
        lookAgain(at: claim, countdown, now: now)
    }

    mutating func renew(_ token: UInt64, now: Instant) { running[token]?.restart(from: clock.reading(at: now)) }

    /// The time that its owner may still count on; `UInt64.max` if its countdown has not begun.
    func milliseconds(leftOf token: UInt64, now: Instant) -> UInt64 {
        running[token].map { $0.end.milliseconds(since: clock.reading(at: now).advanced(byMilliseconds: $0.grace)) }
            ?? .max
    }

    /// Forgets a lease that has ended and is not in the queue any more.
    mutating func forget(_ claim: LeaseClaim) {
        running[claim.token]?.leaseCount -= 1
        if running[claim.token]?.leaseCount == 0 { running[claim.token] = nil }
    }

    mutating func lookAgain(at claim: LeaseClaim, _ countdown: Countdown, now: Instant) {
        let latest = clock.reading(at: now).advanced(byMilliseconds: LeaseCountdowns.longestPauseMilliseconds)
        queue.add(claim, at: min(countdown.end, latest))
        if claim.name.starts(with: Lease.keyPrefix) { keyTimer.noteTTL(countdown.milliseconds, until: countdown.end) }
    }
}

extension Replica {
    /// Ends the leases whose time is over.
    func driveLeases(now: Instant, wallClock: UInt64) {
        guard raft.isLeader else {
            if leases.term > 0 { leases = LeaseCountdowns() }
            return
        }
        if leases.term != raft.currentTerm {
            leases = LeaseCountdowns()
            leases.restart(in: raft.currentTerm, lastApplied: stateMachine.lastApplied)
            leases.keyTimer = KeyClockTimer(start: now)
        }
        if let stall = leases.clock.beginTurn(at: now, due: deadline), stateMachine.hasLeases {
            report(.warning, "this leader was stalled for \(stall) ms; all leases are extended by that time")
        }
        if let expiry = leases.expiry {
            guard stateMachine.lastApplied >= expiry.index else { return }
            leases.expiry = nil
        }
        guard !isStopping else { return }
        seekLeases(now: now)
        tickKeyClock(now: now, wallClock: wallClock)
        endLeases(now: now, wallClock: wallClock)
    }

    /// True once this leader's state has all that its predecessors have committed, such as the renewals of keys.
    var hasAppliedOwnEntry: Bool { stateMachine.position.term == raft.currentTerm }

    /// Puts the next leases that were there when the countdowns began into the queue.
    private func seekLeases(now: Instant) {
        guard let (first, lastToken) = leases.unseen, hasAppliedOwnEntry else { return }
        leases.unseen = nil
        var looks = 0
        stateMachine.forEachLease(from: first) { name, lease in
            guard looks < LeaseCountdowns.maximumLooks else {
                leases.unseen = (name, lastToken)
                return false
            }
            looks += 1
            if lease.token <= lastToken {
                let claim = LeaseClaim(name: name, token: lease.token)
                let elapsed = name.starts(with: Lease.keyPrefix) ? stateMachine.elapsed(of: claim) : 0
                leases.begin(claim, milliseconds: lease.milliseconds, elapsed: elapsed, now: now)
            }
            return true
        }
    }

    private func endLeases(now: Instant, wallClock: UInt64) {
        let reading = leases.clock.reading(at: now)
        guard reading >= leases.clock.earliestExpiry else { return }
        var ended: [LeaseClaim] = []
        var (looks, work) = (0, 0)
        while let time = leases.queue.nextTime, time <= reading, looks < LeaseCountdowns.maximumLooks,
            work < LeaseCountdowns.maximumWork, let claim = leases.queue.removeFirst()?.event
        {
            looks += 1
            guard let lease = stateMachine.lease(claim.name), lease.token == claim.token else {
                leases.forget(claim)
                continue
            }
            guard let countdown = leases.running[claim.token] else {
                invariantFailure("a lease is in the queue without a countdown")
            }
            if countdown.end > reading {
                leases.lookAgain(at: claim, countdown, now: now)
            } else {
                ended.append(claim)
                work += 1 + stateMachine.keyCount(of: claim.name, lease)
            }
        }
        guard !ended.isEmpty else { return }
        var next = reading
        if let index = propose(.lease(.expire(ended, term: raft.currentTerm)), now: now, wallClock: wallClock) {
            leases.expiry = (index, Set(ended.map(\.token)))
        } else {
            let isDeferred = CachedLimits.defersProposals(&raft)
            next = reading.advanced(
                byMilliseconds: isDeferred ? settings.retryDelayMilliseconds : settings.stallRetryMilliseconds)
        }
        // They are gone then, or have to be ended still.
        for claim in ended { leases.queue.add(claim, at: next) }
    }

    /// Lets leases last their time anew.
    /// - Returns: those that are being ended: too late.
    func renewLeases(_ tokens: [UInt64], now: Instant) -> Set<UInt64> {
        var ending: Set<UInt64> = []
        for token in tokens {
            if leases.expiry?.tokens.contains(token) == true {
                ending.insert(token)
            } else {
                leases.renew(token, now: now)
            }
        }
        return ending
    }

    /// Begins the countdown of the leases that the entry just applied has granted.
    func noteGrants(now: Instant) {
        guard leases.term > 0, let grants = stateMachine.latestGrants else { return }
        for name in grants.names {
            leases.begin(LeaseClaim(name: name, token: grants.token), milliseconds: grants.milliseconds, now: now)
        }
    }

    var leaseDeadline: Instant {
        guard raft.isLeader, !isStopping else { return .never }
        if let expiry = leases.expiry { return stateMachine.lastApplied < expiry.index ? .never : .zero }
        guard leases.term == raft.currentTerm, leases.unseen == nil || !hasAppliedOwnEntry else { return .zero }
        guard let look = leases.queue.nextTime else { return .never }
        return leases.clock.instant(of: min(max(look, leases.clock.earliestExpiry), leases.keyTimer.next))
    }
}

extension Query {
    /// The claims to the leases that are renewed.
    var renewedLeases: [LeaseClaim] {
        switch self {
        case .renew(let claims), .confirmRenewal(let claims): claims
        case .regrant(let claim): [claim]
        default: []
        }
    }
}
