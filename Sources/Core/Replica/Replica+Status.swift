import Chunks
import Compaction
public import Diagnostics
import Etcd
import Links
import Members
public import Raft
public import ReplicaTypes
import StateMachine

/// Counters for `/metrics` and the timeline.
public struct ReplicaStatistics: Sendable {
    public internal(set) var batches: UInt64 = 0
    public internal(set) var batchedEntries: UInt64 = 0
    public internal(set) var forwardedWrites: UInt64 = 0
    public internal(set) var retriedWrites: UInt64 = 0
    public internal(set) var rejectedWrites: UInt64 = 0
    public internal(set) var leaderChanges: UInt64 = 0
    public internal(set) var electionsStarted: UInt64 = 0
    public internal(set) var appliedWrites = AppliedWrites()
}

extension Replica {
    /// The troubles of this node, and, if it leads, of the cluster.
    public var troubles: [Trouble] {
        var troubles = comparisonStatus.troubles
        if let trouble = discovery.trouble { troubles.append(trouble) }
        if let free = storage.unusableBytes {
            let rejectsWrites: Bool = raft.isLeader && spaceRefusal != nil
            troubles.append(.diskQuota(identity.nodeID, freeBytes: free, rejectsWrites: rejectsWrites))
        }
        switch storageState {
        case .healthy: break
        case .full: troubles.append(.diskFull(identity.nodeID))
        case .hung: troubles.append(.diskHangs(identity.nodeID))
        }
        if let copies = reported.copies { troubles.append(copies) }
        if !acceptsWrites, let reason = upgradeObstacle(to: .oldestWritable), raft.isLeader {
            troubles.append(.upgradeWaits(reason: reason))
        }
        if let trouble = purges.trouble { troubles.append(trouble) }
        if let others = discovery.otherClusters(discoveryView) { troubles.append(others) }
        if let reason = snapshotTrouble {
            let lacksSpace = snapshots.trouble != nil || receiver.lacksSpace
            troubles.append((lacksSpace ? Trouble.notCompacted : Trouble.invalidSnapshot)(identity.nodeID, reason))
        }
        guard raft.isLeader else { return troubles }
        if spaceRefusal != nil { troubles.append(.noSpace(votersWithoutSpace.map(\.name))) }
        if let obstacle = confirmation.obstacle { troubles.append(.unconfirmed(identity.nodeID, reason: obstacle)) }
        troubles += membership.outdatedNodes(in: raft.configuration)
        let percent = Int(
            100 * Double(limits.contentBytes - reclaimableBytes) / Double(max(1, limits.stateLimit)))
        if let reason = archiver.obstacle { troubles.append(.archivingStopped(reason: reason, isFull: percent >= 99)) }
        if percent >= 80 { troubles.append(.stateFills(percent: percent)) }
        return troubles
    }
}

extension Replica {
    /// True once the cluster has tokens: whoever sends none is refused. Spares the owner a copy of the state.
    public var isClosed: Bool { stateMachine.isClosed }

    public func status(now: Instant) -> ReplicaStatus {
        // Before there is a cluster, its members are the listed ones.
        let listed = discovery.listedMembers
        let configuration = raft.configuration.isEmpty ? listed : raft.configuration
        let reason = unreadiness(now: now)
        var status: ReplicaStatus = ReplicaStatus(
            nodeID: identity.nodeID, role: raft.role, term: raft.currentTerm, leaderID: raft.leader?.nodeID,
            commitIndex: raft.commitIndex, lastApplied: stateMachine.lastApplied, lastLogIndex: raft.log.lastIndex,
            firstLogIndex: raft.log.lastIndex == 0 ? 0 : raft.log.firstIndex, clusterID: raft.clusterID,
            configuration: configuration, snapshotIndex: snapshots.newestIndex,
            isLearner: configuration.member(of: identity.instance)?.isLearner ?? false, isRemoved: raft.isRemoved,
            clientAddresses: clientAddresses(of: configuration),
            faultTolerance: faultTolerance(now: now), isReady: reason == nil, reason: reason ?? "")
        status.leaderlessMilliseconds = raft.leader == nil ? now.milliseconds(since: leaderSeen) : 0
        status.isFailing =
            confirmation.obstruction(leader: raft.leader, now: now) != nil
            || !raft.isLeader
                && now.milliseconds(since: freshness.awaited?.since ?? now) >= 2 * settings.requestTimeoutMilliseconds
        status.commitObstacle = confirmation.obstacle ?? (raft.isLeader ? nil : confirmation.leadersObstacle)
        status.peers = peerStatuses(configuration, now: now)
        status.backlogBytes = raft.uncommittedBytes
        status.leaderPriority = settings.placement.priority
        status.redundancy = redundancy(now: now)
        status.contentBytes = limits.contentBytes
        status.contentLimit = limits.stateLimit
        status.residentSessionBytes = stateMachine.residentSessionBytes
        status.archivedSessionBytes = stateMachine.archivedBytes
        status.heapContents = chunks.status
        status.diskFormat = recordedFormat
        status.heldFormat = heldFormat
        status.spaceAlarms = stateMachine.etcdAlarms.map(\.memberID)
        status.backups = stateMachine.backups
        status.purges = stateMachine.purges
        status.committedMembers = raft.committedConfiguration.configuration.members
        status.isSuspended = discovery.isSuspended
        status.removedDisks = stateMachine.removedDisks
        status.purge = purges.status
        status.purge.packObstacle = purges.packObstacle
        return status
    }

