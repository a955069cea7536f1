import Bytes
import DataFiles
import Diagnostics
import Formation
import PeerProtocol
import Raft

// A cluster of one serves only while its listed peers give no reason against it
// (docs/internals/membership.md#clusters-of-one).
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
            if takeover.hasData, findings[address] != nil { askForData(at: address) }
        }
    }

    private func askForData(at address: String) {
        outputs.append(.query(.joinCheck(.data), to: address, .data(address: address)))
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
        switch result {
        case .failure, .starting:
            survey?.empty.remove(address)
            findings.noteFailure(at: address)
            // A node that serves its data continues to.
            if case .starting = result, !takeover.hasData || standing != .member { findings.noteStarting(at: address) }
            // The peer may be restarting to form a cluster with this node, which a write here would prevent.
            if mayStartAfresh(view) { survey?.awaitsDeadline = true }
        case .response(let response):
            guard case .affiliation(let peer) = response.body else { break }
            take(peer, response.header, at: address, view)
        }
        settleSurvey(view, now: now)
    }

    private func take(_ peer: Affiliation, _ header: PeerHeader, at address: String, _ view: View) {
        let isSelf = header.sender.instance == identity.instance
        let isForeign = !isSelf && header.clusterID != .none && header.clusterID != view.clusterID
        if isSelf { listedNodes.ownAddresses.insert(address) }
        if isForeign, peer.kind != .waiting { survey?.awaitsDeadline = true }
        noteResponse(from: header, at: address, isEmpty: peer.isEmpty)
        if peer.kind == .working, findings[address]?.kind == .member,
            !peer.peers.contains(where: { $0.nodeID == identity.nodeID })
        {
            findings.endConflict(at: address)
        }
        if peer.kind == .founder, !peer.peers.isEmpty { survey?.noteFounder(peer, header.sender, at: address) }
        let isCofounder = peer.kind == .founder && survey?.formation.agrees(at: address) == true
        if isForeign || isCofounder, let kind = conflict(with: peer, header.sender, at: address, view) {
            if takeover.hasData, findings[address] == nil { askForData(at: address) }
            findings.confirm(
                PeerConflict(kind, nodeID: header.sender.nodeID, address: address, cluster: header.clusterID))
        }
    }

    private func noteResponse(from header: PeerHeader, at address: String, isEmpty: Bool) {
        findings.noteResponse(from: header.clusterID, at: address)
        if isEmpty { survey?.empty.insert(address) } else { survey?.empty.remove(address) }
    }

    /// The reason why this node must not serve beside that peer; `nil` if this response shows none.
    private func conflict(with peer: Affiliation, _ sender: Identity, at listed: String, _ view: View)
        -> PeerConflict.Kind?
    {
        // `--join` has no effect on a node with data.
        let isInPeers = survey?.formation.peers.contains { $0.address == listed } == true
        switch peer.kind {
        case .waiting: return nil
        case .founder: return takeover.hasData ? nil : .founder
        case _ where !takeover.hasData: return .empty
        // The survivors of a cluster that has lost its majority must not stop its recovery.
        case .leaderless: return nil
        case .alone: return isInPeers && survey?.askers.contains(sender.instance) == true ? .divided : nil
        case .working:
            let place = peer.peers.first { $0.nodeID == identity.nodeID }?.address
            if let place, place == address || listedNodes.ownAddresses.contains(place) { return .member }
            // A restored directory at another address is a deliberate copy.
            return isInPeers && view.clusterID.isMarkedAsFounded ? .divided : nil
        }
    }

    /// An invitation shows that a cluster has a member here, and a heartbeat that it works. Both come by any name of
    /// this address.
    func noteForeignHeartbeat(of cluster: ClusterID, _ view: View, now: Instant) {
        guard isSurveying, takeover.hasData, survey?.claimant == cluster else { return }
        survey?.claimant = .none
        for address in listedAddresses where listedNodes.found[address]?.cluster == cluster {
            confirm(.member, at: address, view)
        }
        settleSurvey(view, now: now)
    }

    private func confirm(_ kind: PeerConflict.Kind, at address: String, _ view: View) {
        guard let found = listedNodes.found[address], found.cluster != view.clusterID else { return }
        findings.confirm(PeerConflict(kind, nodeID: found.name, address: address, cluster: found.cluster))
    }

    /// Derives the standing from the findings.
    func settleSurvey(_ view: View, now: Instant) {
        guard let survey, isSurveying else { return }
        guard view.hasNeverGrown else {
            self.survey = nil
            return handle(.joined)
        }
        if survey.hasFounders, !findings.mayInvolveData, mayStartAfresh(view) {
            findings.removeAll()
            startAfresh(view)
        } else if !findings.isEmpty {
            // Peers that start at the same time usually respond while the first requests still wait.
            let isEarly = standing == .checking && findings.conflicts.isEmpty && now < survey.checkDeadline
            if !isEarly { handle(.foundConflict) }
            if standing == .apart { reportWait(trouble) }
        } else if standing == .apart || standing == .checking {
            // A conflict may end before the other peers have responded.
            guard survey.isCheckComplete(now: now) else { return handle(.startedAlone) }
            if reported.wait != nil { report(.info, "no listed peer has a conflicting cluster any more: serving") }
            reported.wait = nil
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
        invariant(!takeover.hasData, "a node with data starts afresh")
        handle(.acceptedInvitation)
        report(.info, "this node has no data: restarting to form a cluster with its --peers")
        var format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: view.clusterID)
        format.invitation = .freshStart
        outputs.append(.restart(after: format.operations()))
    }
}
