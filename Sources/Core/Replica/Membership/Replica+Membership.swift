import Chunks
import Diagnostics
import Links
import Members
import PeerProtocol
import Raft
import StateMachine

// Gives `MembershipCoordinator` its view of this node, and executes its outputs.
extension Replica {
    /// The address at which the members reach this node.
    public var memberAddress: String { address(of: identity.instance) ?? discovery.address }

    /// True while this leader logs no uploads, because the voters are about to change.
    var isFencingUploads: Bool { membership.isFencingUploads || raft.isProvingQuorum }

    private func membershipView(now: Instant) -> MembershipCoordinator.View {
        MembershipCoordinator.View(
            now: now, raft: raft, state: state, node: discoveryView, addresses: addressBook,
            requiredRelease: max(stateMachine.diskFormat, isPending(.upgrade) ? proposedFormat : .v2).requiredRelease,
            isRemoved: limits.isRemoved, unavailability: { self.unavailability(now: now) },
            inventory: { self.inventory(of: $0, requestedSince: $1) })
    }

    /// Makes a call of `membership` that may have outputs.
    /// - Parameter wallClock: the timestamp of the entry that an automatic change proposes.
    func coordinate<Result>(now: Instant, wallClock: UInt64 = 0, _ call: (MembershipCoordinator.View) -> Result)
        -> Result
    {
        let result = call(membershipView(now: now))
        for output in membership.takeOutputs() { execute(output, now: now, wallClock: wallClock) }
        return result
    }

    private func execute(_ output: MembershipCoordinator.Output, now: Instant, wallClock: UInt64) {
        switch output {
        case .report(let report): effects.append(.report(report))
        case .cancelChange: raft.step(.cancelChange, now: now)
        case .withholdPromotion(let learners): raft.step(.unpromotable(learners), now: now)
        case .reconfigure(let next):
            raft.step(.reconfigure(next), now: now)
            coordinate(now: now, membership.reconfigurationBegan)
        case .transfer(let member):
            let obstacle = transferLeadership(to: member, now: now)
            coordinate(now: now) { membership.transferAttempted(to: member, obstacle: obstacle, $0) }
        case .recordRemoval(let disk):
            guard propose(.purge(.noteRemoval(disk)), now: now, wallClock: wallClock) == nil else { break }
            coordinate(now: now) { membership.abortChange(reason: spaceRefusal ?? "the leader accepts no writes", $0) }
        case .hello(let hello, let purpose): send(hello, .membership(purpose))
        case .send(let body, let instance, let address, let purpose):
            send(body, to: instance, at: address, purpose.map(SendContext.membership) ?? .reminder)
        case .reply(let response, let header, let token): reply(.administer(response), to: header, token: token)
        case .respond(let response, let id): effects.append(.administered(response, to: id))
        case .askRelease(let instance, let address): effects.append(.askRelease(of: instance, at: address))
        case .requestInventory(let member, let interval):
            requestInventory(of: member, everyMilliseconds: interval, now: now)
        }
    }

    // MARK: Each turn

    /// Continues the operators' requests and the leader's changes. It runs before the engine's turn.
    func driveMembership(now: Instant) {
        guard !membership.isIdle else { return }
        coordinate(now: now, membership.settleChange)
        coordinate(now: now, membership.routeRequests)
        guard raft.isLeader else { return coordinate(now: now, membership.returnChanges) }
        while membership.beginNextChange() {
            // It may have timed out in the queue.
            coordinate(now: now, membership.settleChange)
            coordinate(now: now, membership.advanceChange)
        }
        coordinate(now: now, membership.advanceChange)
    }

    /// It runs after the engine's turn too, because a leader that has removed itself has no later turn as leader.
    func settleMembership(_ result: Reconfiguration?, now: Instant) {
        guard membership.isChanging || result != nil else { return }
        coordinate(now: now) { membership.settleReconfiguration(result, $0) }
        coordinate(now: now, membership.settleChange)
    }

    /// It runs before every tick, since a tick may promote a learner.
    func checkPromotions(now: Instant) {
        guard raft.isLeader, raft.configuration.members.contains(where: \.isToBePromoted) else {
            return membership.endPromotionCheck()
        }
        followLeadership(now: now)
        let lastPack = archiver.mayHavePacks(in: stateMachine) ? archiver.lastEntry.index : nil
        coordinate(now: now) { membership.checkPromotions(lastPack: lastPack, lostBytes: chunks.lostBytes, $0) }
    }

    // MARK: Other nodes

    /// `nil` on a node that does not lead.
    func healingView(now: Instant) -> Healer.View? {
        guard let redundancy = redundancy(now: now) else { return nil }
        let responding = raft.progress.filter { $0.hasResponded && !raft.isSilent($0.number, now: now) }.map(\.number)
        let own: [Member.Number] = raft.configuration.member(of: identity.instance).map { [$0.number] } ?? []
        return Healer.View(
            settings: settings.healing, configuration: raft.configuration, responding: responding + own,
            completeVoters: redundancy.completeVoters)
    }

    /// False if the member has no disk, and the node that has responded at its address may not take its slot.
    func mayBind(_ number: Member.Number, to sender: Identity, now: Instant) -> Bool {
        guard let member = member(number), member.instance == nil, raft.isLeader else { return true }
        return coordinate(now: now) { membership.mayBind(member, to: sender, $0) }
    }

    /// Notifies a node that has a member's ID and address, but a cluster of its own.
    func remind(_ node: PeerHeader, at member: Member, now: Instant) {
        let unconfirmed = raft.configuration.voters.filter {
            !raft.isLeader && $0.instance != identity.instance && links[$0.instance]?.condition(now: now) == nil
        }
        coordinate(now: now) { membership.remind(node, at: member, unconfirmed: unconfirmed, $0) }
    }
}

extension ReplicaSettings {
    var membership: MembershipCoordinator.Settings {
        MembershipCoordinator.Settings(
            requestTimeoutMilliseconds: requestTimeoutMilliseconds, retryDelayMilliseconds: retryDelayMilliseconds,
            stallRetryMilliseconds: stallRetryMilliseconds)
    }
}
