import DataFiles
import Diagnostics
import Formation
public import PeerProtocol
public import Raft

extension Discovery {
    /// Asks to become a member when the next attempt is due, until this node is among the committed members.
    func driveClusterJoin(_ view: View, now: Instant) {
        guard let target = clusterJoin?.target else { return }
        // Before there is a cluster, the configuration is only the one that this node would found it with.
        if view.isFormed, view.isCommittedMember {
            report(.info, "joined cluster \(view.clusterID)")
            clusterJoin = nil
            return
        }
        guard clusterJoin?.isAsking == false, now >= clusterJoin?.nextTry ?? .never else { return }
        clusterJoin?.ask()
        send(hello(to: target), .knock)
    }

    /// The hello of a node that lists no peers.
    public func hello(to address: String) -> Hello {
        Hello(address: self.address, isAddressExplicit: isAddressExplicit, recipientAddress: address, peers: [])
    }

    var clusterJoinDeadline: Instant {
        guard let clusterJoin, clusterJoin.target != nil, !clusterJoin.isAsking else { return .never }
        return clusterJoin.nextTry
    }

    func knockAnswered(_ answer: HelloResponse, _ header: PeerHeader, _ view: View, now: Instant) {
        guard let clusterJoin, let target = clusterJoin.target else { return }
        guard header.sender.instance != identity.instance else {
            guard self.clusterJoin?.passOverItself() == false else { return }
            return note("\(target) is this node itself: give --join another member", .error, isSlow: true, now: now)
        }
        guard case .formed(let membership) = answer.standing else {
            if answer.peers.isEmpty, formation == nil { followJoinChain(from: header, at: target) }
            return formWith(header.sender, answer, now: now)
        }
        withdrawBootstrap()
        formation = nil
        self.clusterJoin?.hasMetCluster = true
        self.clusterJoin?.lastCluster = header.clusterID
        let cluster = Formation.Cluster(
            id: header.clusterID, peer: PeerSpecification(nodeID: header.sender.nodeID, address: target))
        if membership == .bound || membership == .boundToAnother { self.clusterJoin?.isVolunteer = false }
        handle(membership == .boundToAnother && !view.hasEntries ? .foundLostDisk : .lostDiskReplaced)
        switch membership {
        case .boundToAnother:
            if !view.hasEntries { noteFormerCluster(header.clusterID) }
            let namesake =
                header.sender.nodeID == identity.nodeID
                ? target : answer.peers.first { $0.nodeID == identity.nodeID }?.address
            self.clusterJoin?.knownAs = cluster
            guard let namesake else { return namesakeAnswered(nil, at: target, now: now) }
            return send(hello(to: namesake), .namesake(address: namesake))
        case .stranger where !clusterJoin.isNewcomer:
            // The inviting leader is about to add this node.
            if takeover.inviter != .none, clusterJoin.failures < ClusterJoin.quietAttempts {
                return note("invited by \(cluster); waiting to be added", .info, isSlow: false, now: now)
            }
            return note(joinInstructions(for: cluster), .warning, isSlow: true, now: now)
        case .bound: outputs.append(.engine(.admitted))
        case .stranger, .unbound: break
        }
        // The leader looks for this node at its old address. Only an address that the operator gave is news to it.
        guard clusterJoin.isNewcomer || isAddressExplicit else {
            return note(
                "\(target) already lists this node as a member; waiting for the leader's entries", .info, isSlow: false,
                now: now)
        }
        outputs.append(.requestJoin(to: target, asLearner: clusterJoin.asLearner))
    }

    /// The member whose name this node bears has answered or not. If it runs, its disk is not lost: there are two nodes of one name.
    /// - Parameter header: of the answer; `nil` if there was none.
    func namesakeAnswered(_ header: PeerHeader?, at address: String, now: Instant) {
        guard let cluster = clusterJoin?.knownAs else { return }
        let isOther = header.map { $0.sender.nodeID == identity.nodeID && $0.sender.instance != identity.instance }
        let reason: Formation.Reason =
            isOther == true
            ? .nameTaken(nodeID: identity.nodeID, address: address) : .wiped(nodeID: identity.nodeID, cluster)
        let isAutomatic: Bool = isOther != true && settings.healing.replacementMilliseconds != nil
        let outlook: String = isAutomatic ? ", which requires the member's old address" : ""
        note(reason.description + outlook, .error, isSlow: true, now: now)
    }

