import Raft

/// The state of a node at one moment, of its replica and its process.
public struct NodeState {
    /// One condition of a node's readiness.
    public struct Check {
        public let name: String
        /// The reason why the check fails; nil if it passes.
        public var failure: String?
        /// A remark to show when the check passes.
        public var note: String?
    }

    public let status: ReplicaStatus
    /// The node's address for clients; nil without a client port.
    public let clientAddress: String?
    /// True once the node is shutting down.
    public var isStopping: Bool
    /// The reason why the disk accepts no writes; nil if it does.
    public var diskTrouble: String?
    /// The reason why the log is not compacted; nil if it is.
    public var compactionTrouble: String?
    /// The last comparison of the members' state hashes.
    public var comparison: ComparisonStatus
    public let figures: NodeFigures

    public init(
        status: ReplicaStatus, clientAddress: String?, isStopping: Bool = false, diskTrouble: String? = nil,
        compactionTrouble: String? = nil, comparison: ComparisonStatus = ComparisonStatus(),
        figures: NodeFigures = NodeFigures()
    ) {
        self.status = status
        self.clientAddress = clientAddress
        self.isStopping = isStopping
        self.diskTrouble = diskTrouble
        self.compactionTrouble = compactionTrouble
        self.comparison = comparison
        self.figures = figures
    }

    /// The client addresses of all members, by node id. The node's own is included before the cluster knows it, but not after its removal.
    public var clientAddresses: [(nodeID: String, address: String)] {
        let others = status.clientAddresses.filter { $0.nodeID != status.nodeID }
        let served = status.isRemoved ? nil : clientAddress
        let own = served.map { [(nodeID: status.nodeID, address: $0)] } ?? []
        return (own + others).sorted { $0.nodeID < $1.nodeID }
    }

    public var checks: [Check] {
        [
            Check(name: "leader", failure: leaderTrouble, note: status.leaderID),
            membership,
            Check(name: "disk", failure: diskTrouble),
            Check(name: "compaction", failure: compactionTrouble),
            Check(name: "replica-hash", failure: comparison.corruptionReason, note: alarm),
        ]
    }

    /// True if the disk or the state has no space for further writes.
    public var isFull: Bool {
        figures.troubles.contains(.diskFull(status.nodeID))
            || Double(status.contentBytes) >= 0.99 * Double(status.contentLimit)
    }

    /// The checks by name, with 1 for those that pass.
    public var passedChecks: [(String, UInt64)] { checks.map { ($0.name, $0.failure == nil ? 1 : 0) } }

    private var alarm: String? {
        comparison.isMismatch ? comparison.troubles.map(\.description).joined(separator: ". ") : nil
    }

    /// The node's vote. A joining node is not ready before it votes, since a rolling restart counts on that vote when it stops the next
    /// node. A permanent learner is ready without a vote.
    private var membership: Check {
        let name = "membership"
        guard !status.isRemoved, status.clusterID != .none,
            let member = status.configuration.member(named: status.nodeID)
        else {
            return Check(
                name: name, failure: status.isRemoved ? "removed from the cluster" : "not a member of a cluster yet")
        }
        guard member.isToBePromoted else { return Check(name: name, note: member.isLearner ? "learner" : "voter") }
        return Check(name: name, failure: "not a voter yet: it is promoted when it has caught up with the leader")
    }

    private var leaderTrouble: String? {
        if isStopping { return "shutting down" }
        return status.isReady ? nil : status.reason
    }
}

extension ReplicaStatus {
    /// The part of the node in its cluster, in one word.
    var standing: String {
        if isRemoved { return "removed" }
        return isLearner ? "learner" : roleName.lowercased()
    }

    /// A pre-candidate is shown as a candidate, since it follows nobody either.
    public var roleName: String {
        switch role {
        case .leader: "Leader"
        case .follower: "Follower"
        case .candidate, .preCandidate: "Candidate"
        }
    }
}
