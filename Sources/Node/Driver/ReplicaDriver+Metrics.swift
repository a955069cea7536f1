import API
import Bytes
import Compaction
import Diagnostics
import Raft
import Replica
import StateMachine
import Storage

/// The metrics of the replica. Their names are `raftd_`, a part of the node, what is measured, and its unit.
extension ReplicaDriver {
    func addMetrics(to document: inout MetricsDocument) {
        let node = nodeState(clientAddress: nil)
        document.add(
            "raftd_build_info", "gauge", "Always 1; the label has the version.", 1,
            labels: "version=\"\(Version.current)\"")
        document.add("raftd_check_ok", "1 while this check of /readyz passes.", by: "check", node.passedChecks)
        if let latest = health?.latest { document.addHealth(latest) }
        addConsensus(node.status, to: &document)
        addLinks(node.status, to: &document)
        addStorage(node.figures, to: &document)
        addContents(node.status.heapContents, to: &document)
        addState(node.status, to: &document)
        addBackups(node.status.backups, now: node.figures.now, to: &document)
        document.add(
            "raftd_http_request_seconds", "Request latency, from submission to the replica until its response.",
            requests.all)
        document.add("raftd_loop_turn_cpu_seconds", "CPU time of each event loop iteration.", turns.histogram)
        ProcessFigures.add(to: &document, startedAt: startedAt)
    }

    private func addConsensus(_ status: ReplicaStatus, to document: inout MetricsDocument) {
        let statistics = replica.statistics
        let learners = status.configuration.members.count(where: \.isLearner)
        document.add("raftd_raft_is_leader", "1 while this node is the leader.", status.role == .leader)
        document.add("raftd_raft_has_leader", "1 while this node knows a leader.", status.leaderID != nil)
        document.add("raftd_raft_term", "Current term.", status.term)
        document.add("raftd_raft_commit_index", "Highest log index known to be committed.", status.commitIndex)
        document.add("raftd_raft_applied_index", "Highest log index applied to the state.", status.lastApplied)
        document.add("raftd_raft_last_index", "Index of the last entry of the log.", status.lastLogIndex)
        document.add(
            "raftd_raft_members", "Members of the cluster.", by: "kind",
            [("voter", UInt64(status.configuration.members.count - learners)), ("learner", UInt64(learners))])
        document.add(
            "raftd_raft_fault_tolerance",
            "Members that can be lost while writes continue and all data stay readable; 0 except on the leader.",
            status.role == .leader ? status.faultTolerance : 0)
        document.add("raftd_raft_leader_changes_total", "Leader changes seen since startup.", statistics.leaderChanges)
        document.add(
            "raftd_raft_elections_total", "Elections started by this node since startup.", statistics.electionsStarted)
        document.add("raftd_raft_forwarded_writes_total", "Writes forwarded to a leader.", statistics.forwardedWrites)
        document.add(
            "raftd_raft_retried_writes_total", "Forwarded writes that were retried.", statistics.retriedWrites)
        guard status.role == .leader else { return }
        document.add(
            "raftd_peer_reachable", "1 while this member is reachable from the leader. Reported only by the leader.",
            by: "peer",
            status.peers.map { ($0.name, $0.isSilent == false ? 1 : 0) })
        document.add(
            "raftd_peer_lag_entries", "Entries that this member has not acknowledged. Reported only by the leader.",
            by: "peer",
            status.peers.map { ($0.name, $0.lag ?? 0) })
    }

