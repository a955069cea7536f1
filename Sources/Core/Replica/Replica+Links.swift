import Chunks
import Diagnostics
public import Links
import Members
import PeerProtocol
public import Raft

// Feeds the link monitor with pings and slow transfers, and the engine with its results.
extension Replica {
    /// See ``Links/LinkMonitor/timeoutExtension(for:to:now:)``.
    public func timeoutExtension(for channel: Channel?, to address: String, now: Instant) -> UInt64 {
        links.timeoutExtension(for: channel, to: instance(at: address), now: now)
    }

    /// The member that is reached at an address.
    public func instance(at address: String) -> InstanceID? {
        raft.configuration.members.first { self.address(of: $0) == address }?.instance
    }

    /// Once a turn. Heartbeats and election timeouts cause enough turns.
    func driveLinks(now: Instant, wallClock: UInt64) {
        if confirmation.moved(to: raft.commitIndex) { report(.info, "entries are being acknowledged again") }
        guard now >= links.nextUpdate else { return }
        links.update(raft, now: now)
        if let obstacle = confirmation.update(raft, isDelayed: links.isDelayed, now: now) {
            report(.error, "\(Trouble.unconfirmed(identity.nodeID, reason: obstacle))")
        }
        if confirmation.isStalled(now: now) { links.suspect(now: now) }
        if links.roundTrips != raft.roundTrips { raft.step(.roundTrips(links.roundTrips), now: now) }
        guard !limits.isRemoved, !isStopping, links.takePingRound(now: now) else { return }
        guard !discovery.isSuspended else {
            for member in raft.configuration.members where member.instance != identity.instance {
                if let instance = member.instance {
                    send(.suspend(.companion), to: instance, at: address(of: member), .reminder)
                }
            }
            return
        }
        for member in raft.configuration.members { ping(member, now: now) }
        checkLinks(now: now)
        coordinate(now: now, wallClock: wallClock) { membership.heal(healingView(now: now), $0) }
        drivePlacement(now: now)
    }

    /// Sends the link checks that are due, and gives up leadership if their results demand it. With every round of pings.
    private func checkLinks(now: Instant) {
        let voters = raft.configuration.voters.filter { $0.instance != nil }
        for voter in links.takeChecks(of: voters, leader: raft.leader?.instance, isLeader: raft.isLeader, now: now) {
            let instance = voter.instance ?? .none
            let check = Ping(padding: Array(repeating: 0, count: LinkHealth.checkBytes))
            let request = PeerRequest(header: raft.header(for: instance), body: .ping(check))
            effects.append(.send(request, to: address(of: voter), .check, .linkCheck(instance)))
        }
        let finding = Succession.examine(raft, links, confirmation, now: now) { member in
            sender.transfers.first { $0.member == member }?.lastAdvance
        }
        guard leadershipTransfer.succession.takeResignation(for: finding?.failure, in: raft.currentTerm, now: now),
            let finding, let successor = raft.configuration[finding.successor]
        else { return }
        report(.warning, "stepping down as leader in favor of \(successor.name): \(finding.failure.phrase)")
        raft.step(.resign(to: successor.number), now: now)
    }

    /// Must be called regularly while clients follow this node's state: see ``Links/Readers``.
    public func noteReader(now: Instant) {
        guard links.readers.noteLocal(now: now), let leader = raft.leader?.instance, !discovery.isSuspended,
            let member = raft.configuration.member(of: leader)
        else { return }
        ping(member, now: now)
    }

    func ping(_ member: Member, announcing transfer: Ping.Handover = .none, now: Instant) {
        guard let instance = member.instance, instance != identity.instance else { return }
        let own: Member.Number = raft.committedNumber ?? 0
        let hasReaders = links.readers.areLocal(now: now)
        let request: PeerRequest = PeerRequest(
            header: raft.header(for: instance),
            body: .ping(Ping(transfer: transfer, member: own, hasReaders: hasReaders)))
        effects.append(.send(request, to: address(of: member), .control, .ping(instance, from: own, sentAt: now)))
    }

    /// - Parameter response: `nil` if there was none, for the reason `failure`.
    func pingEnded(
        of instance: InstanceID, _ response: PeerResponse?, failure: String? = nil, sentAt: Instant, now: Instant
    ) {
        guard let member = raft.configuration.member(of: instance) else { return }
        if let response { membership.noteResponse(response, at: member, of: raft.clusterID, now: now) }
        let condition: MemberCondition? = if case .ping(let condition) = response?.body { condition } else { nil }
        let failure = condition == nil ? failure ?? "the node at its address rejects pings" : nil
        if links.pingEnded(of: instance, condition, failure: failure, sentAt: sentAt, now: now) {
            ping(member, now: now)
        }
    }

    func condition(for requester: InstanceID? = nil, now: Instant) -> MemberCondition {
        var condition: MemberCondition = MemberCondition()
        condition.canLead = storageState == .healthy && archiver.hasSpace && !isCorrupt && !isStopping
        condition.isCongested = raft.isLeader && links.isCongested
        condition.isLeaderless =
            raft.leader == nil && now.milliseconds(since: leaderSeen) >= PeerStatus.leaderlessMilliseconds
        condition.priority = settings.placement.priority
        condition.quorumRoundTripMicroseconds = links.quorumRoundTripMicroseconds(in: raft.configuration, now: now)
        condition.links = links.report(raft, to: requester, now: now)
        return condition
    }

    func noteSlowTransfer(with instance: InstanceID, on channel: Channel?, isCongested: Bool, now: Instant) {
        guard let member = raft.configuration.member(of: instance) else { return }
        links.noteSlowTransfer(with: instance, isCongested: isCongested, now: now)
        raft.step(.congested(instance), now: now)
        if channel == .fetch { chunks.noteFetchProgress(of: member.number, now: now) }
        if channel == .bulk { sender.noteProgress(of: member.number, now: now) }
    }
}
