import Bytes
import Diagnostics
import Logging
import Raft
import Reactor
import Replica
import StateMachine
import Storage

/// The report of this node about itself.
extension ReplicaDriver {
    /// The number of events that are kept for `/v1/cluster`.
    private static let maximumEvents = 50

    func nodeState(clientAddress: String?) -> NodeState {
        disk.measureSpace()
        return NodeState(
            status: replica.status(now: now), clientAddress: clientAddress, isStopping: isStopping,
            diskTrouble: replica.storageTrouble, compactionTrouble: replica.snapshotTrouble,
            comparison: replica.comparisonStatus, figures: figures)
    }

    private var figures: NodeFigures {
        var figures = NodeFigures()
        figures.startedAt = startedAt
        figures.now = WallClock.milliseconds
        figures.recentSyncs = disk.syncs.recent(now: loop.nowNanoseconds)
        figures.recentRequests = requests.recent(now: loop.nowNanoseconds)
        figures.requestCount = requests.all.count
        figures.freeBytes = disk.space.bytes
        figures.freeInodes = disk.space.inodeCapacity > 0 ? disk.space.inodes : nil
        figures.troubles =
            replica.troubles
            + [replica.contentsTrouble(now: now), fillingDisk, lowInodes, slowDisk].compactMap(\.self) + backupTroubles
        if let trouble = turns.trouble(of: replica.identity.nodeID, now: loop.nowNanoseconds) {
            figures.troubles.append(trouble)
        }
        if let trouble = certificateTrouble() { figures.troubles.append(trouble) }
        figures.problemAges = health?.problemAges ?? ProblemAges()
        figures.leaderTroubles = health?.leaderTroubles ?? []
        figures.tlsFailures = links.tlsFailures
        figures.events = events
        figures.setup = setup
        figures.setup?.keepsAuthentication = requiresTokens || recorder?.hasFailed == false
        figures.setup?.uncompactedHistory = UInt64(stateMachine.uncompactedHistoryBytes)
        // After six intervals, a shipper also counts as stopped for a takeover.
        let expiry: UInt64 = 6 * (stateMachine.backups.shipping?.latest.interval ?? 0)
        figures.setup?.shippers = shippers.filter { now.milliseconds(since: $0.time) < expiry }.map(\.host)
        return figures
    }

    /// Not nil while the disk takes writes, but has no room for four more segments. It needs that for the next snapshot and the log behind it.
    var fillingDisk: Trouble? {
        guard replica.storageTrouble == nil, disk.space.usableBytes < 4 * UInt64(replica.settings.log.segmentSize)
        else {
            return nil
        }
        return .diskFills(replica.identity.nodeID, mebibytes: disk.space.bytes >> 20)
    }

    var lowInodes: Trouble? {
        let reserve = disk.logReserve()
        guard reserve.areInodesLow(in: disk.space) else { return nil }
        return .inodesLow(replica.identity.nodeID, free: disk.space.inodes, reserved: reserve.inodes)
    }

    private var slowDisk: Trouble? {
        disk.slowSyncMilliseconds.map { .diskSlow(replica.identity.nodeID, milliseconds: $0) }
    }

    /// Only the leader reports them, since a follower's state may be stale.
    private var backupTroubles: [Trouble] {
        replica.raft.isLeader ? replica.stateMachine.backups.troubles(now: WallClock.milliseconds) : []
    }

    /// Keeps the 16 hosts that have polled last.
    func noteShipper(on host: String) { shippers = shippers.filter { $0.host != host }.suffix(15) + [(host, now)] }

    func checkBackups() {
        let status: ReplicaStatus = replica.status(now: now)
        guard status.role == .leader, let line = backupMonitor.check(status.backups, now: WallClock.milliseconds) else {
            return
        }
        note(line.level, line.message)
    }

    /// Writes a line to the log, and keeps it for `/v1/cluster`.
    /// - Parameter id: see ``NodeEvent/id``.
    func note(_ level: Report.Level, _ message: String, id: String? = nil) {
        log.logger.log(level: level.logged, "\(message)")
        events.append(NodeEvent(time: WallClock.milliseconds, level: level, message: message, id: id))
        if events.count > ReplicaDriver.maximumEvents { events.removeFirst() }
    }

    func askMembers(for path: String, then completion: @escaping ([(nodeID: String, body: [UInt8]?)]) -> Void) {
        let peers: [PeerStatus] = replica.status(now: now).peers
        guard !peers.isEmpty else { return completion([]) }
        var bodies: [(nodeID: String, body: [UInt8]?)] = []
        for peer in peers {
            links.report(at: peer.address, path: path) { body in
                bodies.append((peer.name, body))
                if bodies.count == peers.count { completion(bodies) }
            }
        }
    }

    func survey(_ node: NodeState, then completion: @escaping ClusterSurvey.Completion) {
        survey.answer(node, then: completion)
    }
}