    private func addLinks(_ status: ReplicaStatus, to document: inout MetricsDocument) {
        document.add("raftd_raft_backlog_bytes", "Size of the leader's uncommitted entries.", status.backlogBytes)
        document.add(
            "raftd_raft_rejected_writes_total", "Writes rejected because the links between members were congested.",
            replica.statistics.rejectedWrites)
        document.add(
            "raftd_link_round_trip_seconds", "Shortest of the last ten round trips to this member.", by: "peer",
            nanoseconds: status.peers.compactMap { peer in
                peer.roundTripMicroseconds.map { (peer.name, UInt64($0) * 1000) }
            })
        document.add(
            "raftd_link_saturated", "1 while the link to this member limits transfers.", by: "peer",
            status.peers.map { ($0.name, $0.isSaturated ? 1 : 0) })
        document.add(
            "raftd_peer_lag_bytes",
            "Size of the log that this member has not acknowledged. Reported only by the leader.",
            by: "peer", status.peers.compactMap { peer in peer.backlogBytes.map { (peer.name, $0) } })
    }

    private func addStorage(_ figures: NodeFigures, to document: inout MetricsDocument) {
        document.add("raftd_log_sync_seconds", "Latency of fsync for the log and raft_meta.", disk.syncs.all)
        document.add("raftd_log_batches_total", "Batches written to the log.", replica.statistics.batches)
        document.add("raftd_log_entries_total", "Entries written to the log.", replica.statistics.batchedEntries)
        document.add("raftd_log_size_bytes", "Size of the log on disk.", replica.log.bytesOnDisk)
        document.add("raftd_log_files", "Segment files of the log.", replica.log.segmentCount)
        document.add("raftd_disk_free_bytes", "Free space on the disk of the data directory.", figures.freeBytes)
        document.add("raftd_disk_free_inodes", "Free inodes on the disk of the data directory.", disk.space.inodes)
        document.add(
            "raftd_disk_inodes", "Total inodes on the disk of the data directory; 0 if the number is not fixed.",
            disk.space.inodeCapacity)
        document.add("raftd_disk_stalls_total", "Disk operations retried because the disk was full.", disk.stalls)
        document.add("raftd_snapshot_index", "Last index of the newest snapshot.", replica.snapshotPosition.index)
        document.add(
            "raftd_snapshot_pieces_sent_total", "Snapshot chunks read for followers.", disk.snapshots.piecesRead)
        document.add(
            "raftd_snapshots_total", "Snapshots written locally or installed from a leader.", by: "action",
            [("written", disk.snapshots.written), ("installed", disk.snapshots.loaded)])
    }

    private func addContents(_ status: ContentsStatus, to document: inout MetricsDocument) {
        document.add("raftd_contents_heaps", "Heaps that have contents.", replica.stateMachine.contents.heapCount)
        document.add(
            "raftd_sessions_resident_bytes", "Memory used by session logs.", replica.stateMachine.residentSessionBytes)
        document.add(
            "raftd_sessions_archivable_bytes", "Memory that archiving can free; 0 on a leader that cannot archive.",
            replica.reclaimableBytes)
        document.add(
            "raftd_sessions_archived_bytes", "Size of the archived entries of session logs.",
            replica.stateMachine.archivedBytes)
        document.add("raftd_archive_packs", "Files of archived entries.", replica.stateMachine.contents.packCount)
        document.add(
            "raftd_archive_lost_sessions", "Session logs with archived entries on no reachable member.",
            status.lostSessions)
        document.add(
            "raftd_contents_size_bytes", "Disk space used by heap contents and packs on this node.", status.size)
        document.add("raftd_contents_limit_bytes", "This node's --max-contents-size.", status.limit)
        document.add("raftd_contents_missing_bytes", "Size of the heap contents missing on this node.", status.missing)
        document.add(
            "raftd_contents_garbage_bytes", "Size of the unreferenced heap contents awaiting garbage collection.",
            status.garbage)
        document.add(
            "raftd_contents_lost_heaps", "Heaps whose contents are on no reachable member.", status.lostHeaps)
        document.add(
            "raftd_contents_damaged_total", "Heap content files found corrupt or missing.", status.damaged)
        document.add(
            "raftd_contents_upload_pause_seconds_total", "counter",
            "Time for which uploads paused to give priority to log writes.",
            seconds: disk.contention.paused)
    }

