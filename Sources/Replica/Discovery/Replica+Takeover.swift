import Raft
import StateMachine

// The recipient's side of an invitation (decision 0040), and of a request to suspend (decision 0052).

extension Replica {
    func handle(_ invitation: Invitation, header: PeerHeader, token: UInt64) {
        let isCurrent = invitation.isMember || invitation.recipientTerm == raft.currentTerm
        guard header.recipient == identity.instance, header.clusterID != .none, isCurrent, !isStopping else {
            return reply(.refused(.otherInstance), to: header, token: token)
        }
        if takeover.inviter == header.clusterID { return reply(.invite(.accepted), to: header, token: token) }
        guard let reason = objection(toJoining: header.clusterID) else {
            accept(invitation, from: header)
            return reply(.invite(.accepted), to: header, token: token)
        }
        // A restored or recovered cluster, or one that has had other members, exists by an operator's decision.
        let isSelfFounded = isOnlyMember && raft.configurationIndex == 1 && raft.clusterID != header.clusterID
        if invitation.isMember, isSelfFounded, takeover.state == .none { suspend(claimedBy: header) }
        reply(.invite(.rejected(reason: reason)), to: header, token: token)
    }

    /// The reason why this node does not join the cluster, as the rest of a sentence; `nil` if it does.
    func objection(toJoining cluster: ClusterID) -> String? {
        let reset = "stop it, move its data directory away, start it again, and retry"
        if takeover.isDiscarding || !raft.isFormed && takeover.inviter != .none {
            return "is waiting to join another cluster, \(takeover.inviter). To cancel that, \(reset)"
        }
        guard settings.acceptsInvitations else { return "serves MCP on stdin and stdout. Start it with --join instead" }
        if case .refused(.stranger(_, let met))? = formation?.formation.state, raft.log.lastIndex == 0 {
            return met.id == cluster ? nil : "has --peers that lead to another cluster, \(met.id). Correct its --peers"
        }
        guard raft.isFormed || formsAlone else {
            return "is still forming a cluster with its --peers. Start it without --peers, and retry"
        }
        guard takeover.state == .none, !takeover.hasData, isOnlyMember || formsAlone else {
            return """
                belongs to another cluster, \(raft.clusterID), with data or members, and only an empty node can join. \
                To grow that cluster, send the request to it instead. To discard this node's data, \(reset)
                """
        }
        guard takeover.openInvitations == 0, administration.requests.isEmpty else {
            return "is adding a member to its own cluster. Retry, and restart it if this persists"
        }
        return nil
    }

    /// Applies `--join` at the start of a node that is a cluster of one.
    func prepareJoinRequest(seed: UInt64) {
        guard settings.join != nil, isOnlyMember else { return }
        guard takeover.hasData else { return takeover.request = ClusterJoin(settings.join, peers: [], seed: seed) }
        report(.warning, "--join has no effect: this node has data of its own cluster, \(raft.clusterID)")
    }

    /// Sends `POST /raft/join` if `--join` names this address. The node keeps its cluster until it is invited, since two
    /// nodes that name each other must not both give theirs up.
    func requestInvitation(to cluster: ClusterID, at target: String, now: Instant) {
        guard let request = takeover.request, request.target == target, !request.isAsking, now >= request.nextTry,
            cluster != raft.clusterID, !isStopping, objection(toJoining: cluster) == nil
        else { return }
        takeover.request?.ask()
        effects.append(
            .requestJoin(to: target, nodeID: identity.nodeID, address: address, asLearner: request.asLearner))
    }

    func invitationRequestEnded(_ answer: JoinAnswer, now: Instant) {
        let reason: String =
            switch answer {
            case .accepted: "no invitation has arrived"
            case .refused(let message, _), .unreachable(let message): message
            }
        guard takeover.request?.answered(reason, isSlow: false, now: now) == true, !takeover.isDiscarding else {
            return
        }
        report(.warning, "cannot join the cluster that --join names: \(reason)")
    }

    /// True for a node without `--peers` and `--join` that has not formed its cluster yet.
    var formsAlone: Bool { !raft.isFormed && clusterJoin == nil && formation?.formation.peers.isEmpty == true }

    private var isOnlyMember: Bool { raft.configuration.members.map(\.instance) == [identity.instance] }

    private func accept(_ invitation: Invitation, from header: PeerHeader) {
        takeover.state = .accepted(header.clusterID)
        report(.info, "invited by \(header.sender) to cluster \(header.clusterID): restarting to join it")
        var format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: header.clusterID)
        format.invitation = FormatFile.AcceptedInvitation(address: invitation.address, discardsLog: true)
        emitSideJob(SideWork(operations: format.operations(), logContents: nil, restarts: true))
    }

    func handle(_ request: SuspensionRequest, header: PeerHeader, token: UInt64) {
        let isOwnCluster: Bool = header.clusterID == raft.clusterID
        if header.recipient == identity.instance, raft.isFormed, suspension == nil, !isStopping {
            switch request {
            case .companion:
                guard isOwnCluster, raft.configuration.isMember(header.sender.instance) else { break }
                suspend(because: "\(header.sender) has found that this is a second cluster")
            case .claim(let members, let isCertain):
                let isSecond: Bool = raft.configuration.isSecondCluster(
                    at: identity.instance, claimedBy: header.sender.nodeID, members: members, isCertain: isCertain)
                // An empty node accepts an invitation instead.
                if isSecond, !isOwnCluster, objection(toJoining: header.clusterID) != nil { suspend(claimedBy: header) }
            }
        }
        let response: InvitationResponse = suspension == nil ? .rejected(reason: "is in no second cluster") : .accepted
        reply(.invite(response), to: header, token: token)
    }

    func suspendCompanions() {
        for member in raft.configuration.members where member.instance != identity.instance {
            if let instance = member.instance { send(.companion, to: instance, at: address(of: member)) }
        }
    }

    /// Not on the control channel: an older release closes the connection.
    func send(_ request: SuspensionRequest, to instance: InstanceID, at address: String) {
        let message: PeerRequest = PeerRequest(header: raft.header(for: instance), body: .suspend(request))
        effects.append(.send(message, to: address, .administration, .reminder))
    }

    private func suspend(claimedBy header: PeerHeader) {
        suspend(because: "\(header.sender) knows this node as a member of cluster \(header.clusterID)")
    }

    /// The restart closes all client connections.
    private func suspend(because reason: String) {
        takeover.state = .suspended
        report(.error, "\(reason): restarting")
        emitSideJob(SideWork(operations: SuspensionFile.operations, logContents: nil, restarts: true))
    }

    /// The reason why this node serves no request, not even a stale read; `nil` if it serves them.
    var suspension: String? {
        switch takeover.state {
        case .none, .invited: nil
        case .accepted(let cluster): "node \(identity.nodeID) is restarting to join cluster \(cluster); retry later"
        case .suspended: "\(Trouble.suspended(identity.nodeID))"
        }
    }

    /// True for a joining node that has applied nothing yet. Its stale reads would report every key as missing.
    var awaitsFirstEntry: Bool {
        guard stateMachine.lastApplied == 0 else { return false }
        if case .refused? = formation?.formation.state { return true }
        return takeover.inviter != .none || clusterJoin != nil || settings.healing.joinsPeers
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
