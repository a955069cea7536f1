import Diagnostics
import Raft

// A cluster of one serves only while its listed peers give no reason against it (decision 0061).
extension Discovery {
    func startSurvey(_ formation: Formation, _ view: View, now: Instant) {
        guard view.hasEntries, isOnlyMember(view), view.hasNeverGrown, !listedAddresses.isEmpty else { return }
        survey = PeerSurvey(formation, electionMilliseconds: settings.electionMilliseconds, now: now)
        handle(.startedAlone)
    }

    /// False while the node is out of service for another reason.
    var isSurveying: Bool { survey != nil && (standing == .apart || !standing.isWithdrawn) }

    var surveyDeadline: Instant {
        guard isSurveying else { return .never }
        return min(listedNodes.nextRound, standing == .checking ? survey?.checkDeadline ?? .never : .never)
    }

    func askForAffiliations() {
        for address in listedAddresses where survey?.pending.insert(address).inserted == true {
            outputs.append(.query(.joinCheck(.affiliation), to: address, .affiliation(address: address)))
        }
    }

    /// A founder that lists this node is reachable, so its affiliation need not wait for the next round.
    func noteFormationHello() {
        if standing == .checking { listedNodes.advanceRound() }
    }

    func answerAffiliation(to sender: Identity, _ view: View) -> Affiliation {
        // The sender lists this node, so this node may have a conflict too.
        if survey?.noteAsker(sender.instance) == true { listedNodes.advanceRound() }
        let (kind, peers) = affiliation(view)
        return Affiliation(kind, address: address, isAddressExplicit: isAddressExplicit, peers: peers)
    }

    private func affiliation(_ view: View) -> (Affiliation.Kind, [PeerSpecification]) {
        if let survey, isSurveying, view.hasNeverGrown {
            guard !takeover.hasData else { return (.alone, []) }
            return (.founder, mayStartAfresh(view) ? survey.formation.otherMembers : [])
        }
        if let survey, isStartingAfresh { return (.founder, survey.formation.otherMembers) }
        guard !standing.isWithdrawn else { return (.waiting, []) }
        guard view.isFormed else {
            guard let formation, !isJoining, !settings.healing.joinsPeers else { return (.waiting, []) }
            return (.founder, formation.formation.otherMembers)
        }
        if view.hasNeverGrown { return (takeover.hasData ? .alone : .founder, []) }
        let others = otherMembers(view).map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
        return (view.hasLeader ? .working : .leaderless, others)
    }

    func affiliationEnded(_ result: QueryResult, at address: String, _ view: View, now: Instant) {
        survey?.pending.remove(address)
        guard isSurveying, view.hasNeverGrown else { return }
        survey?.expire(at: address, now: now)
        survey?.olderReleases.remove(address)
        switch result {
        case .failure(_, isUnreadable: false):
            // The peer may be restarting to form a cluster with this node, which a write here would prevent.
            if mayStartAfresh(view) { survey?.awaitsDeadline = true }
        case .failure(_, isUnreadable: true):
            survey?.olderReleases.insert(address)
            survey?.awaitsDeadline = true
            checkOlderRelease(at: address, view, now: now)
        case .response(let response):
            guard case .affiliation(let peer) = response.body else { break }
            take(peer, response.header, at: address, view, now: now)
        }
        settleSurvey(view, now: now)
    }

    private func take(_ peer: Affiliation, _ header: PeerHeader, at address: String, _ view: View, now: Instant) {
        survey?.note(peer.kind == .waiting ? .none : header.clusterID, at: address)
        if header.sender.instance == identity.instance {
            listedNodes.ownAddresses.insert(address)
        } else if header.clusterID != .none, header.clusterID != view.clusterID, peer.kind != .waiting {
            survey?.awaitsDeadline = true
            if let kind = separation(from: peer, header.sender, at: address, view) {
                let conflict = PeerSurvey.Conflict(
                    kind: kind, nodeID: header.sender.nodeID, address: address, cluster: header.clusterID,
                    hasData: peer.kind != .founder)
                survey?.confirm(conflict, now: now)
            }
        }
        if peer.kind == .founder {
            if !peer.peers.isEmpty { survey?.noteFounder(peer, header.sender, at: address) }
        } else if peer.peers.contains(where: { $0.nodeID == nil }), mayStartAfresh(view) {
            // That cluster awaits a founder whose ID it does not know, so its leader sends no invitation.
            startAfresh(view)
        }
    }

