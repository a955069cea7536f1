import Raft

extension Replica {
    /// Asks the listed nodes for their clusters. Once a turn.
    func driveListedNodes(now: Instant) {
        guard raft.isFormed else { return }
        for address in listedNodes.due(now: now) { send(hello(to: address), .greeting(address: address)) }
    }

    func greetingAnswered(_ header: PeerHeader?, at address: String, now: Instant) {
        let header = header.flatMap { $0.clusterID == .none || $0.sender.instance == identity.instance ? nil : $0 }
        let answer = header.map { ListedNodes.Found(name: $0.sender.nodeID, cluster: $0.clusterID) }
        listedNodes.take(answer, from: address, isForeign: answer.map { $0.cluster != raft.clusterID } ?? false)
        if let answer { requestInvitation(to: answer.cluster, at: address, now: now) }
        let trouble = otherClusters
        guard trouble != reported.otherClusters else { return }
        reported.otherClusters = trouble
        if let trouble, takeover.request?.isAsking != true { report(.error, "\(trouble)") }
    }

    /// The trouble that listed nodes belong to other clusters; `nil` if none does. That of a member's address shows elsewhere.
    var otherClusters: Trouble? {
        let others = listedNodes.addresses.filter { address in
            listedNodes.found[address].map { $0.cluster != raft.clusterID } ?? false
                && !otherMembers.contains { $0.address == address }
        }
        guard !others.isEmpty else { return nil }
        return .otherClusters(
            others.map { "\(listedNodes.found[$0]?.name ?? "the node") at \($0)" }, than: raft.clusterID.description,
            isAlone: isAlone)
    }

    /// True if nodes of other clusters were found at the listed addresses, and none of this one.
    var isAlone: Bool {
        let clusters = listedNodes.addresses.map { listedNodes.found[$0]?.cluster }
        guard clusters.contains(where: { $0 != nil && $0 != raft.clusterID }) else { return false }
        return !zip(listedNodes.addresses, clusters).contains { address, cluster in
            cluster.map { $0 == raft.clusterID } ?? otherMembers.contains { $0.address == address }
        }
    }

    private var otherMembers: [Member] { raft.configuration.members.filter { $0.instance != identity.instance } }
}
