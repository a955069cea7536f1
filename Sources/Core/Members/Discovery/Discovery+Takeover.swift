import Bytes
import DataFiles
import Diagnostics
import Formation
import PeerProtocol
import Raft

// The recipient's side of an invitation, and of a request to suspend (docs/internals/membership.md).

extension Discovery {
    /// See ``Takeover/hasData``.
    public var hasData: Bool { takeover.hasData }

    public func noteData() { takeover.hasData = true }

    public func noteInvitationSent() { takeover.openInvitations += 1 }

    /// An invitation that this node has sent was certainly not accepted.
    public func noteInvitationDeclined() {
        invariant(takeover.openInvitations > 0, "an invitation has ended twice")
        takeover.openInvitations -= 1
    }

    func answer(_ invitation: Invitation, header: PeerHeader, _ view: View) -> PeerResponse.Body {
        let isCurrent = invitation.isMember || invitation.recipientTerm == view.term
        guard header.recipient == identity.instance, header.clusterID != .none, isCurrent, !view.isStopping else {
            return .refused(.otherInstance)
        }
        if takeover.inviter == header.clusterID { return .invite(.accepted) }
        // The sender will find the new instance.
        if isStartingAfresh { return .refused(.otherInstance) }
        guard let reason = objection(toJoining: header.clusterID, view) else {
            invariant(!takeover.hasData || !view.hasEntries, "a node with data accepts an invitation")
            accept(invitation, from: header)
            return .invite(.accepted)
        }
        if invitation.isMember { survey?.claimant = header.clusterID }
        // A restored or recovered cluster, or one that has had other members, exists by an operator's decision.
        let isSelfFounded = isOnlyMember(view) && view.configurationIndex == 1 && view.clusterID != header.clusterID
        if invitation.isMember, isSelfFounded, takeover.inviter == .none, !isSuspended { suspend(claimedBy: header) }
        return .invite(.rejected(reason: reason))
    }

    /// The reason why this node does not join the cluster, as the rest of a sentence; `nil` if it does.
    func objection(toJoining cluster: ClusterID, _ view: View) -> String? {
        let reset = "stop it, move its data directory away, start it again, and retry"
        if isDiscarding || !view.isFormed && takeover.inviter != .none {
            return "is waiting to join another cluster, \(takeover.inviter). To cancel that, \(reset)"
        }
        guard settings.acceptsInvitations else { return "serves MCP on stdin and stdout. Start it with --join instead" }
        if case .refused(.stranger(_, let met))? = formation?.formation.state, !view.hasEntries {
            let isListed = formation?.formation.hasPeer(in: cluster) == true
            return isListed ? nil : "has --peers that lead to another cluster, \(met.id). Correct its --peers"
        }
        guard view.isFormed || formsAlone else {
            return "is still forming a cluster with its --peers. Start it without --peers, and retry"
        }
        // Writes that still wait for the cluster to be founded are in no log, and end with the restart.
        let hasData = takeover.hasData && !view.configuration.isEmpty
        guard takeover.inviter == .none, !isSuspended, !hasData, isOnlyMember(view) || !view.isFormed else {
            return """
                belongs to another cluster, \(view.clusterID), with data or members, and only an empty node can join. \
                To grow that cluster, send the request to it instead. To discard this node's data, \(reset)
                """
        }
        guard takeover.openInvitations == 0, !view.isAdministering else {
            return "is adding a member to its own cluster. Retry, and restart it if this persists"
        }
        return nil
    }

    /// Applies `--join` at the start of a node that is a cluster of one.
    func prepareJoinRequest(_ view: View, seed: UInt64) {
        guard settings.join != nil, isOnlyMember(view) else { return }
        guard takeover.hasData else { return takeover.request = ClusterJoin(settings.join, peers: [], seed: seed) }
        report(.warning, "--join has no effect: this node has data of its own cluster, \(view.clusterID)")
    }

    /// Sends `POST /raft/join` if `--join` names this address. The node keeps its cluster until it is invited, since two
    /// nodes that name each other must not both give theirs up.
    func requestInvitation(to cluster: ClusterID, at target: String, _ view: View, now: Instant) {
        guard let request = takeover.request, request.target == target, !request.isAsking, now >= request.nextTry,
            cluster != view.clusterID, !view.isStopping, objection(toJoining: cluster, view) == nil
        else { return }
        takeover.request?.ask()
        outputs.append(.requestJoin(to: target, asLearner: request.asLearner))
    }

    func invitationRequestEnded(_ answer: JoinAnswer, now: Instant) {
        let reason: String =
            switch answer {
            case .accepted: "no invitation has arrived"
            case .refused(let message, _), .unreachable(let message): message
            }
        guard takeover.request?.answered(reason, isSlow: false, now: now) == true, !isDiscarding else { return }
        report(.warning, "cannot join the cluster that --join names: \(reason)")
    }

    /// True for a node without `--peers` and `--join` that has not formed its cluster yet.
    var formsAlone: Bool { clusterJoin == nil && formation?.formation.peers.isEmpty == true }

    func isOnlyMember(_ view: View) -> Bool {
        view.configuration.members.map(\.instance) == [identity.instance]
    }

    private func accept(_ invitation: Invitation, from header: PeerHeader) {
        handle(.acceptedInvitation)
        takeover.inviter = header.clusterID
        report(.info, "invited by \(header.sender) to cluster \(header.clusterID): restarting to join it")
        var format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: header.clusterID)
        format.invitation = FormatFile.AcceptedInvitation(address: invitation.address, discardsLog: true)
        outputs.append(.restart(after: format.operations()))
    }

    func answer(_ request: SuspensionRequest, header: PeerHeader, _ view: View) -> PeerResponse.Body {
        let isOwnCluster: Bool = header.clusterID == view.clusterID
        if header.recipient == identity.instance, view.isFormed, !standing.isFinal, !view.isStopping {
            switch request {
            case .companion:
                guard isOwnCluster, view.configuration.isMember(header.sender.instance) else { break }
                suspend(because: "\(header.sender) has found that this is a second cluster")
            case .claim(let members, let isCertain):
                let isSecond: Bool = isCertain && view.configuration.isSecondCluster(at: identity.instance, of: members)
                // An empty node accepts an invitation instead.
                if isSecond, !isOwnCluster, objection(toJoining: header.clusterID, view) != nil {
                    suspend(claimedBy: header)
                }
            }
        }
        let response: InvitationResponse = standing.isFinal ? .accepted : .rejected(reason: "is in no second cluster")
        return .invite(response)
    }

    private func suspend(claimedBy header: PeerHeader) {
        suspend(because: "\(header.sender) knows this node as a member of cluster \(header.clusterID)")
    }

    /// The restart closes all client connections.
    private func suspend(because reason: String) {
        handle(.foundSecondCluster)
        takeover.inviter = .none
        report(.error, "\(reason): restarting")
        outputs.append(.restart(after: SuspensionFile.operations))
    }

    /// The message of a node that waits for an operator to add it to a cluster that does not know it.
    func joinInstructions(for cluster: Formation.Cluster) -> String {
        let own = isAddressExplicit ? address : formation?.formation.listedAddress ?? address
        let (options, scheme) =
            settings.hasClusterTLS ? (#"--cacert CA -H "Authorization: Bearer TOKEN" "#, "https") : ("", "http")
        return """
            \(Formation.Reason.stranger(nodeID: identity.nodeID, cluster)). It waits until you add it: curl \(options)\
            --json '{"node_id": "\(identity.nodeID)", "addr": "\(own)"}' \(scheme)://\(cluster.peer.address)/raft/join
            """
    }
}