    private func addBackups(_ backups: BackupState, now: UInt64, to document: inout MetricsDocument) {
        document.add(
            "raftd_backup_last_time_seconds", "Unix time at which the last complete backup began; 0 without one.",
            (backups.last?.startedAt ?? 0) / 1000)
        document.add("raftd_backup_last_revision", "Revision of the last complete backup.", backups.last?.revision ?? 0)
        document.add(
            "raftd_backup_last_size_bytes", "Size of the last complete backup's snapshot and heap contents.",
            backups.last?.size ?? 0)
        document.add(
            "raftd_backup_interval_seconds", "Interval of scheduled backups; 0 without a schedule.",
            (backups.schedule?.interval ?? 0) / 1000)
        document.add(
            "raftd_backup_overdue", "1 after two intervals without a scheduled backup.",
            backups.schedule?.isOverdue(at: now) == true)
        document.add(
            "raftd_backup_restorable_time_seconds",
            "Unix time through which continuous backup can restore; 0 without it.",
            backups.shipping.map { $0.restorableRevision == 0 ? 0 : $0.restorableTime / 1000 } ?? 0)
        document.add(
            "raftd_backup_lagging", "1 while continuous backup lags, or lacks a backup to continue from.",
            backups.shippingTrouble(now: now) != nil)
        document.add(
            "raftd_backup_running", "Running backups, which protect chunks from garbage collection.",
            backups.holds.count)
    }

    private func addState(_ status: ReplicaStatus, to document: inout MetricsDocument) {
        document.add(
            "raftd_state_size_bytes", "Size of the state, as limited by --max-state-size.", status.contentBytes)
        document.add("raftd_state_limit_bytes", "The smallest --max-state-size of the members.", status.contentLimit)
        let state = replica.stateMachine
        document.add(
            "raftd_state_objects", "Objects in the state by kind.", by: "kind",
            [
                ("key", UInt64(state.count)), ("session", UInt64(state.sessionLogCount)),
                ("heap", UInt64(state.taggedHeapCount)), ("lease", UInt64(state.leaseCount)),
                ("mcp_session", UInt64(replica.stateMachine.mcpSessionCount)),
            ])
        let history: HistoryStatus = state.historyStatus
        document.add(
            "raftd_history_oldest_revision", "The oldest revision at which an etcd watch can start.",
            max(1, state.keyspace.oldestStart))
        document.add("raftd_history_changes", "Changes in etcd's history.", history.changeCount)
        document.add(
            "raftd_history_size_bytes", "Size of etcd's history, as limited by --max-history-size.", history.byteCount)
        document.add(
            "raftd_history_limit_bytes", "The smallest --max-history-size of the members; 0 until one is published.",
            state.historyLimit == .max ? 0 : state.historyLimit)
        document.add(
            "raftd_state_differs", "1 while the states of members are known to differ.",
            replica.comparisonStatus.isMismatch)
        document.add(
            "raftd_state_compared_index", "Log index at which the members' states were last compared.",
            replica.comparisonStatus.index)
        document.add(
            "raftd_state_wrong", "1 if this node's state is known to be corrupt, in which case it serves no reads.",
            replica.corruptionReason != nil)
    }
}

extension MetricsDocument {
    /// Adds a counter if the name ends in `_total`, else a gauge.
    fileprivate mutating func add(_ name: String, _ help: String, _ value: some BinaryInteger) {
        add(name, type(of: name), help, UInt64(value))
    }

    /// Adds a gauge that is 1 or 0.
    fileprivate mutating func add(_ name: String, _ help: String, _ isTrue: Bool) {
        add(name, help, isTrue ? 1 : 0)
    }

    /// Adds a series for each value of a label.
    fileprivate mutating func add(_ name: String, _ help: String, by label: String, _ values: [(String, UInt64)]) {
        if !values.isEmpty { add(name, type(of: name), help, by: label, values) }
    }

    private func type(of name: String) -> String { name.hasSuffix("_total") ? "counter" : "gauge" }
}
