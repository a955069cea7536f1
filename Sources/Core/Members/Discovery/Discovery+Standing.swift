import Bytes
import DataFiles
public import Diagnostics
import Raft

// The events that change the node's standing, and the advice for each standing.
extension Discovery {
    public var isSuspended: Bool { standing == .suspended }
    public var isDiscarding: Bool { standing == .restarting }
    /// False if the node rejects joins, leaves and transfers, instead of passing them to its leader.
    public var acceptsAdministration: Bool {
        switch standing {
        // Nodes with `--auto-join` have no order among themselves, so the operator chooses the cluster that stays.
        case .provisional: joinChain.isFounder || settings.join == nil
        // Among empty clusters too.
        case .apart: !takeover.hasData && !findings.mayInvolveData
        default: !standing.isWithdrawn
        }
    }

    /// The only place that changes the standing.
    func handle(_ event: Standing.Event) {
        invariant(event != .acceptedInvitation || !isSuspended, "a suspended node would discard its data")
        standing = standing.after(event)
        invariant(standing != .renamed || !predecessors.isEmpty, "a renamed node has no former ID")
    }

    /// Derives the standing from the flags and the directory: at the start, and when a reason to wait has ended.
    func classify(_ view: View) {
        handle(.released)
        let isEmpty = !takeover.hasData && (!view.hasEntries || isOnlyMember(view))
        if isEmpty, formerCluster == .none, !predecessors.isEmpty { handle(.foundPredecessor) }
        let targets = settings.join.map { [$0.target] } ?? (settings.healing.joinsPeers ? listedAddresses : [])
        if isEmpty, view.hasEntries, !Set(targets).isSubset(of: listedNodes.ownAddresses) { handle(.startedToJoin) }
        if isJoining || hasPeers { handle(.expectsCluster) }
        noteLog(view)
    }

    /// Takes the state of the log, whenever that has changed.
    public func noteLog(_ view: View) {
        if view.isRemoved {
            if !view.isCommittedMember, !hasRemovalFile {
                hasRemovalFile = true
                outputs.append(.write(RemovalFile.operations))
            }
            guard standing != .removed, !standing.isFinal else { return }
            handle(.removed)
            if let advice = advice(view) { report(.warning, advice) }
        } else if view.isFormed, view.hasApplied {
            handle(.applied)
            if !isOnlyMember(view) { handle(.joined) }
        }
    }

    /// The reason why this node does not serve, with the remedy; `nil` if its standing is not the reason.
    public func advice(_ view: View) -> String? {
        switch standing {
        case .forming, .joining, .replacing, .member: progress(hasMembers: !view.configuration.isEmpty)
        case .removed:
            """
            node \(identity.nodeID) was removed from cluster \(view.clusterID): use another node. Its data directory \
            is left intact. To add it again as it is, run raftctl join \(identity.nodeID) \(ownAddress) against a \
            member. If its disk was replaced, stop it, move its data directory away and start it with --join
            """
        case .restarting where isStartingAfresh:
            "node \(identity.nodeID) is restarting to form a cluster with its --peers; retry later"
        case .restarting: "node \(identity.nodeID) is restarting to join cluster \(takeover.inviter); retry later"
        case .copy: "node \(identity.nodeID) runs on a copy of a member's data directory, and is stopping"
        case .checking: "node \(identity.nodeID) is asking its listed peers for their cluster; retry later"
        case .provisional, .renamed, .apart, .suspended: trouble?.description
        }
    }

    /// The standing as a problem of the health status; `nil` if that shows the standing anyway.
    public var trouble: Trouble? {
        let join = "raftctl join \(identity.nodeID) \(ownAddress)"
        switch standing {
        case .provisional: return .waitsToJoin(identity.nodeID, progress: takeover.request?.state, command: join)
        case .renamed:
            let former = predecessors.first(where: \.isConfirmed) ?? predecessors[0]
            return .renamed(identity.nodeID, from: former.nodeID, command: join)
        case .suspended: return .suspended(identity.nodeID)
        case .apart:
            if let awaitedPeer { return awaitedPeer }
            if let unused = findings.conflicts.first(where: { survey?.unused.contains($0.address) == true }) {
                return .apartFromUnused(identity.nodeID, unused)
            }
            return (currentConflict ?? findings.conflicts.first).map { .apart(identity.nodeID, $0, command: join) }
        case .forming, .joining, .replacing, .checking, .member, .removed, .restarting, .copy: return nil
        }
    }

    /// A conflict with a peer that responds, and may have data.
    private var currentConflict: PeerConflict? {
        findings.conflicts.first { $0.kind != .founder && !findings.unreachable.contains($0.address) }
    }

    /// The problem of a node that only a listed peer's response can release; `nil` if there is none, or another.
    private var awaitedPeer: Trouble? {
        guard !findings.isEmpty, currentConflict == nil else { return nil }
        if let conflict = findings.conflicts.first(where: { $0.kind != .founder }) {
            return .awaitsPeer(identity.nodeID, at: conflict.address, .hadCluster)
        }
        if let address = findings.starting.first { return .awaitsPeer(identity.nodeID, at: address, .wasStarting) }
        return survey?.undecided.map { .awaitsPeer(identity.nodeID, at: $0, .mayHaveData) }
    }

    /// Logs a new reason to wait.
    func reportWait(_ trouble: Trouble?) {
        guard let trouble, trouble != reported.wait else { return }
        reported.wait = trouble
        report(takeover.hasData ? .error : .warning, "\(trouble)")
    }

    /// For advice. The default address often does not resolve.
    private var ownAddress: String { explicitAddress ?? "HOST:PORT" }
}
