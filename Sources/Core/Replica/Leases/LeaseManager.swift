import Bytes
import Raft
import StateMachine

/// Measures the time of leases on a leader, and decides when they expire: docs/internals/leases.md.
///
/// A new leader restarts every countdown, except for the time that the log has recorded for keys. So a lease lasts at
/// least its TTL, and none expires without a majority.
struct LeaseManager {
    enum Output {
        /// Propose a tick of the keys' clock. Time that cannot be logged is lost, which only delays an expiry.
        case tick(milliseconds: UInt64)
        /// Propose the expiry of these leases, and pass the result to `expiryProposed`.
        case expire([LeaseClaim])
    }

    private struct Countdown {
        let milliseconds: UInt64
        private(set) var end = Instant.zero
        /// The number of queued leases with this token. The keys of one transaction share a token.
        var leaseCount = 0

        /// The time added to the TTL, for clocks that run fast and for renewals that wait in a socket.
        var grace: UInt64 { milliseconds / 256 + LeaseClock.stallMilliseconds }

        /// - Parameter elapsed: the milliseconds that have already passed. The end never moves closer.
        mutating func restart(from now: Instant, elapsed: UInt64 = 0) {
            end = max(end, now.advanced(byMilliseconds: milliseconds - min(milliseconds, elapsed) + grace))
        }
    }

    /// One entry expires no further leases once it removes this many leases and keys.
    private static let maximumWork = 1000
    /// The most leases that one turn examines, since there may be millions.
    private static let maximumChecks = 2000
    /// The longest time between two checks of a lease, so that a released one is soon forgotten.
    private static let longestPauseMilliseconds: UInt64 = 60_000

    /// The term in which the countdowns began. It is 0 on a node that does not lead.
    private(set) var term: Term = 0
    /// All times below are readings of this clock.
    private var clock = LeaseClock()
    /// The countdowns by token. Never iterated.
    private var running: [UInt64: Countdown] = [:]
    /// All leases, ordered by the time of their next check. Most checks find that the lease was renewed.
    private var queue = EventQueue<LeaseClaim>()
    /// The scan of the leases that existed when the term began: the name at which it continues, and the greatest token
    /// that it includes. It is `nil` once the scan is complete.
    private var scan: (name: [UInt8], lastToken: UInt64)?
    /// The proposed entry that expires some leases, until it is applied, and their tokens. Their renewals fail
    /// meanwhile, since the entry may be committed at any later time.
    private var expiry: (index: LogIndex, tokens: Set<UInt64>)?
    private var keyTimer = KeyClockTimer(start: .zero)

    /// The manager of a node that does not lead.
    init() {}

    /// The manager of a new leader.
    /// - Parameter lastApplied: the last entry whose grants are in the state. Later grants go to `noteGrant`.
    init(term: Term, lastApplied: LogIndex, now: Instant) {
        self.term = term
        scan = ([], lastApplied)
        keyTimer = KeyClockTimer(start: now)
    }

    /// Must be called first in each turn.
    /// - Returns: the milliseconds for which this leader was stalled, which extend all leases; `nil` if it was not.
    mutating func beginTurn(at now: Instant, due: Instant) -> UInt64? { clock.beginTurn(at: now, due: due) }

    /// Finds the leases that have expired.
    mutating func step(_ state: borrowing StateMachine, isStopping: Bool, now: Instant) -> [Output] {
        if let expiry {
            guard state.lastApplied >= expiry.index else { return [] }
            self.expiry = nil
        }
        guard !isStopping else { return [] }
        continueScan(of: state, now: now)
        var outputs: [Output] = []
        let reading = clock.reading(at: now)
        if reading >= keyTimer.next {
            let milliseconds = reading.milliseconds(since: keyTimer.last)
            keyTimer.noteTick(of: milliseconds)
            if state.hasKeyLeases { outputs.append(.tick(milliseconds: milliseconds)) } else { keyTimer.isIdle = true }
        }
        // In disk format 10, the renewal of a key may be stored under a lease that the scan has not reached.
        guard scan == nil, reading >= clock.earliestExpiry else { return outputs }
        let expired = takeExpired(in: state, now: now)
        if !expired.isEmpty { outputs.append(.expire(expired)) }
        return outputs
    }

