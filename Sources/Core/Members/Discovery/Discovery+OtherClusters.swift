import DataFiles
import Diagnostics
import Formation
public import PeerProtocol
public import Raft

// Keeps the messages of other clusters away from the engine.
extension Discovery {
    /// The least time between two reports of such messages.
    private static let foreignReportMilliseconds: UInt64 = 60_000

    /// - Parameter cluster: this node's; `.none` until it is formed.
    public func isForeign(_ header: PeerHeader, to cluster: ClusterID) -> Bool {
        let own = cluster == .none ? takeover.inviter : cluster
        return header.clusterID != .none && header.clusterID != own && (own != .none || formsAlone)
    }

    /// Describes the sender of a foreign response, as the rest of a sentence.
    public func describeForeign(_ header: PeerHeader, to cluster: ClusterID) -> String {
        let remedy = cluster != .none || takeover.inviter == .none ? "" : " (to join it, restart with --join)"
        return "belongs to another cluster, \(header.clusterID)\(remedy)"
    }

    /// False if the request is to be rejected as one for another cluster.
    public func admit(_ request: PeerRequest, to cluster: ClusterID) -> Bool {
        let header = request.header
        guard !standing.isFinal, !isForeign(header, to: cluster) else { return false }
        guard cluster == .none else { return true }
        // The leader no longer addresses the lost disk.
        if case .heartbeat = request.body, isAddressed(by: header) { handle(.lostDiskReplaced) }
        return !isMistakenForMember(by: header)
    }

    /// Reports a request that was not admitted: once for each cluster, and for several in turn at intervals.
    public func noteRejected(_ request: PeerRequest, _ view: View, now: Instant) {
        let header = request.header
        if case .heartbeat = request.body { noteForeignHeartbeat(of: header.clusterID, view, now: now) }
        // Without an objection, an invitation follows.
        guard !standing.isFinal, view.isFormed || !isMistakenForMember(by: header),
            objection(toJoining: header.clusterID, view) != nil,
            reportedForeign.cluster != header.clusterID, now >= reportedForeign.next
        else { return }
        reportedForeign = (header.clusterID, now.advanced(byMilliseconds: Self.foreignReportMilliseconds))
        report(
            .warning,
            """
            rejected a message from \(header.sender), which belongs to cluster \(header.clusterID); this node is in \
            \(view.isFormed ? view.clusterID : takeover.inviter). Check its --peers and this node's address
            """)
    }

    /// Another process has responded with this node's instance. The one at the member's address is the original.
    public func noteTwin(at address: String, _ view: View) {
        // A copy of a cluster of one shares no votes with it.
        guard view.configuration.member(of: identity.instance)?.address == address, !isOnlyMember(view),
            !standing.isFinal
        else { return }
        handle(.foundOriginal)
        report(.error, "the data directory is a copy, and its original runs at \(address): stopping")
        outputs.append(.restart(after: CopyFile.operations))
    }

    /// True if this empty node is bound for one cluster, and another looks for a member's disk at its address.
    /// That one must not take it for the member's new disk.
    private func isMistakenForMember(by header: PeerHeader) -> Bool {
        guard let goal = clusterJoin?.lastCluster ?? formation?.formation.cluster?.id else { return false }
        return ![.none, goal].contains(header.clusterID) && !isAddressed(by: header)
    }

    private func isAddressed(by header: PeerHeader) -> Bool { [.none, identity.instance].contains(header.recipient) }
}