    /// Records that a cluster knows this node with another disk. This disk must never help to form another cluster, also not after a
    /// restart.
    private func noteFormerCluster(_ cluster: ClusterID) {
        guard formerCluster != cluster else { return }
        formerCluster = cluster
        let format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: cluster)
        outputs.append(.record(format))
    }

    /// Asks for membership in the cluster of a listed peer, instead of forming one.
    func join(_ cluster: Formation.Cluster) {
        let peers = formation?.formation.peers.map(\.address) ?? []
        clusterJoin = clusterJoin ?? ClusterJoin(settings.join, peers: peers, seed: identity.instance.low)
        formation = nil
        clusterJoin?.hasMetCluster = true
        clusterJoin?.prefer(cluster.peer.address)
        handle(.expectsCluster)
    }

    /// The node that was asked belongs to no cluster yet. If it lists this node, this node takes its list, and forms a cluster with the
    /// same members.
    private func formWith(_ sender: Identity, _ answer: HelloResponse, now: Instant) {
        guard let clusterJoin, let target = clusterJoin.target else { return }
        let isDecided = formation?.formation.state.isReady == true
        guard !isDecided, !hasPeers, !clusterJoin.hasMetCluster, !clusterJoin.asLearner, !answer.peers.isEmpty else {
            if clusterJoin.hasMetCluster { self.clusterJoin?.askAnother() }
            if formerCluster != .none || settings.join == nil {
                let news = "it waits for an existing cluster, but the peer that it has asked is empty too"
                return note("\(news). \(Formation.Reason.lostClusterAdvice)", .warning, isSlow: false, now: now)
            }
            if let advice = joinChain.advice { return note(advice, .warning, isSlow: false, now: now) }
            return note("\(target) belongs to no cluster yet; retrying", .info, isSlow: false, now: now)
        }
        let adopted = Formation(
            adopting: answer, of: sender, at: target, by: identity, address: address,
            isAddressExplicit: isAddressExplicit, listed: clusterJoin.listedAddress)
        let names = answer.peers.map(\.description).joined(separator: ", ")
        guard let adopted else {
            formation = nil
            return note(
                "\(target) is forming a cluster with \(names), without \(identity.nodeID), which will join once it exists",
                .warning, isSlow: false, now: now)
        }
        if formation?.formation.peers.map(\.address) != adopted.peers.map(\.address) {
            formation = FormationDriver(adopted)
        }
        note("\(target) is forming a cluster with \(names), including this node", .info, isSlow: false, now: now)
    }

    public func joinAnswered(_ answer: JoinAnswer, now: Instant) {
        guard let target = clusterJoin?.target else { return invitationRequestEnded(answer, now: now) }
        switch answer {
        case .accepted:
            clusterJoin?.isVolunteer = false
            note("\(target) accepted the join request; waiting for the leader's entries", .info, isSlow: true, now: now)
        case .refused(let message, let isFinal):
            note(
                "\(target) rejected the join request: \(message)", isFinal ? .error : .warning, isSlow: isFinal,
                now: now)
            // The refusal may be that node's alone: it may have been removed, or be cut off from the leader.
            if !isFinal { clusterJoin?.askAnother() }
        case .unreachable(let reason):
            note("cannot reach \(target) to join its cluster: \(reason)", .warning, isSlow: false, now: now)
            clusterJoin?.askAnother()
        }
    }

    private func note(_ news: String, _ level: Report.Level, isSlow: Bool, now: Instant) {
        if clusterJoin?.answered(news, isSlow: isSlow, now: now) == true { report(level, news) }
    }
}
