public import Diagnostics
public import Raft

extension Discovery {
    /// - Parameter header: of any response, since a node of another cluster rejects the hello.
    public func greetingAnswered(_ header: PeerHeader?, at address: String, _ view: View, now: Instant) {
        if standing == .provisional, header?.sender.instance == identity.instance {
            listedNodes.ownAddresses.insert(address)
            classify(view)
        } else if standing == .provisional, address == settings.join?.target {
            followJoinChain(from: header, at: address)
        }
        let header = header.flatMap { $0.clusterID == .none || $0.sender.instance == identity.instance ? nil : $0 }
        let answer = header.map { ListedNodes.Found(name: $0.sender.nodeID, cluster: $0.clusterID) }
        listedNodes.take(answer, from: address, isForeign: answer.map { $0.cluster != view.clusterID } ?? false)
        if let answer { requestInvitation(to: answer.cluster, at: address, view, now: now) }
        let trouble = otherClusters(view)
        guard trouble != reported.otherClusters else { return }
        reported.otherClusters = trouble
        if let trouble, takeover.request?.isAsking != true {
            report(view.hasNeverGrown ? .error : .warning, "\(trouble)")
        }
    }

    /// The trouble that listed nodes belong to other clusters; `nil` if none does. That of a member's address shows elsewhere.
    public func otherClusters(_ view: View) -> Trouble? {
        let others = listedNodes.addresses.filter { address in
            listedNodes.found[address].map { $0.cluster != view.clusterID } ?? false
                && !otherMembers(view).contains { $0.address == address }
        }
        guard !others.isEmpty, ![.provisional, .checking, .apart, .restarting].contains(standing) else { return nil }
        // The survey is about to decide.
        if isSurveying, !takeover.hasData { return nil }
        return .otherClusters(
            others.map { "\(listedNodes.found[$0]?.name ?? "the node") at \($0)" }, than: view.clusterID.description,
            isAlone: view.hasNeverGrown)
    }

    /// A cluster of one beside a listed cluster may be a stray, which a load balancer must not use.
    public func unreadiness(_ view: View) -> String? { view.hasNeverGrown ? otherClusters(view)?.message : nil }

    func otherMembers(_ view: View) -> [Member] {
        view.configuration.members.filter { $0.instance != identity.instance }
    }
}
