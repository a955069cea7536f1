import Bytes
import Chunks
import Compaction
import Diagnostics
public import Raft
import StateMachine

/// The replacement of a small file.
struct SideWork {
    let operations: [DiskOperation]
    /// True if the node restarts once the file is durable.
    var restarts: Bool = false
}

/// The state of this node's disk, and the jobs that wait for space on it.
struct Storage {
    /// The rest of a job that met a full disk.
    struct Stall {
        let job: DiskJob
        let retryAt: Instant
    }

    /// The reason for which the disk is not healthy, for people.
    var reason = ""
    /// The free bytes that the file system reported when a write last failed, if they should have sufficed.
    /// `nil` once nothing waits for space.
    var unusableBytes: UInt64?
    /// The jobs that the disk is performing, by id; looked up.
    var running: [DiskJob.ID: DiskJob] = [:]
    var stalls: [Stall] = []
    /// The job of the log class that has stalled, until it is done.
    var stalledLogJob: DiskJob.ID?
    /// The job that makes the next log segment, while it runs.
    var preparationJob: DiskJob.ID?
    /// True if the next segment is missing because its space is kept for a snapshot.
    private(set) var isReserving = false
    /// True if, since the disk has counted as full, more entries have waited for it than the log may grow by.
    var isOverrun = false
    /// True if the node holds back entries for the sake of its next snapshot, which takes only a moment.
    var protectsSnapshot: Bool { isReserving || isOverrun }
    /// True if the last attempt to make the next segment failed, and the time of the next one.
    private(set) var lacksNextSegment = false
    private(set) var preparationRetryAt = Instant.zero
    private var preparationFailures = 0
    /// The job that replaces a small file, and those that wait for it. One at a time: a second one could overtake a stalled one.
    var sideJob: (id: DiskJob.ID, work: SideWork)?
    var sideQueue = Deque<SideWork>()

    /// The next segment could not be made. Each attempt fills the space that is left, so the pauses grow, up to eight times the first.
    mutating func preparationFailed(now: Instant, pauseMilliseconds: UInt64) {
        lacksNextSegment = true
        isReserving = false
        preparationRetryAt = now.advanced(byMilliseconds: pauseMilliseconds << min(preparationFailures, 3))
        preparationFailures += 1
    }

    /// Such an attempt writes nothing, so it is repeated often.
    mutating func preparationWithheld(_ job: DiskJob.ID, now: Instant) {
        running[job] = nil
        preparationJob = nil
        reason = "the remaining space is kept for a snapshot"
        lacksNextSegment = true
        isReserving = true
        preparationRetryAt = now.advanced(byMilliseconds: 50)
    }

    /// True while segments or snapshots are being removed.
    var isRemovingFiles: Bool {
        running.values.contains { job in
            if case .remove? = job.operations.first { job.jobClass == .side } else { false }
        }
    }

    mutating func preparationFinished() {
        isReserving = false
        lacksNextSegment = false
        preparationFailures = 0
    }
}

extension Replica {
    /// The state of this node's disk.
    public var storageState: StorageState { raft.storage }

    /// The reason for which it is not healthy; `nil` if it is.
    public var storageTrouble: String? { storageState == .healthy ? nil : storage.reason }

    /// True while the disk has no space for more entries.
    var isDiskFull: Bool { storageState == .full }

    // MARK: Stalls

    /// The disk has no space for the rest of a job. The rest is tried again every second, so that nothing is lost and nobody has to restart
    /// the node.
    func diskStalled(_ id: DiskJob.ID, _ completed: Int, reason: String, now: Instant) {
        guard let job = storage.running.removeValue(forKey: id), completed < job.operations.count else {
            invariantFailure("disk job \(id) has stalled, but has nothing left to do")
        }
        let retryAt = now.advanced(byMilliseconds: settings.stallRetryMilliseconds)
        switch job.jobClass {
        case .preparation where id == storage.preparationJob:
            storage.preparationJob = nil
            storage.preparationFailed(now: now, pauseMilliseconds: settings.stallRetryMilliseconds)
            storage.reason = reason
            // A part of a segment only takes space.
            let cleanUp = log.preparationFailed()
            if completed > 0, !cleanUp.isEmpty { emitJob(.preparation, cleanUp) }
        case .contents: stepChunks(.diskStalled(job.operations, completed: completed, reason: reason), now: now)
        case .bulk:
            updateReceiver(now: now) {
                $0.jobStalled(
                    job.operations, completed: completed, reason: reason, lastApplied: stateMachine.lastApplied)
            }
        // Another preparation job is one that removes a file: some file systems need space for that, too.
        case .log, .side, .preparation:
            if job.jobClass == .log {
                storage.stalledLogJob = id
                storage.reason = reason
                // It cannot be installed before this job ends.
                if receiver.isIdle || receiver.isReady { updateReceiver(now: now) { $0.discard() } }
            }
            let rest = DiskJob(id: id, jobClass: job.jobClass, operations: Array(job.operations[completed...]))
            storage.stalls.append(Storage.Stall(job: rest, retryAt: retryAt))
        }
    }