    /// - Parameter index: that of the entry; `nil` if it could not be proposed, and is retried after `retryMilliseconds`.
    mutating func expiryProposed(_ claims: [LeaseClaim], at index: LogIndex?, retryMilliseconds: UInt64, now: Instant) {
        if let index { expiry = (index, Set(claims.map(\.token))) }
        let next = clock.reading(at: now).advanced(byMilliseconds: index == nil ? retryMilliseconds : 0)
        // The next check forgets those that are gone, and expires the others again.
        for claim in claims { queue.add(claim, at: next) }
    }

    /// Restarts the countdowns of leases.
    /// - Returns: the tokens that are too late, because their expiry is in the log.
    mutating func renew(_ tokens: [UInt64], now: Instant) -> Set<UInt64> {
        var expiring: Set<UInt64> = []
        for token in tokens {
            if expiry?.tokens.contains(token) == true {
                expiring.insert(token)
            } else {
                running[token]?.restart(from: clock.reading(at: now))
            }
        }
        return expiring
    }

    /// Begins the countdown of a lease that the last applied entry has granted.
    mutating func noteGrant(_ claim: LeaseClaim, milliseconds: UInt64, now: Instant) {
        begin(claim, milliseconds: milliseconds, elapsed: 0, now: now)
    }

    /// The time that the lease's owner may still rely on; `UInt64.max` if its countdown has not begun.
    func milliseconds(leftOf token: UInt64, now: Instant) -> UInt64 {
        running[token].map { $0.end.milliseconds(since: clock.reading(at: now).advanced(byMilliseconds: $0.grace)) }
            ?? .max
    }

    /// The time at which `step` is due on a leader of this term, whose state has applied this position.
    func deadline(in currentTerm: Term, applied: LogPosition) -> Instant {
        if let expiry { return applied.index < expiry.index ? .never : .zero }
        guard term == currentTerm, scan == nil || applied.term != term else { return .zero }
        guard let check = queue.nextTime else { return .never }
        return clock.instant(of: min(max(check, clock.earliestExpiry), keyTimer.next))
    }

    /// Queues the next leases that existed when the term began. The scan waits until the state has an entry of this
    /// term, and so all renewals of keys that earlier leaders have committed.
    private mutating func continueScan(of state: borrowing StateMachine, now: Instant) {
        guard let (first, lastToken) = scan, state.position.term == term else { return }
        scan = nil
        var checks = 0
        state.forEachLease(from: first) { name, lease in
            guard checks < Self.maximumChecks else {
                scan = (name, lastToken)
                return false
            }
            checks += 1
            if lease.token <= lastToken {
                let claim = LeaseClaim(name: name, token: lease.token)
                let elapsed = name.starts(with: Lease.keyPrefix) ? state.elapsed(of: claim) : 0
                begin(claim, milliseconds: lease.milliseconds, elapsed: elapsed, now: now)
            }
            return true
        }
    }

    private mutating func takeExpired(in state: borrowing StateMachine, now: Instant) -> [LeaseClaim] {
        let reading = clock.reading(at: now)
        var expired: [LeaseClaim] = []
        var (checks, work) = (0, 0)
        while let time = queue.nextTime, time <= reading, checks < Self.maximumChecks, work < Self.maximumWork,
            let claim = queue.removeFirst()?.event
        {
            checks += 1
            guard let lease = state.lease(claim.name), lease.token == claim.token else {
                running[claim.token]?.leaseCount -= 1
                if running[claim.token]?.leaseCount == 0 { running[claim.token] = nil }
                continue
            }
            guard let countdown = running[claim.token] else {
                invariantFailure("a lease is in the queue without a countdown")
            }
            if countdown.end > reading {
                scheduleCheck(of: claim, countdown, now: now)
            } else {
                expired.append(claim)
                work += 1 + state.keyCount(of: claim.name, lease)
            }
        }
        return expired
    }

    /// - Precondition: the lease is not in the queue.
    private mutating func begin(_ claim: LeaseClaim, milliseconds: UInt64, elapsed: UInt64, now: Instant) {
        var countdown = running[claim.token] ?? Countdown(milliseconds: milliseconds)
        countdown.restart(from: clock.reading(at: now), elapsed: elapsed)
        countdown.leaseCount += 1
        running[claim.token] = countdown
        scheduleCheck(of: claim, countdown, now: now)
    }

    private mutating func scheduleCheck(of claim: LeaseClaim, _ countdown: Countdown, now: Instant) {
        let latest = clock.reading(at: now).advanced(byMilliseconds: Self.longestPauseMilliseconds)
        queue.add(claim, at: min(countdown.end, latest))
        if claim.name.starts(with: Lease.keyPrefix) { keyTimer.noteTTL(countdown.milliseconds, until: countdown.end) }
    }
}
