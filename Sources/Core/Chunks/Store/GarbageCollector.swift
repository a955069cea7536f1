import Bytes
import DataFiles
import Raft
import ReplicaTypes
import StateMachine

/// The deletion of unused files. It runs in rounds, called sweeps, which the log orders
/// (docs/internals/heaps.md#garbage-collection).
struct GarbageCollector {
    /// The expiry of a backup's pin by this node's clock. Every member has one, so a leader change does not restart it.
    fileprivate struct PinTimer {
        /// The index of the last renewal, which identifies the pin.
        let renewedAt: UInt64
        var deadline: Instant
    }

    /// The most chunks that one turn checks.
    fileprivate static let maximumChecks: Int = 4096
    /// The time between two proposals to expire the same pin, in milliseconds.
    fileprivate static let expiryRetryMilliseconds: UInt64 = 5_000

    /// The last sweep that the ledger has seen; `nil` until the state has caught up after a start.
    fileprivate var sweep: UInt64?
    /// The garbage to check against that sweep next, and the shard of the ledger that follows it.
    fileprivate var candidates: [Chunk.ID] = []
    fileprivate var nextShard: Int = ChunkLedger.shardCount
    /// The time since which garbage has waited for the next sweep.
    fileprivate var garbageSince: Instant?
    fileprivate var pinTimers: [PinTimer] = []
    /// The chunks that running downloads pin.
    var downloads: [ContentsRequest.Transfer: [Chunk]] = [:]
    /// The revisions of the backups that this node streams.
    var pinnedRevisions: [UInt64] = []
    /// Sweeps are urgent up to this one, so that the space of deleted conversations returns soon.
    var urgentUntil: UInt64 = 0

    var hasCaughtUp: Bool { sweep != nil }

    mutating func unpin(_ revision: UInt64, sweep: UInt64) {
        if let place = pinnedRevisions.firstIndex(of: revision) { pinnedRevisions.remove(at: place) }
        urgentUntil = max(urgentUntil, sweep + 1)
    }
}

extension ChunkStore {
    func driveGarbageCollection(_ view: ClusterView) {
        let sweep: UInt64 = view.sweep
        if !collector.hasCaughtUp {
            // Marks are not on disk. Every promise of an earlier process is of a sweep that was committed by then.
            guard view.hasCaughtUp else {
                if ledger.count > 0 { wake(at: view.now.advanced(byMilliseconds: 100)) }
                return
            }
            ledger.markAll(sweep)
        }
        if collector.sweep != sweep {
            let inUse: [[Chunk]] = collector.downloads.values + uploads.all.map(\.chunks)
            for chunk in inUse.joined() { ledger.mark(chunk.id, sweep) }
            collector.candidates = []
            collector.nextShard = 0
            collector.sweep = sweep
            collector.garbageSince = nil
        }
        proposeSweep(view)
    }

    /// Any node with garbage proposes the next sweep. Of several proposals, the first counts.
    private func proposeSweep(_ view: ClusterView) {
        guard ledger.garbageBytes > 0, !view.isStopping, !view.isCorrupt(identity.instance), !view.isRemoved else {
            return collector.garbageSince = nil
        }
        var interval: UInt64 = settings.contents.sweepMilliseconds
        if isSpaceShort(now: view.now) || ledger.hasGarbageToPurge || view.sweep < collector.urgentUntil {
            interval = min(interval, settings.contents.urgentSweepMilliseconds)
        }
        var since: Instant = collector.garbageSince ?? view.now
        if view.now.milliseconds(since: since) >= interval {
            if view.contentsObstacle == nil { emit(.maintain(.contents(.sweep(after: view.sweep)))) }
            since = view.now
        }
        collector.garbageSince = since
        wake(at: since.advanced(byMilliseconds: interval))
    }

    private func isSpaceShort(now: Instant) -> Bool {
        let wasShort: Bool? = writer.shortage.map {
            now.milliseconds(since: $0.at) < settings.contents.sweepMilliseconds
        }
        return wasShort == true || ledger.usedBytes >= settings.contents.maxSize / 4 * 3
    }

    /// Takes the chunks whose files are to be deleted now out of the ledger. A corrupt state deletes nothing.
    func takeGarbage(atMost limit: Int, _ view: ClusterView) -> [Chunk.ID] {
        guard let sweep = collector.sweep, !view.isCorrupt(identity.instance) else { return [] }
        var taken: [Chunk.ID] = []
        var checks: Int = 0
        let hasSpace: Bool = !isSpaceShort(now: view.now) && UInt64(ledger.garbageBytes) <= freeDiskBytes
        while taken.count < limit, checks < GarbageCollector.maximumChecks, let id = takeCandidate() {
            checks += 1
            guard ledger.isRemovable(id, at: sweep, pins: view.state.backups.holds) else { continue }
            guard !ledger.wasInUse(id, atAnyOf: collector.pinnedRevisions) else { continue }
            if hasSpace, let shippedThrough, ledger.wasAdded(id, after: shippedThrough) { continue }
            invariant(ledger[id]?.references == 0 && !view.state.contents.hasPack(id), "the chunk \(id) is in use")
            ledger.change(id) { $0.file = .absent }
            taken.append(id)
        }
        if checks == GarbageCollector.maximumChecks { wake() }
        return taken
    }

    private func takeCandidate() -> Chunk.ID? {
        while collector.candidates.isEmpty, collector.nextShard < ChunkLedger.shardCount {
            collector.candidates = ledger.garbage(inShard: collector.nextShard)
            collector.nextShard += 1
        }
        return collector.candidates.popLast()
    }

    /// As leader, proposes to expire each backup's pin that was not renewed in time.
    func expireBackupPins(_ view: ClusterView) {
        collector.pinTimers = view.state.backups.holds.map { pin in
            let deadline: Instant = view.now.advanced(byMilliseconds: settings.contents.backupHoldMilliseconds)
            var timer: GarbageCollector.PinTimer =
                collector.pinTimers.first { $0.renewedAt == pin.renewedAt }
                ?? GarbageCollector.PinTimer(renewedAt: pin.renewedAt, deadline: deadline)
            if view.now >= timer.deadline {
                if view.leader == identity.instance, !view.isStopping {
                    emit(.maintain(.backup(.expire(id: pin.id, renewedAt: pin.renewedAt))))
                }
                timer.deadline = view.now.advanced(byMilliseconds: GarbageCollector.expiryRetryMilliseconds)
            }
            wake(at: timer.deadline)
            return timer
        }
    }
}