    /// The reason why clients should use another node; `nil` if this one is ready.
    private func unreadiness(now: Instant) -> String? {
        if isStopping { return "shutting down" }
        if discovery.standing != .member || raft.leader == nil { return unavailability(now: now) }
        if raft.isMissingEntries { return "its disk has lost entries, which the leader is sending again" }
        if let obstruction = confirmation.obstruction(leader: raft.leader, now: now) { return obstruction }
        if let staleness = staleness(now: now) { return staleness }
        if let reason = discovery.unreadiness(discoveryView) { return reason }
        if !acceptsWrites { return upgradeDelay(to: .oldestWritable) }
        return isUnknownToOthers ? "it has not reported its release to the other members yet" : nil
    }

    private func clientAddresses(of configuration: Configuration) -> [(nodeID: String, address: String)] {
        configuration.members.compactMap { member in
            guard let instance = member.instance, let nodeID = member.nodeID,
                let address = stateMachine.attributes(of: instance)?.clientAddress
            else { return nil }
            return (nodeID, address)
        }
    }

    /// The message that the others have an old address of this node, reach it nowhere, and so give it no leader. `nil` if they do not, or
    /// if the operator has not given the address.
    var misplacement: String? {
        guard let address = discovery.explicitAddress, raft.leader == nil,
            let known = raft.configuration.member(of: identity.instance)?.address, known != address
        else { return nil }
        return """
            the members expect this node at \(known), but it is at \(address): it notifies those that it can reach. \
            If they have moved too, give their new addresses in --peers
            """
    }

    /// Reports a new role, term or leader.
    func reportChanges(now: Instant) {
        reportComparison()
        reportSilence(now: now)
        let leader = raft.leader?.nodeID
        guard reported.role != raft.role || reported.term != raft.currentTerm || reported.leader != leader else {
            return
        }
        if let leader, leader != reported.leader { statistics.leaderChanges += 1 }
        if raft.role == .candidate { statistics.electionsStarted += 1 }
        let isNews = reported.leader != leader || raft.role == .leader || reported.role == .leader
        (reported.role, reported.term, reported.leader) = (raft.role, raft.currentTerm, leader)
        guard isNews else { return }
        report(
            .info,
            raft.isLeader
                ? "leader in term \(raft.currentTerm)"
                : leader.map { "following \($0) in term \(raft.currentTerm)" }
                    ?? "no leader in term \(raft.currentTerm)")
    }
}

extension Replica {
    public var standing: ReplicaStanding {
        var standing = ReplicaStanding()
        (standing.clusterID, standing.term, standing.hasLeader) = (raft.clusterID, raft.currentTerm, raft.leader != nil)
        standing.member = raft.configuration.member(of: identity.instance)?.number ?? 0
        standing.mayRecover = !isStopping && !isCorrupt && !discovery.standing.isWithdrawn
        if discovery.standing.isWithdrawn { standing.withdrawal = discovery.advice(discoveryView) }
        standing.revision = stateMachine.etcdRevision
        return standing
    }
}