    /// The reason why this node must not serve beside that peer's cluster; `nil` if it may.
    private func separation(from peer: Affiliation, _ sender: Identity, at listed: String, _ view: View)
        -> Trouble.Separation?
    {
        guard takeover.hasData else { return .empty }
        // `--join` has no effect on a node with data.
        let isInPeers = survey?.formation.peers.contains { $0.address == listed } == true
        switch peer.kind {
        case .waiting, .founder, .leaderless: return nil
        case .alone: return isInPeers && survey?.askers.contains(sender.instance) == true ? .divided : nil
        case .working:
            let place = peer.peers.first { $0.nodeID == identity.nodeID }?.address
            if let place, place == address || listedNodes.ownAddresses.contains(place) { return .member }
            // A restored directory at another address is a deliberate copy.
            return isInPeers && view.clusterID.isMarkedAsFounded ? .divided : nil
        }
    }

    /// The greeting shows whether such a node has a cluster.
    func checkOlderRelease(at address: String, _ view: View, now: Instant) {
        guard !takeover.hasData, survey?.olderReleases.contains(address) == true else { return }
        confirm(.empty, at: address, view, now: now)
    }

    /// An invitation shows that a cluster has a member here, and a heartbeat that it works. Both come from any release,
    /// and by any name of this address.
    func noteForeignHeartbeat(of cluster: ClusterID, _ view: View, now: Instant) {
        guard isSurveying, takeover.hasData, survey?.claimant == cluster else { return }
        survey?.claimant = .none
        for address in listedAddresses where listedNodes.found[address]?.cluster == cluster {
            confirm(.member, at: address, view, now: now)
        }
    }

    private func confirm(_ kind: Trouble.Separation, at address: String, _ view: View, now: Instant) {
        guard let found = listedNodes.found[address], found.cluster != view.clusterID else { return }
        let conflict = PeerSurvey.Conflict(kind: kind, nodeID: found.name, address: address, cluster: found.cluster)
        survey?.confirm(conflict, now: now)
        settleSurvey(view, now: now)
    }

    /// Derives the standing from the findings.
    func settleSurvey(_ view: View, now: Instant) {
        guard let survey, isSurveying else { return }
        guard view.hasNeverGrown else {
            self.survey = nil
            return handle(.joined)
        }
        if survey.hasFounders(now: now), mayStartAfresh(view) {
            startAfresh(view)
        } else if !survey.conflicts.isEmpty {
            guard standing != .apart else { return }
            handle(.foundConflict)
            if let trouble { report(takeover.hasData ? .error : .warning, "\(trouble)") }
        } else if standing == .apart || standing == .checking, survey.isCheckComplete(now: now) {
            if standing == .apart { report(.info, "no listed peer has a conflicting cluster any more: serving") }
            handle(.released)
            noteLog(view)
        }
    }

    var isStartingAfresh: Bool { isDiscarding && takeover.inviter == .none }

    private func mayStartAfresh(_ view: View) -> Bool {
        settings.join == nil && survey?.formation.membershipRecord == nil && view.isFormed && !view.isStopping
            && objection(toJoining: .none, view) == nil
    }

    private func startAfresh(_ view: View) {
        precondition(!takeover.hasData, "a node with data starts afresh")
        handle(.acceptedInvitation)
        report(.info, "this node has no data: restarting to form a cluster with its --peers")
        var format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: view.clusterID)
        format.invitation = .freshStart
        outputs.append(.restart(after: format.operations()))
    }
}
