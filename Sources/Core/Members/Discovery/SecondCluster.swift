public import Raft

// The rule by which one of two clusters with the same members stops: docs/decisions/0052-second-clusters.md.
extension Configuration {
    /// The members that have had a disk, for a ``Raft/SuspensionRequest/claim(members:isCertain:)``.
    public var claimedMembers: [PeerSpecification] {
        members.filter { $0.instance != nil || isVacant($0.number) }
            .map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
    }

    /// True if members of the claimant's cluster formed this one after they had lost their disks.
    /// - Parameters:
    ///   - own: the node that was claimed.
    ///   - claimant: the sender's node ID.
    public func isSecondCluster(
        at own: InstanceID, claimedBy claimant: String, members claimed: [PeerSpecification], isCertain: Bool
    ) -> Bool {
        let bound: [Member] = members.filter { $0.instance != nil }
        // A joining node replays configurations from before its time.
        guard clusterID.isMarkedAsFounded, isMember(own), let oldest = bound.first, claimed.count > bound.count else {
            return false
        }
        func isClaimed(_ member: Member) -> Bool {
            claimed.contains { $0.address == member.address && (member.nodeID ?? $0.nodeID) == $0.nodeID }
        }
        let address: String? = claimed.first { $0.nodeID == claimant }?.address
        let awaitsClaimant: Bool = members.contains {
            $0.instance == nil && !$0.isLearner && ($0.nodeID == nil ? $0.address == address : $0.nodeID == claimant)
        }
        return (isCertain || awaitsClaimant) && (oldest.instance == own || isClaimed(oldest))
    }
}
