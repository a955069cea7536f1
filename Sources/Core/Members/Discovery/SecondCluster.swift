public import PeerProtocol
public import Raft

// The rule by which one of two clusters with the same members stops: docs/internals/membership.md#second-clusters.
extension Configuration {
    /// The members that have had a disk, for a ``PeerProtocol/SuspensionRequest/claim(members:isCertain:)``.
    public var claimedMembers: [PeerSpecification] {
        members.filter { $0.instance != nil || isVacant($0.number) }
            .map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
    }

    /// True if members of the claimant's cluster formed this one after they had lost their disks.
    /// - Parameter own: the node that was claimed.
    public func isSecondCluster(at own: InstanceID, of claimed: [PeerSpecification]) -> Bool {
        let bound: [Member] = members.filter { $0.instance != nil }
        // A joining node replays configurations from before its time.
        guard clusterID.isMarkedAsFounded, isMember(own), let oldest = bound.first, claimed.count > bound.count else {
            return false
        }
        return oldest.instance == own
            || claimed.contains(PeerSpecification(nodeID: oldest.nodeID, address: oldest.address))
    }
}
