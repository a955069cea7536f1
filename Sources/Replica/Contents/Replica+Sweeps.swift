import Raft
import StateMachine

/// The removal of garbage, ordered by the log and by no clock: docs/decisions/0029-numbered-sweeps.md.
struct Sweeps {
    /// The last sweep that the books have seen; `nil` until the state has all that was committed before this process began.
    fileprivate var seen: UInt64?
    /// The garbage that is checked against that sweep next, and the shard of the ledger that follows it.
    fileprivate var candidates: [Chunk.ID] = []
    fileprivate var nextShard: Int = ChunkLedger.shardCount
    /// The time since which garbage has waited for the next sweep.
    fileprivate var garbageSince: Instant?
    /// The chunks of running downloads.
    var spared: [ContentsRequest.Transfer: [Chunk]] = [:]
    /// The revisions of the backups that this node streams.
    var heldRevisions: [UInt64] = []
    /// Sweeps are urgent up to this one, so that the space of deleted conversations returns soon.
    var urgentUntil: UInt64 = 0

    /// The most chunks that one turn checks.
    fileprivate static let maximumLooks: Int = 4096

    var hasCaughtUp: Bool { seen != nil }
}

extension Replica {
    func driveSweeps(now: Instant) {
        let sweep = stateMachine.contents.sweep
        if !contents.sweeps.hasCaughtUp {
            // Marks are not on the disk. Every promise of an earlier process is of a sweep that was committed then.
            guard isStateOfThisProcess else {
                if contents.ledger.count > 0 { contents.wake(at: now.advanced(byMilliseconds: 100)) }
                return
            }
            contents.ledger.markGarbage(sweep)
        }
        if contents.sweeps.seen != sweep {
            let inUse = contents.sweeps.spared.values + contents.uploads.all.map(\.chunks)
            for chunk in inUse.joined() { contents.ledger.mark(chunk.id, sweep) }
            contents.sweeps.candidates = []
            contents.sweeps.nextShard = 0
            (contents.sweeps.seen, contents.sweeps.garbageSince) = (sweep, nil)
        }
        proposeSweep(after: sweep, now: now)
    }

    /// True if the state has all that was committed before this process began.
    private var isStateOfThisProcess: Bool {
        freshness.hasCaughtUp
            || raft.isLeader && raft.hasCommittedInTerm && stateMachine.lastApplied >= raft.commitIndex
    }

    /// Any node with garbage asks for the next sweep. Of several that do, the first counts.
    private func proposeSweep(after sweep: UInt64, now: Instant) {
        guard contents.ledger.garbageBytes > 0, !isStopping, !isCorrupt, !admission.isRemoved else {
            return contents.sweeps.garbageSince = nil
        }
        var interval = settings.contents.sweepMilliseconds
        if isRoomShort(now: now) || contents.ledger.hasGarbageToPurge || sweep < contents.sweeps.urgentUntil {
            interval = min(interval, settings.contents.urgentSweepMilliseconds)
        }
        var since = contents.sweeps.garbageSince ?? now
        if now.milliseconds(since: since) >= interval {
            if mayLog(format: .upgrades) { startWrite(.contents(.sweep(after: sweep)), now: now) }
            since = now
        }
        contents.sweeps.garbageSince = since
        contents.wake(at: since.advanced(byMilliseconds: interval))
    }

    private func isRoomShort(now: Instant) -> Bool {
        let wasShort = contents.writer.shortage.map {
            now.milliseconds(since: $0.at) < settings.contents.sweepMilliseconds
        }
        return wasShort == true || contents.ledger.usedBytes >= settings.contents.maxSize / 4 * 3
    }

    /// Takes chunks off the books whose files are to go now. A node whose state is wrong removes nothing.
    func takeSwept(atMost limit: Int) -> [Chunk.ID] {
        guard let sweep = contents.sweeps.seen, !isCorrupt else { return [] }
        var taken: [Chunk.ID] = []
        var looks: Int = 0
        while taken.count < limit, looks < Sweeps.maximumLooks, let id = takeSweepCandidate() {
            looks += 1
            guard contents.ledger.isRemovable(id, at: sweep, holds: stateMachine.backups.holds) else { continue }
            guard !contents.ledger.wasInUse(id, atAnyOf: contents.sweeps.heldRevisions) else { continue }
            contents.ledger.change(id) { $0.file = .absent }
            taken.append(id)
        }
        if looks == Sweeps.maximumLooks { contents.wake() }
        return taken
    }

    private func takeSweepCandidate() -> Chunk.ID? {
        while contents.sweeps.candidates.isEmpty, contents.sweeps.nextShard < ChunkLedger.shardCount {
            contents.sweeps.candidates = contents.ledger.garbage(inShard: contents.sweeps.nextShard)
            contents.sweeps.nextShard += 1
        }
        return contents.sweeps.candidates.popLast()
    }
}
