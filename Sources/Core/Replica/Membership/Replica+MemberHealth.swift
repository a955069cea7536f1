import Bytes
import Diagnostics
import Links
import Members
import PeerProtocol
import Raft

// Members that answer, fall silent, die, or lose entries that their disks had synced.

extension Replica {
    /// Reports members that this leader no longer hears, and those that are back.
    func reportSilence(now: Instant) {
        reportMissingLeader(now: now)
        guard raft.isLeader else { return reported.silent = [] }
        // Between two heartbeats nobody falls silent, and there are many turns.
        guard now >= reported.nextSilence else { return }
        reported.nextSilence = now.advanced(byMilliseconds: settings.raft.heartbeatIntervalMilliseconds / 2)
        let silent = raft.configuration.members.filter { member in
            // Replacing a member restarts its timer, but only a response shows that it is back.
            raft.isSilent(member.number, now: now)
                || reported.silent.contains(member.number)
                    && raft.progress.contains { $0.number == member.number && !$0.hasResponded }
        }
        guard silent.map(\.number) != reported.silent else { return }
        // The healer reports those that respond with another disk.
        let new = silent.filter {
            !reported.silent.contains($0.number)
                && membership.sightings[$0.number, now: now]?.kind ?? .stranger == .stranger
        }
        if !new.isEmpty {
            let trouble = Trouble.silent(new.map(\.name), outlook: redundancy(now: now)?.outlook)
            let causes = new.map { "\($0.name) \(cause(ofSilent: $0, now: now))" }
            report(.warning, "\(trouble) \(Printable.parenthesized(causes.joined(separator: ", ")))")
        }
        for number in reported.silent where !silent.contains(where: { $0.number == number }) {
            // One that has left is not back.
            if let member = raft.configuration[number] { report(.info, "\(member.name) is reachable again") }
        }
        reported.silent = silent.map(\.number)
    }

    /// The reason why this leader does not hear a member. Other messages from its address do not count.
    private func cause(ofSilent member: Member, now: Instant) -> String {
        reachability.isReachable(address(of: member), now: now, settings: settings.raft)
            ? "has acknowledged no heartbeat for \(raft.silenceMilliseconds) ms"
            : reachability.describe(address(of: member), now: now, settings: settings.raft)
    }

    /// Reports that nobody leads, once it lasts longer than an election.
    private func reportMissingLeader(now: Instant) {
        let isMissing =
            raft.leader == nil && raft.isFormed && !isStopping && !discovery.standing.isWithdrawn
        guard isMissing != reported.isLeaderMissing else { return }
        guard !isMissing || now.milliseconds(since: leaderSeen) >= 4 * settings.raft.electionTimeoutMaxMilliseconds
        else { return }
        reported.isLeaderMissing = isMissing
        guard isMissing else { return }
        let silent = silentVoters(now: now)
        let trouble = Trouble.noLeader(heardBy: identity.nodeID, silent: silent.map(\.name))
        report(
            .error,
            silent.isEmpty ? "\(trouble)" : "\(trouble) \(Printable.parenthesized(states(of: silent, now: now)))")
    }

    /// The members, each with its reachability: `n2 unreachable (…), n3 silent for 4000 ms`.
    private func states(of members: [Member], now: Instant) -> String {
        members.map { "\($0.name) \(reachability.describe(address(of: $0), now: now, settings: settings.raft))" }
            .joined(separator: ", ")
    }

    /// The voters that this node does not reach.
    private func silentVoters(now: Instant) -> [Member] {
        raft.configuration.voters.filter {
            $0.instance != identity.instance
                && !reachability.isReachable(address(of: $0), now: now, settings: settings.raft)
        }
    }

