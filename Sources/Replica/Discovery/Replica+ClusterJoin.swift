import Bytes
import Raft

/// The joining of an existing cluster by an empty node (`--join`): it asks again and again until it is a member. Before that it starts no
/// election, since it knows no configuration in which it is a voter.
///
/// It first says hello. A node of a cluster is then asked to let it in. Nodes that are only forming a cluster are helped if they list
/// this node. A node whose id the cluster knows with another disk waits until that disk was replaced, whatever flags it was started with.
struct ClusterJoin {
    /// The pauses between two attempts grow from the first to the longest, in milliseconds.
    private static let firstWait: UInt64 = 100
    private static let longestWait: UInt64 = 5000
    /// The attempts, about a second, for which an invited node expects to be added without an operator.
    static let quietAttempts: UInt64 = 4

    let asLearner: Bool
    /// True if the operator gave `--join`. Otherwise the node takes the place that is kept for its id, and no other.
    let isNewcomer: Bool
    /// The address in `--join` and the listed peers: each is asked when the one before it was silent or unavailable.
    private var targets: [String]
    private var random: SeededRandom
    private(set) var failures: UInt64 = 0
    private(set) var isAsking = false
    private(set) var nextTry = Instant.zero
    /// The result of the last attempt, for people.
    private(set) var state: String
    /// The address under which nodes that form a cluster list this node.
    var listedAddress: String?
    /// True once a node has told of a cluster: then this node forms none, whatever others say later.
    var hasMetCluster = false
    /// The cluster in which this node's id belongs to another disk.
    var knownAs: Formation.Cluster?

    /// - Parameters:
    ///   - settings: `--join`, if it was given
    ///   - peers: the other addresses to ask
    init(_ settings: JoinSettings?, peers: [String], seed: UInt64) {
        // A node that takes its old place again is the learner or voter that the place says.
        asLearner = settings?.asLearner ?? true
        isNewcomer = settings != nil
        let target = settings.map { [$0.target] } ?? []
        targets = target + peers.filter { !target.contains($0) }
        random = SeededRandom(seed: seed)
        state = targets.first.map { "asking \($0) to join its cluster" } ?? "give it --peers or --join"
    }

    /// The address to ask now.
    var target: String? { targets.first }

    mutating func ask() { isAsking = true }

    /// Asks this address first from now on.
    mutating func prefer(_ address: String) { targets = [address] + targets.filter { $0 != address } }

    mutating func askAnother() { if !targets.isEmpty { targets.append(targets.removeFirst()) } }

    /// Removes the present target, which is this node itself, as in a list that serves all nodes.
    /// - Returns: false if there is no other address
    mutating func passOverItself() -> Bool {
        guard targets.count > 1 else { return false }
        targets.removeFirst()
        isAsking = false
        return true
    }

    /// Notes the result of an attempt.
    /// - Parameter isSlow: true if the result can change only after somebody does something: then the longest pause follows
    /// - Returns: true if the result differs from the last one
    mutating func answered(_ news: String, isSlow: Bool, now: Instant) -> Bool {
        isAsking = false
        let wait =
            isSlow ? ClusterJoin.longestWait : min(ClusterJoin.longestWait, ClusterJoin.firstWait << min(failures, 6))
        failures += 1
        // A random part of the pause, at least a half: so nodes that started together do not go on asking together.
        nextTry = now.advanced(byMilliseconds: UInt64.random(in: wait / 2...wait, using: &random))
        defer { state = news }
        return state != news
    }
}

extension Replica {
    /// Asks to become a member when the next attempt is due, until this node is among the committed members.
    func driveClusterJoin(now: Instant) {
        guard let target = clusterJoin?.target, !isStopping else { return }
        // Before there is a cluster, the configuration is only the one that this node would found it with.
        if raft.isFormed, raft.committedConfiguration.configuration.isMember(identity.instance) {
            report(.info, "joined cluster \(raft.clusterID)")
            clusterJoin = nil
            return
        }
        guard clusterJoin?.isAsking == false, now >= clusterJoin?.nextTry ?? .never else { return }
        clusterJoin?.ask()
        send(hello(to: target), .knock)
    }

