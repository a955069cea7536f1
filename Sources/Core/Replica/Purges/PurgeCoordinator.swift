import Chunks
import Compaction
import DataFiles
import Diagnostics
import Raft
import StateMachine

/// This node's part in purges: docs/internals/session-logs.md.
///
/// A leader decides when to log the next purge. Every member then erases the deleted data from its files, and reports
/// that. The coordinator polls, so that other turns cost one comparison.
struct PurgeCoordinator {
    /// The node's state at the time of a call.
    struct View {
        let now: Instant
        let settings: ReplicaSettings
        let identity: Identity
        let state: StateMachine
        let log: SegmentedLog
        let persistedIndex: LogIndex
        /// The index after which followers still need the log.
        let retainedIndex: LogIndex
        /// The index after which a continuous backup still needs the log.
        let shippedIndex: LogIndex
        let snapshots: Snapshots
        let receiver: SnapshotReceiver
        let storage: Storage
        let isCorrupt: Bool
    }

    enum Output {
        case report(String)
        case write(OwnWrite, Operation)
        /// Propose the removal of an abandoned stage, and pass the entry's index to `discardProposed`.
        case discardStage(Operation)
        /// Have the archiver rewrite the packs before this index, and pass its final result to `packsRewritten`.
        case rewritePacks(before: LogIndex, isNew: Bool)
        case cancelPackRewrite
        /// End the current log segment, so that it can be removed.
        case closeSegment
        case discardReceivedSnapshot
        /// Its result goes to `leftoversFound`.
        case findLeftovers
        case returnMemory
    }

    /// The erasure of this node's files after one purge. A later purge waits for it, so that none starves.
    private struct Erasure {
        enum Stage {
            case log
            /// These chunks may still reach the disk.
            case chunksInFlight([Chunk.ID])
            case garbage
            case leftovers(isListing: Bool)
            case done
        }

        let purge: PurgeProgress
        let start: Instant
        /// Running etcd watches can read changes before this revision until they are released.
        let historyFloor: Int64
        var stage = Stage.log
    }

    /// The time of the next poll.
    private(set) var deadline = Instant.zero
    /// The progress of this node's erasure, for `raftctl purge`.
    private(set) var status = PurgeStatus()
    private(set) var trouble: Trouble?
    private(set) var cleanup = Cleanup()
    /// The reason why packs have kept deleted entries; `nil` if the last rewrite was complete.
    private(set) var packObstacle: String?
    /// The time at which an incomplete rewrite of packs is repeated.
    private var packRetry = Instant.zero
    /// The index of the state's mark, and the time at which this node first saw it as leader.
    private var mark: (index: LogIndex, since: Instant)?
    /// The last entry by which this leader has discarded an abandoned stage.
    private var lastDiscard: LogIndex = 0
    private var erasure: Erasure?
    private var outputs: [Output] = []
    private let chunks: ChunkStore

    init(chunks: ChunkStore) { self.chunks = chunks }

    var isErasing: Bool { erasure != nil }
    /// True while a purge or a cleanup waits for the removal of segments and snapshots.
    var awaitsCompaction: Bool { if case .log = erasure?.stage { true } else { cleanup.target != nil } }
    /// The purge that this node has completed and is reporting.
    var completed: PurgeProgress? { if case .done = erasure?.stage { erasure?.purge } else { nil } }

    mutating func takeOutputs() -> [Output] { exchange(&outputs, with: []) }

    /// Ends a poll, and schedules the next one.
    /// - Parameter isActive: false on a node that is shutting down or was removed.
    mutating func endPoll(_ view: View, isActive: Bool) {
        let isBusy =
            cleanup.target != nil && !view.isCorrupt || view.state.purges.isRequested
            || erasure != nil && status.leftovers.isEmpty
        deadline = view.now.advanced(
            byMilliseconds: view.settings.purge.delayMilliseconds / (isActive && isBusy ? 50 : 5))
        if let packObstacle {
            trouble = .packsNotErased(reason: packObstacle)
        } else if let erasure, let obstacle = status.obstacle,
            view.now.milliseconds(since: erasure.start) > view.settings.purge.intervalMilliseconds
        {
            trouble = .purgeOverdue(view.identity.nodeID, reason: obstacle)
        } else {
            trouble = nil
        }
    }

    // MARK: The leader

    /// Forgets the leader's state, on a node that may not log purges.
    mutating func resetSchedule() { (mark, lastDiscard, packObstacle, packRetry) = (nil, 0, nil, .zero) }

