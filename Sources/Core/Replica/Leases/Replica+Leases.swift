import Bytes
import Diagnostics
import Links
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

// Gives `LeaseManager` its inputs, and executes its outputs.
extension Replica {
    func driveLeases(now: Instant, wallClock: UInt64) {
        guard raft.isLeader else {
            if leases.term > 0 { leases = LeaseManager() }
            return
        }
        let term = raft.currentTerm
        if leases.term != term { leases = LeaseManager(term: term, lastApplied: stateMachine.lastApplied, now: now) }
        if let stall = leases.beginTurn(at: now, due: deadline), stateMachine.hasLeases {
            report(.warning, "this leader was stalled for \(stall) ms; all leases are extended by that time")
        }
        for output in state.read({ leases.step($0, isStopping: isStopping, now: now) }) {
            switch output {
            case .tick(let milliseconds):
                // discarded: see `LeaseManager.Output.tick`
                _ = propose(.keyClock(.tick(milliseconds: milliseconds, term: term)), now: now, wallClock: wallClock)
            case .expire(let claims):
                let index = propose(.lease(.expire(claims, term: term)), now: now, wallClock: wallClock)
                let isDeferred = CachedLimits.defersProposals(&raft)
                let retry = isDeferred ? settings.retryDelayMilliseconds : settings.stallRetryMilliseconds
                leases.expiryProposed(claims, at: index, retryMilliseconds: retry, now: now)
            }
        }
    }

    /// The time at which `driveLeases` is due on a leader.
    var leaseDeadline: Instant {
        isStopping ? .never : leases.deadline(in: raft.currentTerm, applied: stateMachine.position)
    }

    /// Begins the countdowns of the leases that the last applied entry has granted.
    func noteGrants(now: Instant) {
        guard leases.term > 0, let grants = stateMachine.latestGrants else { return }
        for name in grants.names {
            leases.noteGrant(LeaseClaim(name: name, token: grants.token), milliseconds: grants.milliseconds, now: now)
        }
    }

    /// Logs the renewal of keys' TTLs before it is acknowledged, so that the next leader counts from it.
    /// - Returns: false if there is nothing to log, and the renewal is to be answered now.
    func logRenewal(of claims: [LeaseClaim], for client: ClientRequest.ID, now: Instant) -> Bool {
        guard state.read({ state in claims.contains { state.isKeyLease($0) } }) else { return false }
        needsFlush = true
        let companions = state.read {
            $0.companions(ofRenewed: claims, limit: max(0, Self.maximumRenewals - claims.count))
        }
        if let number = startWrite(.keyClock(.renew(claims + companions)), for: client, now: now) {
            writes.waiting[number]?.companionCount = companions.count
        }
        return true
    }

    /// The most leases in the entry of a renewal, as in one request.
    private static let maximumRenewals = 1000

    /// Only the leader knows the time that a lease has left, so other nodes ask it.
    func askLeaseTime(of token: UInt64, for request: ClientRequest.ID, now: Instant) {
        if raft.isLeader { return answer(.leaseTime(leases.milliseconds(leftOf: token, now: now)), to: request) }
        guard let leader = raft.leader, let address = address(of: leader.instance) else {
            return answer(.failed(.unavailable(reason: unavailability(now: now))), to: request)
        }
        let question = PeerRequest(header: raft.header(for: leader.instance), body: .leaseTime(token))
        effects.append(.send(question, to: address, .read, .leaseTime(request)))
    }

    func tellLeaseTime(of lease: UInt64, to header: PeerHeader, token: UInt64, now: Instant) {
        reply(
            raft.isLeader ? .leaseTime(leases.milliseconds(leftOf: lease, now: now)) : .readIndex(.notLeader),
            to: header, token: token)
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
