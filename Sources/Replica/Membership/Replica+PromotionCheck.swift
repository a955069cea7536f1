import Raft
import StateMachine

/// The check before a learner is promoted: a majority of the next voters must have every pack.
struct PromotionCheck {
    /// The last applied index at which each member lacked no chunk, unless it has lacked one since. Looked up.
    fileprivate var completeAt: [InstanceID: LogIndex] = [:]
    fileprivate var asked: Set<InstanceID> = []
    fileprivate var nextRequest: Instant = .zero
}

extension Replica {
    /// Tells the engine whom not to promote. It runs before every tick, since that may promote.
    func checkPromotions(now: Instant) {
        guard raft.isLeader, raft.configuration.members.contains(where: \.isToBePromoted) else {
            return promotionCheck.completeAt = [:]
        }
        followLeadership(now: now)
        let members = raft.configuration.members.filter { !$0.isLearner || $0.isToBePromoted }
        guard archiver.mayHavePacks(in: stateMachine) else { return raft.step(.unpromotable([]), now: now) }
        notePacks(inventory, of: identity.instance)
        if now >= promotionCheck.nextRequest {
            promotionCheck.nextRequest = now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds / 2)
            for member in members where member.instance != identity.instance {
                guard let instance = member.instance, promotionCheck.asked.insert(instance).inserted else { continue }
                askInventory(of: member, for: .promotion(instance))
            }
        }
        let held = members.map(\.number).filter { number in
            guard let next = raft.configuration.promoting(number) else { return false }
            let indexes = next.voters.compactMap { $0.instance.flatMap { promotionCheck.completeAt[$0] } }
            return indexes.count { $0 >= archiver.lastEntry.index } < next.quorum
        }
        raft.step(.unpromotable(held), now: now)
    }

    /// Chunks that no member has do not count, or they would prevent every promotion.
    func notePacks(_ response: ChunkResponse?, of instance: InstanceID) {
        promotionCheck.asked.remove(instance)
        guard case .inventory(let applied, let missing) = response, missing <= chunks.lostBytes else {
            return promotionCheck.completeAt[instance] = nil
        }
        promotionCheck.completeAt[instance] = applied
    }
}
