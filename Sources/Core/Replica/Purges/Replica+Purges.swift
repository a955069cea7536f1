import Chunks
import DataFiles
import Diagnostics
import Members
import Raft
public import StateMachine

/// This node's part in purges: docs/internals/session-logs.md#purges.
struct PurgeUpkeep {
    /// The erasure of this node's files after one purge. A later purge waits for it, so that none starves.
    struct Erasure {
        enum Stage {
            case log
            /// These chunks may still reach the disk.
            case chunksInFlight([Chunk.ID])
            case garbage
            case leftovers(isListing: Bool)
            case done
        }

        let purge: PurgeProgress
        let begunAt: Instant
        /// Running etcd watches can read changes before this revision until they are released.
        let historyFloor: Int64
        var stage: Stage = .log
    }

    /// The state's mark, and the time at which this node first saw it as leader.
    fileprivate var mark: (index: LogIndex, since: Instant)?
    /// The reason why packs have kept deleted entries, and the time of the next attempt.
    fileprivate(set) var packs: (obstacle: String?, retryAt: Instant) = (nil, .zero)
    /// The last entry by which this leader has discarded an abandoned stage.
    fileprivate var lastDiscard: LogIndex = 0
    fileprivate(set) var erasure: Erasure?
    fileprivate(set) var status: PurgeStatus = PurgeStatus()
    fileprivate(set) var trouble: Trouble?
    fileprivate(set) var deadline: Instant = .zero
}

extension Replica {
    /// The purge that this node has completed and is reporting.
    public var completedPurge: PurgeProgress? {
        if case .done = purge.erasure?.stage { purge.erasure?.purge } else { nil }
    }

    /// Once a turn. It polls, so that other turns cost one comparison.
    func drivePurges(now: Instant, wallClock: UInt64) {
        guard now >= purge.deadline else { return }
        updateShippingHold(now: now)
        var isBusy = false
        if !isStopping, !limits.isRemoved {
            schedulePurge(now: now, wallClock: wallClock)
            driveErasure(now: now)
            isBusy = !isCorrupt && reclaimSpace(now: now) || stateMachine.purges.isRequested
            isBusy = isBusy || purge.erasure != nil && purge.status.leftovers.isEmpty
        }
        purge.trouble = purgeTrouble(now: now)
        purge.deadline = now.advanced(byMilliseconds: settings.purge.delayMilliseconds / (isBusy ? 50 : 5))
    }

    // MARK: The leader

    private func schedulePurge(now: Instant, wallClock: UInt64) {
        // A snapshot would keep an empty node from accepting an invitation.
        guard raft.isLeader, acceptsWrites, discovery.hasData || raft.configuration.members.count > 1 else {
            purge.packs = (nil, .zero)
            purge.lastDiscard = 0
            return purge.mark = nil
        }
        let mark = stateMachine.purges.mark
        if purge.mark?.index != mark.index { purge.mark = (mark.index, now) }
        let waited = now.milliseconds(since: purge.mark?.since ?? now)
        // A mark in the future is from a wrong clock.
        let isDue =
            max(wallClock, mark.timestamp) - min(wallClock, mark.timestamp) >= settings.purge.intervalMilliseconds
        let isNew = isDue || stateMachine.purges.requested > stateMachine.purges.evictedThrough
        let isUnfinished = stateMachine.purges.isRequested || purge.packs.obstacle != nil
        guard isNew || isUnfinished && now >= purge.packs.retryAt, waited >= settings.purge.delayMilliseconds,
            mayAttempt(.purge), now >= nextAttempt(of: .purge)
        else { return archiver.cancelPurgePass() }
        guard discardAbandonedStages(before: mark.index, waited: waited, now: now, wallClock: wallClock) else { return }
        followLeadership(now: now)
        guard let pass = archiver.rewritePacks(before: mark.index, in: stateMachine) else { return }
        let isPartial = pass.failure != nil
        purge.packs = (pass.failure, now.advanced(byMilliseconds: 2 * settings.purge.delayMilliseconds))
        guard isNew || !isPartial else { return }
        attempt(.purge, .purge(.run(mark: mark.index, includesHistory: true, isPartial: isPartial)), now: now)
    }

