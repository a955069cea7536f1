import Chunks
import PeerProtocol
import Raft
import StateMachine

// The check before a learner is promoted: a majority of the next voters must have every pack.
extension Replica {
    /// Tells the engine whom not to promote. It runs before every tick, since that may promote.
    func checkPromotions(now: Instant) {
        guard raft.isLeader, raft.configuration.members.contains(where: \.isToBePromoted) else {
            return membership.promotionCheckStart = nil
        }
        followLeadership(now: now)
        let start: Instant = membership.promotionCheckStart ?? now
        membership.promotionCheckStart = start
        guard archiver.mayHavePacks(in: stateMachine) else { return raft.step(.unpromotable([]), now: now) }
        let members = raft.configuration.members.filter { !$0.isLearner || $0.isToBePromoted }
        for member in members {
            requestInventory(of: member, everyMilliseconds: settings.raft.heartbeatIntervalMilliseconds / 2, now: now)
        }
        let held = members.map(\.number).filter { number in
            guard let next = raft.configuration.promoting(number) else { return false }
            return next.voters.count { hasAllPacks($0, since: start) } < next.quorum
        }
        raft.step(.unpromotable(held), now: now)
    }

    /// Chunks that no member has do not count, or they would prevent every promotion.
    private func hasAllPacks(_ member: Member, since start: Instant) -> Bool {
        guard case .inventory(let applied, let missing) = inventory(of: member, requestedSince: start) else {
            return false
        }
        return missing <= chunks.lostBytes && applied >= archiver.lastEntry.index
    }
}