    /// The hello of a node that lists no peers.
    func hello(to address: String) -> Hello {
        Hello(address: self.address, isAddressExplicit: isAddressExplicit, recipientAddress: address, peers: [])
    }

    var clusterJoinDeadline: Instant {
        guard let clusterJoin, clusterJoin.target != nil, !clusterJoin.isAsking, !isStopping else { return .never }
        return clusterJoin.nextTry
    }

    func knockAnswered(_ answer: HelloResponse, _ header: PeerHeader, now: Instant) {
        guard let clusterJoin, let target = clusterJoin.target else { return }
        guard header.sender.instance != identity.instance else {
            guard self.clusterJoin?.passOverItself() == false else { return }
            return note("\(target) is this node itself: give --join another member", .error, isSlow: true, now: now)
        }
        guard case .formed(let membership) = answer.standing else {
            return formWith(header.sender, answer, now: now)
        }
        formation = nil
        self.clusterJoin?.hasMetCluster = true
        let cluster = Formation.Cluster(
            id: header.clusterID, peer: PeerSpecification(nodeID: header.sender.nodeID, address: target))
        switch membership {
        case .boundToAnother:
            noteFormerCluster(header.clusterID)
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
        case .bound: raft.step(.admitted, now: now)
        case .stranger, .unbound: break
        }
        // The leader looks for this node at its old address. Only an address that the operator gave is news to it.
        guard clusterJoin.isNewcomer || isAddressExplicit else {
            return note(
                "\(target) already lists this node as a member; waiting for the leader's entries", .info, isSlow: false,
                now: now)
        }
        effects.append(
            .requestJoin(to: target, nodeID: identity.nodeID, address: address, asLearner: clusterJoin.asLearner))
    }

    /// The member whose name this node bears has answered or not. If it runs, its disk is not lost: there are two nodes of one name.
    /// - Parameter header: of the answer; `nil` if there was none.
    func namesakeAnswered(_ header: PeerHeader?, at address: String, now: Instant) {
        guard let cluster = clusterJoin?.knownAs else { return }
        let isOther = header.map { $0.sender.nodeID == identity.nodeID && $0.sender.instance != identity.instance }
        let reason: Formation.Reason =
            isOther == true
            ? .nameTaken(nodeID: identity.nodeID, address: address) : .wiped(nodeID: identity.nodeID, cluster)
        note(reason.description, .error, isSlow: true, now: now)
    }

    /// Records that a cluster knows this node with another disk. This disk must never help to form another cluster, also not after a
    /// restart.
    private func noteFormerCluster(_ cluster: ClusterID) {
        guard formerCluster != cluster, raft.log.lastIndex == 0 else { return }
        formerCluster = cluster
        recordedLogContents = .first
        record(
            FormatFile(
                nodeID: identity.nodeID, instance: identity.instance, clusterID: .none, formerClusterID: cluster))
    }

    /// Asks for membership in the cluster of a listed peer, instead of forming one.
    func join(_ cluster: Formation.Cluster) {
        let peers = formation?.formation.peers.map(\.address) ?? []
        clusterJoin = clusterJoin ?? ClusterJoin(settings.join, peers: peers, seed: identity.instance.low)
        formation = nil
        clusterJoin?.hasMetCluster = true
        clusterJoin?.prefer(cluster.peer.address)
    }

    /// The node that was asked belongs to no cluster yet. If it lists this node, this node takes its list, and forms a cluster with the
    /// same members.
    private func formWith(_ sender: Identity, _ answer: HelloResponse, now: Instant) {
        guard let clusterJoin, let target = clusterJoin.target else { return }
        let isDecided = if case .ready = formation?.formation.state { true } else { false }
        let hasOwnList = formation?.formation.needsEverybody ?? false
        guard !isDecided, !hasOwnList, !clusterJoin.hasMetCluster, !clusterJoin.asLearner, !answer.peers.isEmpty else {
            if clusterJoin.hasMetCluster { self.clusterJoin?.askAnother() }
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

    func joinAnswered(_ answer: JoinAnswer, now: Instant) {
        guard let target = clusterJoin?.target else { return }
        switch answer {
        case .accepted:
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