    /// A stage is abandoned if it has had no batch since the mark, nor for six purge delays.
    /// - Parameter waited: the milliseconds since this leader first saw the mark.
    /// - Returns: true once all stages have had a batch since the mark.
    private func discardAbandonedStages(before mark: LogIndex, waited: UInt64, now: Instant, wallClock: UInt64) -> Bool
    {
        guard stateMachine.lastApplied >= purge.lastDiscard else { return false }
        let timeout: UInt64 = 6 * settings.purge.delayMilliseconds
        let idle = stateMachine.stages(idleSince: mark, limit: 64)
        for stage in idle where waited >= timeout || wallClock - min(wallClock, stage.writtenAt) >= timeout {
            purge.lastDiscard = propose(stage.discard, now: now, wallClock: wallClock) ?? purge.lastDiscard
        }
        return idle.isEmpty
    }

    // MARK: Every member

    private func driveErasure(now: Instant) {
        let reported = stateMachine.purges[identity.instance]
        if let erasure = purge.erasure, erasure.purge.entry <= reported.entry {
            purge.erasure = nil
            purge.status = PurgeStatus()
            report(.info, "completed the purge at index \(erasure.purge.entry)")
            effects.append(.returnMemory)
        }
        let latest = stateMachine.purges.latest
        guard latest.entry > reported.entry else { return }
        // Only the operator can remove leftovers, so later purges do not wait for that.
        if purge.erasure == nil || purge.erasure?.purge != latest && !purge.status.leftovers.isEmpty {
            purge.erasure = PurgeUpkeep.Erasure(
                purge: latest, begunAt: purge.erasure?.begunAt ?? now, historyFloor: stateMachine.historyStatus.floor)
            purge.status = PurgeStatus()
        }
        guard let erasure = purge.erasure else { return }
        purge.status.obstacle = isCorrupt ? "its state is corrupt" : advance(erasure, after: reported, now: now)
    }

    /// - Returns: the reason why the purge is not complete here.
    private func advance(_ erasure: PurgeUpkeep.Erasure, after reported: PurgeProgress, now: Instant) -> String {
        switch erasure.stage {
        case .log:
            if let obstacle = removeFiles(through: erasure.purge.entry, now: now) { return obstacle }
            purge.erasure?.stage = .chunksInFlight(chunks.chunksInFlight)
        case .chunksInFlight(let ids):
            let remaining = ids.filter(chunks.isInFlight)
            purge.erasure?.stage = remaining.isEmpty ? .garbage : .chunksInFlight(remaining)
            guard remaining.isEmpty else { return "it is receiving heap contents" }
            chunks.purgeGarbage()
        case .garbage:
            if let obstacle = chunks.purgeObstacle(hasBackupPins: !stateMachine.backups.holds.isEmpty) {
                return obstacle
            }
            if stateMachine.historyStatus.evictedBytes > 0, stateMachine.keyspace.eventFloor < erasure.historyFloor {
                return "it keeps history for running etcd watches"
            }
            let includesHistory = erasure.purge.erasedThrough > reported.erasedThrough
            purge.erasure?.stage = includesHistory ? .leftovers(isListing: false) : .done
        case .leftovers(let isListing):
            if !isListing { effects.append(.findLeftovers) }
            purge.erasure?.stage = .leftovers(isListing: true)
            if let obstacle = leftoversObstacle { return obstacle }
        case .done:
            if mayAttempt(.purgeReport), now >= nextAttempt(of: .purgeReport) {
                attempt(.purgeReport, .purge(.report(identity.instance, erasure.purge)), now: now)
            }
            return "it is reporting to the leader"
        }
        return "it is checking its files"
    }

    func leftoversFound(_ paths: [String]) {
        guard case .leftovers = purge.erasure?.stage else { return }
        purge.status.leftovers = paths
        // `raftctl purge` stops waiting once it sees leftovers, so the reason cannot wait for the next poll.
        if let obstacle = leftoversObstacle { purge.status.obstacle = obstacle }
        purge.erasure?.stage = paths.isEmpty ? .done : .leftovers(isListing: false)
    }

    private var leftoversObstacle: String? {
        let paths = purge.status.leftovers.joined(separator: ", ")
        return paths.isEmpty ? nil : "a recovery or restore has left old data in \(paths), which you must remove"
    }

    private func purgeTrouble(now: Instant) -> Trouble? {
        if let reason = purge.packs.obstacle { return .packsNotErased(reason: reason) }
        guard let erasure = purge.erasure, let obstacle = purge.status.obstacle,
            now.milliseconds(since: erasure.begunAt) > settings.purge.intervalMilliseconds
        else { return nil }
        return .purgeOverdue(identity.nodeID, reason: obstacle)
    }
}