    /// The state of the other members, as far as this node knows it.
    func peerStatuses(_ configuration: Configuration, now: Instant) -> [PeerStatus] {
        let view: Healer.View? = healingView(now: now)
        return configuration.members.filter { $0.nodeID != identity.nodeID }.map { member in
            let progress = raft.isLeader ? raft.progress.first { $0.number == member.number } : nil
            let link: Link? = links[member.instance]
            var status: PeerStatus = PeerStatus(
                name: member.name, address: address(of: member),
                silentMilliseconds: reachability.silence(address(of: member), now: now),
                isSilent: progress.map { raft.isSilent($0.number, now: now) },
                lag: progress.map { raft.log.lastIndex - min($0.matchIndex, raft.log.lastIndex) },
                lagBytes: progress.flatMap { raft.lagging.contains($0.number) ? lagBytes($0) : nil })
            status.presence = reachability.presence(status.address, link, now: now, settings: settings.raft)
            status.backlogBytes = progress.flatMap(backlogBytes)
            status.roundTripMicroseconds = link?.condition(now: now) == nil ? nil : link?.roundTripMicroseconds
            status.isSaturated = link?.isSaturated(now: now) ?? false
            status.isLeaderless = link?.condition(now: now)?.isLeaderless ?? false
            status.linkFailure = link?.isDelayed(now: now) == false ? link?.health.lastingFailure(now: now) : nil
            status.reachesThisNode = link?.condition(now: now)?.links.reachesRequester ?? true
            status.isSteady = link?.health.isSteady(now: now) ?? false
            let oneWay: Trouble? = raft.isLeader && link?.health.isOneWay(now: now) == true ? .oneWay(member.name) : nil
            status.diagnosis =
                view.flatMap { membership.diagnosis(of: member, $0, now: now) }
                ?? oneWay ?? membership.sightings.applicant(for: member, now: now)
            return status
        }
    }

    /// Reports disks that have lost entries which they had acknowledged.
    func reportLostEntries(_ found: [(member: Member.Number?, LostEntries)]) {
        for (number, lost) in found {
            let name = number.map { member($0)?.name ?? "member \($0)" } ?? identity.nodeID
            report(
                .error,
                """
                the disk of \(name) has lost acknowledged entries: its log ends at \(lost.lastLog), but had reached \
                \(lost.match). They will be sent again. Replace that disk, or disable its write cache: a second such \
                loss may lose acknowledged writes
                """)
        }
    }

    /// The members that must come back before there can be a leader again; `nil` if enough voters answer.
    func missingMajority(now: Instant) -> String? {
        let configuration = raft.configuration
        let silent = silentVoters(now: now)
        let missing = configuration.quorum - (configuration.voters.count - silent.count)
        if missing > 0 {
            return "no majority of the \(configuration.voters.count) voters is reachable: \(missing) of "
                + "\(silent.map(\.name).joined(separator: ", ")) must come back"
        }
        return raft.missingCommitted.map {
            "the entries up to \($0) are committed, and this node lacks some: a member that holds them must come back"
        }
    }

    /// The reason why nothing can be confirmed at present, for a person: the term, and the peers that answer.
    func unavailability(now: Instant) -> String {
        if let advice = discovery.advice(discoveryView) { return advice }
        if raft.isLeader, let corruptionReason { return corruptionReason }
        if !acceptsWrites, raft.leader != nil, let reason = upgradeObstacle(to: .oldestWritable) { return reason }
        var others = raft.configuration.members.filter { $0.instance != identity.instance }
        // Followers do not contact each other while they have a leader, so their silence means nothing.
        if let leader = others.first(where: { $0.instance == raft.leader?.instance }) { others = [leader] }
        let leader = raft.leader.map { "leader \($0) has not confirmed its leadership" } ?? "no leader"
        let peers = others.isEmpty ? "no other members" : states(of: others, now: now)
        let needed = raft.leader == nil ? missingMajority(now: now) : nil
        let reasons = ["\(leader) in term \(raft.currentTerm)", peers, needed, misplacement]
        return reasons.compactMap(\.self).joined(separator: "; ")
    }

    // MARK: The leader's process

    /// A connection from this instance's process has closed. When the leader's process dies, a refused connection to its port proves it, and
    /// nobody has to wait for an election timeout. Anything else proves nothing.
    func connectionClosed(_ instance: InstanceID) {
        if let member = raft.configuration.member(of: instance) {
            leadershipTransfer.placement.noteInterruption(of: member.number)
        }
        guard raft.leader?.instance == instance, !raft.isLeader, !isStopping,
            let address = address(of: instance)
        else { return }
        let context = ProbeContext(leader: instance, term: raft.currentTerm)
        // A process that dies closes several connections.
        guard leaderProbe != context else { return }
        leaderProbe = context
        effects.append(.probe(address: address, context))
    }

    func probed(_ context: ProbeContext, _ result: ProbeResult, now: Instant) {
        if leaderProbe == context { leaderProbe = nil }
        guard result == .refused else { return }
        if raft.leader?.instance == context.leader, raft.currentTerm == context.term {
            report(.info, "the leader \(raft.leader?.nodeID ?? "") is down: its port refuses connections")
        }
        raft.step(.leaderRefused(leader: context.leader, term: context.term), now: now)
    }
}
