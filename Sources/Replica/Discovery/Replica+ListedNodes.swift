import Raft

/// The clusters of the nodes at the addresses in `--peers` and `--join`. Members of several clusters that should be one, as after a backup was restored on each
/// machine, are all well by themselves, and clients behind one balancer write into several stores.
struct ListedNodes {
    /// The pauses between two rounds of questions grow from the first to the longest, in milliseconds.
    private static let firstWait: UInt64 = 1_000
    private static let longestWait: UInt64 = 30_000

    /// A node that belongs to a cluster.
    struct Found: Equatable {
        let name: String
        let cluster: ClusterID
    }

    let addresses: [String]
    /// The answers of the last round, by address; looked up.
    private(set) var found: [String: Found] = [:]
    private var wait = ListedNodes.firstWait
    private var nextRound = Instant.zero

    init(_ addresses: [String]) { self.addresses = addresses }

    /// The addresses to ask now.
    mutating func due(now: Instant) -> [String] {
        guard now >= nextRound else { return [] }
        nextRound = now.advanced(byMilliseconds: wait)
        wait = min(2 * wait, ListedNodes.longestWait)
        return addresses
    }

    /// - Parameter answer: `nil` if no member of a cluster answered.
    mutating func take(_ answer: Found?, from address: String, isForeign: Bool) {
        found[address] = answer
        // Soon again, to see that it was mended.
        if isForeign { wait = ListedNodes.firstWait }
    }
}

extension Replica {
    /// Asks the listed nodes for their clusters. Once a turn.
    func driveListedNodes(now: Instant) {
        guard raft.isFormed else { return }
        for address in listedNodes.due(now: now) { send(hello(to: address), .greeting(address: address)) }
    }

    func greetingAnswered(_ header: PeerHeader?, at address: String) {
        let header = header.flatMap { $0.clusterID == .none || $0.sender.instance == identity.instance ? nil : $0 }
        let answer = header.map { ListedNodes.Found(name: $0.sender.nodeID, cluster: $0.clusterID) }
        listedNodes.take(answer, from: address, isForeign: answer.map { $0.cluster != raft.clusterID } ?? false)
        let trouble = otherClusters
        guard trouble != reported.otherClusters else { return }
        reported.otherClusters = trouble
        if let trouble { report(.error, "\(trouble)") }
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
