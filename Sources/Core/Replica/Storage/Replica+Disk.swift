import Bytes
import Chunks
import Compaction
import DataFiles
import Diagnostics
import Links
import Members
import Raft
import StateMachine

extension Replica {
    /// Starts the next job of the log. Hard state comes before entries, a snapshot that is ready before the entries behind it, and
    /// entries before a seal.
    func startDiskJobs(now: Instant) {
        prepareSegment(now: now)
        guard disk.inFlight == nil else { return }
        compactLog(now: now)
        if let state = disk.takeHardState() {
            startLogJob(.hardState, MetaFile.operationsInPlace(for: state), now: now)
        } else if startInstall(now: now) {
            return
        } else if !disk.entries.isEmpty || disk.truncateAfter != nil {
            startBatch(now: now)
        } else if wantsSeal {
            wantsSeal = false
            let operations = log.seal(commitIndex: raft.commitIndex)
            if !operations.isEmpty { startLogJob(.seal, operations, now: now) }
        }
    }

    private func startBatch(now: Instant) {
        let (truncateAfter, entries) = disk.takeEntries()
        if let position = truncateAfter { log.truncate(after: position) }
        if let first = entries.first, first.index == 1 { log.clusterID = raft.configuration.clusterID }
        let operations = log.append(entries, commitIndex: raft.commitIndex)
        statistics.batches += 1
        statistics.batchedEntries += UInt64(entries.count)
        startLogJob(.entries(through: entries.last?.position ?? log.lastPosition), operations, now: now)
    }

    func startLogJob(_ work: DiskQueue.Work, _ operations: [DiskOperation], now: Instant) {
        let id = emitJob(.log, operations)
        disk.started(id, work, now: now)
    }

    @discardableResult
    func emitJob(
        _ jobClass: DiskJob.Class, _ operations: [DiskOperation], usesReserve: Bool = false,
        leaving reserve: SnapshotReserve? = nil
    ) -> DiskJob.ID {
        defer { nextJob += 1 }
        let job = DiskJob(
            id: nextJob, jobClass: jobClass, operations: operations, usesReserve: usesReserve, snapshotReserve: reserve)
        storage.running[nextJob] = job
        effects.append(.disk(job))
        return nextJob
    }

    private func prepareSegment(now: Instant) {
        guard storage.preparationJob == nil, now >= storage.preparationRetryAt, let operations = log.preparation()
        else {
            return
        }
        let isRetaining = log.segmentCount(through: snapshots.newestIndex) > 0 || snapshots.hasWork || receiver.hasFile
        let reserve = SnapshotReserve(
            log, snapshots, stateBytes: UInt64(stateMachine.approximateBytes), queuedBytes: UInt64(backlog),
            isFreeing: storage.isRemovingFiles || isRetaining && log.isWorthCompacting,
            hasQuota: storage.unusableBytes != nil)
        storage.preparationJob = emitJob(.preparation, operations, leaving: reserve)
    }

    func diskCompleted(_ id: DiskJob.ID, now: Instant) {
        switch storage.running.removeValue(forKey: id)?.jobClass {
        case .contents: return stepChunks(.diskCompleted, now: now)
        case .bulk: return updateReceiver(now: now) { $0.jobDone() }
        default: break
        }
        if id == storage.preparationJob {
            storage.preparationJob = nil
            storage.preparationFinished()
            return log.preparationFinished()
        }
        if let (sideJob, work) = storage.sideJob, id == sideJob {
            if work.restarts, !isStopping { effects.append(.restart) }
            return startNextSideJob()
        }
        guard disk.inFlight?.id == id else { return }
        if id == storage.stalledLogJob { storage.stalledLogJob = nil }
        let (work, released) = disk.completed(id)
        switch work {
        case .hardState: if !disk.holdsHardState { raft.step(.hardStatePersisted, now: now) }
        case .entries(let position):
            raft.step(.persisted(position), now: now)
            sealDeadline = now.advanced(byMilliseconds: settings.sealDelayMilliseconds)
        case .seal: break
        case .install: snapshotInstalled(now: now)
        }
        emit(released)
    }

    // MARK: Entries that left memory

    func startLogRead(_ read: Ready.LogRead, now: Instant) {
        guard let plan = log.read(from: read.from, maxBytes: settings.raft.maxBytesPerAppend) else {
            return raft.step(.entriesRead([], for: read.member), now: now)
        }
        effects.append(.readLog(plan, for: read.member))
    }

    func finishLogRead(_ read: LogRead, bytes: [UInt8]?, member: Member.Number, now: Instant) {
        // The entries may have been compacted meanwhile: then the follower gets a snapshot.
        guard log.holds(read) else { return raft.step(.entriesRead([], for: member), now: now) }
        guard let bytes else {
            return stop(
                "\(read.path) cannot be read; see the log line above. The node stops rather than serve a log it cannot read."
            )
        }
        do {
            raft.step(.entriesRead(try log.entries(of: read, bytes: bytes), for: member), now: now)
        } catch {
            stop("\(error). Move its data directory away, start it again, and run raftctl replace \(identity.nodeID).")
        }
    }

    func stop(_ message: String) { effects.append(.stop(message: message)) }

    // MARK: Side files

    /// Writes `raft_peers` and `FORMAT` anew when the log has changed what they say.
    func recordConfiguration() {
        guard !discovery.isDiscarding else { return }
        // Most turns end here without a look at the members.
        let position = raft.configurationPosition
        if position != recordedPosition, raft.log.lastIndex > 0 {
            recordedPosition = position
            recordMembers(raft.configuration)
        }
        guard raft.isFormed else { return }
        discovery.noteFormed()
        let isNewCluster = recordedCluster != raft.clusterID
        guard isNewCluster || recordedFormat < stateMachine.diskFormat else { return }
        // `FORMAT` names the cluster only once the first entry of its log is durable here, or a snapshot that covers it: a named cluster
        // promises a log.
        guard raft.persistedIndex > 0, !receiver.isInstalling else { return }
        recordedCluster = raft.clusterID
        recordedFormat = max(recordedFormat, stateMachine.diskFormat)
        record(
            FormatFile(
                nodeID: identity.nodeID, instance: identity.instance, clusterID: recordedCluster,
                diskFormat: recordedFormat))
        reportExceededMaxFormat()
        guard isNewCluster else { return report(.info, "raising the disk format to \(recordedFormat.rawValue)") }
        report(
            .info,
            "belongs to cluster \(recordedCluster) of \(raft.configuration.members.map(\.name).joined(separator: ", "))"
        )
    }

    private func recordMembers(_ configuration: Configuration) {
        guard configuration != recordedConfiguration else { return }
        recordedConfiguration = configuration
        reachability.keep(configuration.members.flatMap { [$0.address, address(of: $0)] })
        links.keep(configuration.members)
        emitSideJob(SideWork(operations: PeersFile.operations(for: configuration.members)))
    }

    /// Replaces `FORMAT`.
    func record(_ format: FormatFile) { emitSideJob(SideWork(operations: format.operations())) }

    func emitSideJob(_ work: SideWork) {
        storage.sideQueue.append(work)
        if storage.sideJob == nil { startNextSideJob() }
    }

    private func startNextSideJob() {
        storage.sideJob = nil
        guard !storage.sideQueue.isEmpty else { return }
        let work = storage.sideQueue.removeFirst()
        storage.sideJob = (emitJob(.side, work.operations), work)
    }
}