    /// Records whether the reported free space explains a write's failure.
    func noteLackOfSpace(reportedFreeBytes free: UInt64) {
        // No write is larger than a segment, and a full file system may still report a few MiB.
        guard free >= settings.log.segmentSize + (16 << 20) else { return storage.unusableBytes = nil }
        if storage.unusableBytes == nil { report(.warning, "\(Trouble.diskQuota(identity.nodeID, freeBytes: free))") }
        storage.unusableBytes = free
    }

    /// Gives the disk the jobs again whose pause is over.
    private func retryStalls(now: Instant) {
        guard !storage.stalls.isEmpty else { return }
        for stall in storage.stalls where stall.retryAt <= now {
            storage.running[stall.job.id] = stall.job
            if stall.job.id == disk.inFlight?.id { disk.restarted(now: now) }
            effects.append(.disk(stall.job))
        }
        storage.stalls.removeAll { $0.retryAt <= now }
    }

    // MARK: State

    /// Retries jobs that have stalled, and tells the engine when the state of the disk changes. Once a turn.
    func watchStorage(now: Instant) {
        if storage.unusableBytes != nil, !storage.lacksNextSegment, storage.stalledLogJob == nil,
            storage.stalls.isEmpty, snapshotTrouble == nil
        {
            storage.unusableBytes = nil
        }
        retryStalls(now: now)
        let state = currentStorageState(now: now)
        if state != storageState {
            if state != .full { storage.isOverrun = false }
            raft.step(.storage(state), now: now)
            reportStorage()
            answerReads(now: now)
        }
    }

    private func currentStorageState(now: Instant) -> StorageState {
        let queued = disk.byteCount
        let isOverrun = queued > 0 && log.isOverrun(byQueuedBytes: queued, spareBytes: chunks.freeDiskBytes)
        if isOverrun { storage.isOverrun = true }
        // The space in the present segment and in the one made ahead is reserved already.
        let isShort = storage.lacksNextSegment && log.room < log.minimumRoom
        // No snapshot can cover a segment before its entries are committed, and that may take an election.
        let awaitsCommit = isShort && log.isWorthCompacting && log.segmentCount(through: raft.commitIndex) == 0
        if isShort && !awaitsCommit || storage.stalledLogJob != nil { return .full }
        if let job = disk.inFlight, now.milliseconds(since: job.since) >= settings.hangMilliseconds {
            storage.reason = "a write to the log is taking longer than \(settings.hangMilliseconds) ms"
            return .hung
        }
        guard isOverrun else { return .healthy }
        storage.reason = "the entries that wait for it need the remaining space"
        return .full
    }

    private func reportStorage() {
        switch storageState {
        case .healthy: report(.info, "the disk of this node accepts writes again")
        case .full:
            report(.warning, "\(Trouble.diskFull(identity.nodeID)) \(Printable.parenthesized(storage.reason))")
        case .hung: report(.warning, "\(Trouble.diskHangs(identity.nodeID)) \(Printable.parenthesized(storage.reason))")
        }
    }

    /// The time at which a job is retried, or the one under way counts as hung.
    var storageDeadline: Instant {
        var deadline = storage.stalls.reduce(Instant.never) { min($0, $1.retryAt) }
        if storage.lacksNextSegment, storage.preparationJob == nil {
            deadline = min(deadline, storage.preparationRetryAt)
        }
        if let job = disk.inFlight, storageState == .healthy {
            deadline = min(deadline, job.since.advanced(byMilliseconds: settings.hangMilliseconds))
        }
        return deadline
    }
}
