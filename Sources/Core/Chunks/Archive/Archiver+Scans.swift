import DataFiles
import Diagnostics
import Raft
import StateMachine

// The choice of the logs to archive and the packs to rewrite.
extension Archiver {
    /// The disk space that archiving may still take. The last tenth is for rewriting, by which deletions free space.
    private var freeBytes: Int { store.capacity / 10 * 9 - store.ledger.liveBytes }

    /// False if this node could not archive as the leader.
    public var hasSpace: Bool { freeBytes > 0 }

    private var spaceObstacle: String? {
        hasSpace ? nil : "\(store.identity.nodeID) uses 90 % of its disk space or --max-contents-size"
    }

    /// True if space has run out. A pack is then rewritten for even a few deleted entries, and a majority suffices.
    func isFull(now: Instant) -> Bool {
        let rejectedAt: Instant? = store.uploads.rejectedAt
        return freeBytes <= 0
            || rejectedAt.map { now.milliseconds(since: $0) < settings.contents.sweepMilliseconds } ?? false
    }

    /// - Returns: true if it has started a scan.
    mutating func scanLogs(_ turn: Turn) -> Bool {
        let idle: UInt64? = settings.archive.idleMilliseconds
        let limits: ArchiveLimits = settings.archive.limits
        guard settings.archive.isEnabled, logs.queue.isEmpty, isUnderPressure || idle != nil else { return false }
        guard turn.view.state.archivableBytes > 0 || limits.takesShortTails else {
            demand = 0
            obstacle = nil
            return false
        }
        let due: Instant = isUnderPressure ? logs.next : max(logs.next, logs.nextIdle)
        guard turn.now >= due else {
            wake(at: due)
            return false
        }
        if let spaceObstacle {
            noteObstacle(spaceObstacle, now: turn.now)
            return false
        }
        guard isUrgent(turn) || !turn.lacksVoter else { return false }
        logs.nextIdle = turn.now.advanced(byMilliseconds: min((idle ?? 0) / 4, 60_000))
        let wallClock: UInt64 = turn.leadership.wallClock
        let time: UInt64 = idle.map { $0 == 0 ? .max : wallClock - min(wallClock, $0) } ?? 0
        let bytes: Int = isUnderPressure ? excessBytes(turn) + turn.stateBytes(percent: 1) : 0
        start(.chooseLogs(turn.view.state.sessionArchive, freeing: bytes, changedBefore: time, limits), now: turn.now)
        return true
    }

    /// - Returns: true if it has started a scan.
    mutating func scanPacks(_ turn: Turn) -> Bool {
        let packCount: Int = turn.view.state.contents.packCount
        let hasWarning: Bool = store.archiveTrouble(hasPacks: packCount > 0) != nil
        let percent: Int = purgePass != nil ? 100 : isFull(now: turn.now) ? 99 : hasWarning ? 90 : 50
        let figures: [Int] = [packCount, turn.view.state.archivedBytes, percent]
        if let pass = purgePass {
            guard !pass.hasBegun else { return false }
            purgePass?.hasBegun = true
        } else if !packs.queue.isEmpty || !packs.runs.isEmpty || turn.now < packs.next || packCount == 0
            || figures == packs.figures
        {
            return false
        }
        packs.figures = figures
        packs.isRunning = true
        packs.next = turn.now.advanced(byMilliseconds: settings.packScanMilliseconds)
        let compacts: Bool = purgePass == nil && freeBytes > 0
        start(
            .choosePacks(
                turn.view.state.sessionArchive, liveBelow: percent, compacts: compacts, settings.archive.limits),
            now: turn.now)
        return true
    }

    mutating func logsChosen(_ names: [[UInt8]], now: Instant) {
        logs.queue = names[...]
        if names.isEmpty { obstacle = nil }
        let duration: UInt64 = now.milliseconds(since: batch.phaseStart)
        logs.next = now.advanced(byMilliseconds: settings.archive.scanMilliseconds + min(duration, 250))
        logs.nextIdle = max(logs.nextIdle, now.advanced(byMilliseconds: 20 * min(duration, 1_000)))
    }