    /// Prepares the next purge, if one is due.
    /// - Parameter mayWrite: true if a purge could be proposed now.
    mutating func schedule(_ view: View, mayWrite: Bool, wallClock: UInt64) {
        let purges = view.state.purges
        if mark?.index != purges.mark.index { mark = (purges.mark.index, view.now) }
        let waited = view.now.milliseconds(since: mark?.since ?? view.now)
        // A mark in the future is from a wrong clock.
        let age = max(wallClock, purges.mark.timestamp) - min(wallClock, purges.mark.timestamp)
        let isNew = age >= view.settings.purge.intervalMilliseconds || purges.requested > purges.evictedThrough
        let isUnfinished = purges.isRequested || packObstacle != nil
        guard isNew || isUnfinished && view.now >= packRetry, waited >= view.settings.purge.delayMilliseconds, mayWrite
        else { return outputs.append(.cancelPackRewrite) }
        guard view.state.lastApplied >= lastDiscard else { return }
        // A stage is abandoned if it has had no batch since the mark, nor for six purge delays.
        let timeout = 6 * view.settings.purge.delayMilliseconds
        let idle = view.state.stages(idleSince: purges.mark.index, limit: 64)
        for stage in idle where waited >= timeout || wallClock - min(wallClock, stage.writtenAt) >= timeout {
            outputs.append(.discardStage(stage.discard))
        }
        if idle.isEmpty { outputs.append(.rewritePacks(before: purges.mark.index, isNew: isNew)) }
    }

    mutating func discardProposed(at index: LogIndex) { lastDiscard = index }

    /// Logs the purge.
    /// - Parameters:
    ///   - isNew: false if this was another attempt for a purge that is already logged.
    ///   - failure: the reason why some packs have kept deleted entries.
    mutating func packsRewritten(before mark: LogIndex, isNew: Bool, failure: String?, _ view: View) {
        packObstacle = failure
        packRetry = view.now.advanced(byMilliseconds: 2 * view.settings.purge.delayMilliseconds)
        guard isNew || failure == nil else { return }
        outputs.append(.write(.purge, .purge(.run(mark: mark, includesHistory: true, isPartial: failure != nil))))
    }

    // MARK: Every member

    /// Continues to erase what the latest purge covers.
    /// - Parameter mayReport: true if the report of a complete erasure could be proposed now.
    mutating func erase(_ view: View, mayReport: Bool) {
        let reported = view.state.purges[view.identity.instance]
        if let entry = erasure?.purge.entry, entry <= reported.entry {
            erasure = nil
            status = PurgeStatus()
            outputs += [.report("completed the purge at index \(entry)"), .returnMemory]
        }
        let latest = view.state.purges.latest
        guard latest.entry > reported.entry else { return }
        // Only the operator can remove leftovers, so later purges do not wait for that.
        if erasure == nil || erasure?.purge != latest && !status.leftovers.isEmpty {
            erasure = Erasure(
                purge: latest, start: erasure?.start ?? view.now, historyFloor: view.state.historyStatus.floor)
            status = PurgeStatus()
        }
        guard let erasure else { return }
        status.obstacle =
            view.isCorrupt ? "its state is corrupt" : advance(erasure, after: reported, mayReport: mayReport, view)
    }

    mutating func reclaimSpace(_ view: View) { if !view.isCorrupt { cleanup.reclaimSpace(view, outputs: &outputs) } }

    /// - Returns: the reason why the purge is not complete here.
    private mutating func advance(_ current: Erasure, after reported: PurgeProgress, mayReport: Bool, _ view: View)
        -> String
    {
        switch current.stage {
        case .log:
            if let obstacle = cleanup.removeFiles(through: current.purge.entry, view, outputs: &outputs) {
                return obstacle
            }
            erasure?.stage = .chunksInFlight(chunks.chunksInFlight)
        case .chunksInFlight(let ids):
            let remaining = ids.filter(chunks.isInFlight)
            erasure?.stage = remaining.isEmpty ? .garbage : .chunksInFlight(remaining)
            guard remaining.isEmpty else { return "it is receiving heap contents" }
            chunks.purgeGarbage()
        case .garbage:
            if let obstacle = chunks.purgeObstacle(hasBackupPins: !view.state.backups.holds.isEmpty) { return obstacle }
            if view.state.historyStatus.evictedBytes > 0, view.state.keyspace.eventFloor < current.historyFloor {
                return "it keeps history for running etcd watches"
            }
            let includesHistory = current.purge.erasedThrough > reported.erasedThrough
            erasure?.stage = includesHistory ? .leftovers(isListing: false) : .done
        case .leftovers(let isListing):
            if !isListing { outputs.append(.findLeftovers) }
            erasure?.stage = .leftovers(isListing: true)
            if let obstacle = leftoversObstacle { return obstacle }
        case .done:
            if mayReport {
                outputs.append(.write(.purgeReport, .purge(.report(view.identity.instance, current.purge))))
            }
            return "it is reporting to the leader"
        }
        return "it is checking its files"
    }

    mutating func leftoversFound(_ paths: [String]) {
        guard case .leftovers = erasure?.stage else { return }
        status.leftovers = paths
        // `raftctl purge` stops waiting once it sees leftovers, so the reason cannot wait for the next poll.
        if let obstacle = leftoversObstacle { status.obstacle = obstacle }
        erasure?.stage = paths.isEmpty ? .done : .leftovers(isListing: false)
    }

    private var leftoversObstacle: String? {
        let paths = status.leftovers.joined(separator: ", ")
        return paths.isEmpty ? nil : "a recovery or restore has left old data in \(paths), which you must remove"
    }
}
