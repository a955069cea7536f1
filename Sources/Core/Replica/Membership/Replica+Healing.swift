import Bytes
import Diagnostics
import Members
import PeerProtocol
import Raft
import StateMachine

// Feeds the healer with what this node observes, and executes its changes like an operator's.
extension Replica {
    /// `nil` on a node that does not lead.
    func healingView(now: Instant) -> Healer.View? {
        guard let redundancy = redundancy(now: now) else { return nil }
        let responding = raft.progress.filter { $0.hasResponded && !raft.isSilent($0.number, now: now) }.map(\.number)
        let own: [Member.Number] = raft.configuration.member(of: identity.instance).map { [$0.number] } ?? []
        return Healer.View(
            settings: settings.healing, configuration: raft.configuration, responding: responding + own,
            completeVoters: redundancy.completeVoters)
    }

    /// With every round of pings.
    func driveHealing(now: Instant, wallClock: UInt64) {
        guard !discovery.standing.isWithdrawn, let view = healingView(now: now) else {
            return membership.healer.pause(in: raft.configuration)
        }
        let isIdle: Bool = raft.canReconfigure && membership.current == nil && membership.queue.isEmpty
        for output in membership.healer.step(view, mayChange: isIdle, now: now) {
            switch output {
            case .report(let report): effects.append(.report(report))
            case .change(let request): beginHealing(request, now: now, wallClock: wallClock)
            case .probe(let member):
                if let instance = member.instance { effects.append(.askRelease(of: instance, at: address(of: member))) }
            }
        }
    }

    /// Records the disk before it is removed, so that no crash leaves a removal that purges do not know of.
    private func beginHealing(_ request: AdminRequest, now: Instant, wallClock: UInt64) {
        let deadline: Instant = now.advanced(byMilliseconds: PendingAdminRequests.timeoutMilliseconds)
        membership.current = MembershipChange(source: .healer, request: request, deadline: deadline)
        guard let name = request.leaver, let instance = raft.configuration.member(calledBy: name)?.instance else {
            return
        }
        let disk: Identity = Identity(nodeID: name, instance: instance)
        if propose(.purge(.noteRemoval(disk)), now: now, wallClock: wallClock) == nil {
            refuseChange(.unavailable, spaceRefusal ?? "the leader accepts no writes", now: now)
        }
    }

    /// Notes the node that has responded at a member's address.
    func noteResponder(_ response: PeerResponse, at member: Member, now: Instant) {
        membership.healer.sightings.note(response, at: member, of: raft.clusterID, now: now)
    }

    /// True if the empty disk that led to an automatic replacement has responded to its dial. Silence proves nothing.
    func confirmsEmptyDisk(_ responder: Identity?, of name: String, now: Instant) -> Bool {
        guard let responder, let member = raft.configuration.member(calledBy: name) else { return false }
        return membership.healer.sightings[member.number, now: now]?.instance == responder.instance
    }
}