    mutating func packsChosen(_ chosen: [Chunk.ID], runs: [SpanRun]) {
        packs.runs = runs[...]
        packs.queue = chosen[...]
        packs.isRunning = false
        if !chosen.isEmpty || !runs.isEmpty { packs.figures = [] }
    }

    mutating func beginArchiving(_ turn: Turn) {
        batch.work = .archiving
        wake()
        if let spaceObstacle { return noteObstacle(spaceObstacle, now: turn.now) }
        guard isUrgent(turn) || !turn.lacksVoter else { return logs.queue = [] }
        var limits: ArchiveLimits = settings.archive.limits
        if isUrgent(turn) { limits.batchBytes *= 4 }
        limits.batchBytes = min(limits.batchBytes, max(limits.packBytes / 4, freeBytes / 2))
        // A fork's copy in memory may be the last one of a block in a missing pack.
        let reusesBlocks: Bool = store.ledger.missingBytes == 0
        start(.archive(turn.view.state.sessionArchive, logs.queue, reusesBlocks: reusesBlocks, limits), now: turn.now)
    }

    mutating func beginRewriting(_ turn: Turn) {
        let archive: SessionArchive = turn.view.state.sessionArchive
        var sources: [Chunk.ID] = []
        var blocks: [ArchivedBlock] = []
        var ids: Set<ArchivedBlock.ID> = []
        var byteCount: Int = 0
        for pack in packs.queue {
            guard hasSpaceInUpkeep(bytes: byteCount, blocks: blocks.count + sources.count) else { break }
            let found: [ArchivedBlock] = archive.blocks(in: pack)
            // Empty packs go in a batch of their own, which needs no space.
            if blocks.isEmpty, !found.isEmpty, !sources.isEmpty { break }
            sources.append(pack)
            for block in found where ids.insert(block.id).inserted {
                blocks.append(block)
                byteCount += block.byteCount
            }
        }
        batch.work = .rewriting(sources)
        guard blocks.isEmpty || purgePass != nil || isFull(now: turn.now) || !turn.lacksVoter else {
            return packs.queue = []
        }
        // The packs of earlier batches are collected within seconds, unless a backup pins them.
        if store.ledger.garbageBytes == 0 { packs.awaitsCollectionUntil = .zero }
        let hasSpace: Bool = store.admitsRewrite(of: byteCount) && turn.now >= packs.awaitsCollectionUntil
        guard blocks.isEmpty || hasSpace || store.ledger.garbageBytes == 0 else { return }
        packs.queue.removeFirst(sources.count)
        enter(.working(store.submitRead(of: blocks)), now: turn.now)
    }

    mutating func beginMerging(_ turn: Turn) {
        guard freeBytes > 0, !turn.lacksVoter else { return packs.runs = [] }
        let archive: SessionArchive = turn.view.state.sessionArchive
        var runs: [SpanRun] = []
        var blocks: [ArchivedBlock] = []
        var byteCount: Int = 0
        while hasSpaceInUpkeep(bytes: byteCount, blocks: blocks.count + runs.count), let run = packs.runs.popFirst() {
            let found: [ArchivedBlock] = run.blocks.compactMap(archive.block)
            runs.append(run)
            blocks += found
            byteCount += found.reduce(0) { $0 + $1.byteCount }
        }
        batch.work = .merging(runs)
        enter(.working(store.submitRead(of: blocks)), now: turn.now)
    }

    private func hasSpaceInUpkeep(bytes: Int, blocks: Int) -> Bool {
        bytes <= min(settings.archive.limits.batchBytes, store.capacity / 40) && blocks < ArchiveLimits.maximumBlocks
    }

    mutating func noteObstacle(_ reason: String, now: Instant) {
        if obstacle == nil {
            outputs.append(.report(Report(level: .warning, message: "\(Trouble.archivingStopped(reason: reason))")))
        }
        obstacle = reason
        logs.queue = []
        logs.next = now.advanced(byMilliseconds: settings.packScanMilliseconds)
    }
}
