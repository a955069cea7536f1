public import Raft
import StateMachine

// Feeds the link monitor with pings and slow transfers, and the engine with its results.
extension Replica {
    public var timeouts: PeerTimeouts {
        PeerTimeouts(settings.raft, requestMilliseconds: settings.requestTimeoutMilliseconds)
    }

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
        guard now >= links.nextUpdate else { return }
        links.update(raft, now: now)
        if links.roundTrips != raft.roundTrips { raft.step(.roundTrips(links.roundTrips), now: now) }
        guard !admission.isRemoved, !isStopping, links.takePingRound(now: now) else { return }
        guard takeover.state != .suspended else { return suspendCompanions() }
        for member in raft.configuration.members { ping(member, now: now) }
        driveHealing(now: now, wallClock: wallClock)
        drivePlacement(now: now)
    }

    func ping(_ member: Member, announcing transfer: Ping.Handover = .none, now: Instant) {
        guard let instance = member.instance, instance != identity.instance else { return }
        // Without a leader it also asks those that may run an older release, since it may have been removed.
        let isKnown: Bool = runs(.withPings, instance)
        guard isKnown || raft.leader == nil && stateMachine.attributes(of: instance) != nil else { return }
        let own: Member.Number = raft.committedNumber ?? 0
        let request: PeerRequest = PeerRequest(
            header: raft.header(for: instance), body: .ping(Ping(transfer: transfer, member: own)))
        effects.append(
            .send(
                request, to: address(of: member), isKnown ? .control : .administration,
                .ping(instance, from: own, sentAt: now)))
    }

    /// - Parameter response: `nil` if there was none.
    func pingEnded(of instance: InstanceID, _ response: PeerResponse?, sentAt: Instant, now: Instant) {
        guard let member = raft.configuration.member(of: instance) else { return }
        if let response { noteResponder(response, at: member, now: now) }
        let condition: MemberCondition? = if case .ping(let condition) = response?.body { condition } else { nil }
        if links.pingEnded(of: instance, condition, sentAt: sentAt, now: now) { ping(member, now: now) }
    }

    func condition(now: Instant) -> MemberCondition {
        var condition: MemberCondition = MemberCondition()
        condition.canLead = storageState == .healthy && archiver.hasSpace && !isCorrupt && !isStopping
        condition.isCongested = raft.isLeader && links.isCongested
        condition.isLeaderless =
            raft.leader == nil && now.milliseconds(since: leaderSeen) >= PeerStatus.leaderlessMilliseconds
        condition.priority = settings.placement.priority
        condition.quorumRoundTripMicroseconds = links.quorumRoundTripMicroseconds(in: raft.configuration, now: now)
        return condition
    }

    func noteSlowTransfer(with instance: InstanceID, on channel: Channel?, isCongested: Bool, now: Instant) {
        guard let member = raft.configuration.member(of: instance) else { return }
        links.noteSlowTransfer(with: instance, isCongested: isCongested, now: now)
        raft.step(.congested(instance), now: now)
        if channel == .fetch { chunks.noteFetchProgress(of: member.number, now: now) }
        if channel == .bulk { snapshotTransfers.noteProgress(of: member.number, now: now) }
    }
}
