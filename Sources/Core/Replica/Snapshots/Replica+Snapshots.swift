import Bytes
import Chunks
import Compaction
import Diagnostics
import Links
public import Raft
import StateMachine

extension Replica {
    /// The position of the snapshot that is durable here; `.zero` without one.
    public var snapshotPosition: LogPosition { snapshots.newest?.position ?? .zero }

    /// The reason why the log does not become shorter, or why this node cannot take the leader's snapshot; `nil` if all is well.
    public var snapshotTrouble: String? { snapshots.trouble ?? receiverTrouble }

    private var receiverTrouble: String? { receiver.obstacle(lastApplied: stateMachine.lastApplied) }

    /// True if a purge, a follower, a full disk or a shutdown waits for a snapshot or for the removal of old files.
    /// The owner must then not pace them.
    public var isCompactionUrgent: Bool {
        // An abandoned transfer leaves its file behind, also after the node has caught up from the log.
        let isReceiving = receiver.isInstalling || receiver.index > stateMachine.lastApplied
        return purges.awaitsCompaction || isStopping || isDiskFull || storage.lacksNextSegment
            || snapshots.trouble != nil
            || snapshots.isDamaged || isReceiving || !sender.transfers.isEmpty
    }

    /// Begins a snapshot when one is due, and has it written when its entries are durable.
    func makeSnapshot(now: Instant) {
        guard !receiver.isInstalling, !isStopping else { return }
        if snapshots.isFree(now: now), isSnapshotDue { snapshots.begin(stateMachine) }
        guard snapshots.hasWork else { return }
        if let writer = snapshots.takeWriter(durable: raft.persistedIndex) {
            effects.append(.writeSnapshot(writer))
        }
        for stored in snapshots.takeUnneeded(inUse: sender.transfers.map(\.snapshot)) {
            emitJob(.side, [.remove(path: stored.path), .syncDirectory(path: SnapshotFile.directory)])
        }
    }

    /// True if a snapshot is due: enough entries were applied, and the log since the last snapshot has outgrown that. Large entries
    /// make one due by their size, before they are many, and so does a lack of space if segments could be removed. A snapshot that has
    /// failed is due as soon as there is something to write, so that its error does not stay.
    ///
    /// A start repeats the work of the entries. So work beyond one unit for each counts as that many ordinary entries.
    var isSnapshotDue: Bool {
        let applied = stateMachine.lastApplied - snapshots.newestIndex
        guard applied > 0, !snapshots.isDamaged else { return snapshots.isDamaged }
        if snapshots.trouble != nil || snapshots.newestIndex < purges.cleanup.snapshotIndex { return true }
        if isDiskFull || (storage.lacksNextSegment || receiverTrouble != nil) && log.isWorthCompacting,
            log.segmentCount(through: stateMachine.lastApplied) > log.segmentCount(through: snapshots.newestIndex)
        {
            return true
        }
        let work = max(applied, stateMachine.work - snapshots.coveredWork)
        let isMuch = work >= settings.snapshotEntries
        let limit = settings.snapshotLogBytes ?? 4 * settings.log.segmentSize
        // Most often the whole log is too small.
        guard isMuch || log.bytesOnDisk > limit else { return false }
        let behind = log.bytes(after: snapshots.newestIndex)
        let weight = max(behind, (work - applied) * Self.ordinaryEntryBytes)
        return (isMuch || behind > limit) && weight > Self.logBytes(dueAfter: snapshots.newest?.size ?? 0)
    }

    private static let ordinaryEntryBytes: UInt64 = 256

    /// The log that must follow a snapshot of this size: twice as much, which halves the cost of snapshots, but at most
    /// 512 MiB more, since a start replays it.
    static func logBytes(dueAfter size: UInt64) -> UInt64 { size + min(size, 512 << 20) }

    func snapshotWritten(_ result: SnapshotWriter.Result, now: Instant) {
        let stored = Snapshots.Stored(
            position: result.position, path: result.path, size: result.size, checksum: result.checksum)
        guard snapshots.finishWriting(result.id), snapshots.add(written: stored) else { return }
        report(.info, "snapshot of index \(result.position.index): \(result.size) bytes")
        restartTransfersThatHoldTooMuch(now: now)
    }

    func snapshotNotWritten(_ id: UInt64, reason: String, now: Instant) {
        guard snapshots.finishWriting(id) else { return }
        if snapshots.trouble == nil {
            report(
                .warning, "cannot write a snapshot, so the log grows: \(reason). Retrying until it succeeds")
        }
        snapshots.failed(
            "cannot write a snapshot: \(reason)",
            retryAt: now.advanced(byMilliseconds: settings.stallRetryMilliseconds),
            isRemovingFiles: storage.isRemovingFiles)
        guard snapshots.isRetrying else { return }
        // Frees what it can for the next attempt.
        restartTransfersThatHoldTooMuch(now: now)
        if receiver.isIdle { updateReceiver(now: now) { $0.discard() } }
    }
}

// MARK: Compaction: the log before a durable snapshot is removed, a segment file at a time

extension Replica {
    /// Removes the segments that nobody needs. Only between two log jobs: a job under way may still cut the end of a segment.
    func compactLog(now: Instant) {
        guard disk.inFlight == nil, !receiver.isInstalling, let newest = snapshots.newest, log.segmentCount > 1,
            log.hasFiles(through: newest.position.index)
        else { return }
        let retained: LogIndex = min(retainedIndex(newest, now: now), chunks.shippedThrough ?? .max)
        let operations = log.compact(through: min(newest.position.index, retained))
        guard !operations.isEmpty else { return }
        emitJob(.side, operations)
        let base = log.firstIndex - 1
        guard base > raft.log.base.index else { return }
        guard let term = raft.log.term(at: base) else {
            invariantFailure("the log was compacted through \(base), beyond its end \(raft.log.lastIndex)")
        }
        raft.step(.compacted(LogPosition(index: base, term: term)), now: now)
    }

    /// The index from which on a follower still needs the log: one that is being sent a snapshot, or one that lags a little and would
    /// need a snapshot otherwise. A bounded part of the log is kept for them.
    func retainedIndex(_ newest: Snapshots.Stored, now: Instant) -> LogIndex {
        guard raft.isLeader else { return .max }
        let lagging = raft.progress.lazy.filter {
            $0.state != .snapshot && $0.matchIndex >= self.purges.cleanup.releasedIndex
                && (!self.raft.isSilent($0.number, now: now) || self.links[$0.instance]?.isSlow(now: now) == true)
        }.map { (index: $0.matchIndex, limit: self.retainedBytes(of: newest)) }
        let needed =
            sender.transfers.map { (index: $0.snapshot.position.index, limit: retainedBytes(of: $0)) } + lagging
        return needed.filter { log.bytes(after: $0.index) <= $0.limit }.map(\.index).min() ?? .max
    }

    /// The size of the log that is kept for followers behind a snapshot, in bytes; none if the node needs the space.
    func retainedBytes(of snapshot: Snapshots.Stored) -> UInt64 {
        if snapshots.isRetrying || storage.lacksNextSegment && log.room < settings.log.segmentSize / 2 { return 0 }
        return 2 * max(snapshot.size, settings.log.segmentSize)
    }
}
