import Diagnostics
import Raft
import StateMachine

// The choice of the logs to archive and the packs to rewrite.
extension Archiver {
    /// The disk space that archiving may still take. The last tenth is for rewriting, by which deletions free space.
    private var freeBytes: Int { store.capacity / 10 * 9 - store.ledger.liveBytes }

    private var spaceObstacle: String? {
        freeBytes > 0 ? nil : "\(store.identity.nodeID) uses 90 % of its disk space or --max-contents-size"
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
        let percent: Int = purgePass != nil ? 100 : store.archiveTrouble(hasPacks: packCount > 0) != nil ? 90 : 50
        let figures: [Int] = [packCount, turn.view.state.archivedBytes, percent]
        if let pass = purgePass {
            guard !pass.hasBegun else { return false }
            purgePass?.hasBegun = true
        } else if !packs.queue.isEmpty || turn.now < packs.next || packCount == 0 || figures == packs.figures {
            return false
        }
        packs.figures = figures
        packs.isRunning = true
        packs.next = turn.now.advanced(byMilliseconds: settings.packScanMilliseconds)
        start(.choosePacks(turn.view.state.sessionArchive, liveBelow: percent, settings.archive.limits), now: turn.now)
        return true
    }

    mutating func logsChosen(_ names: [[UInt8]], now: Instant) {
        logs.queue = names[...]
        if names.isEmpty { obstacle = nil }
        let duration: UInt64 = now.milliseconds(since: batch.phaseStart)
        logs.next = now.advanced(byMilliseconds: settings.archive.scanMilliseconds + min(duration, 250))
        logs.nextIdle = max(logs.nextIdle, now.advanced(byMilliseconds: 20 * min(duration, 1_000)))
    }

    mutating func packsChosen(_ chosen: [Chunk.ID]) {
        packs.queue = chosen[...]
        packs.isRunning = false
        if !chosen.isEmpty { packs.figures = [] }
    }

    mutating func beginArchiving(_ turn: Turn) {
        batch.sources = []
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
        var blocks: [ArchivedBlock] = []
        var byteCount: Int = 0
        batch.sources = []
        while byteCount <= min(settings.archive.limits.batchBytes, store.capacity / 40),
            blocks.count + batch.sources.count < ArchiveLimits.maximumBlocks, let pack = packs.queue.first
        {
            let found: [ArchivedBlock] = archive.blocks(in: pack)
            // Empty packs go in a batch of their own, which needs no space.
            if blocks.isEmpty, !found.isEmpty, !batch.sources.isEmpty { break }
            batch.sources.append(packs.queue.removeFirst())
            blocks += found
            byteCount += found.reduce(0) { $0 + $1.byteCount }
        }
        guard blocks.isEmpty || purgePass != nil || !turn.lacksVoter else { return packs.queue = [] }
        enter(.working(store.submitRead(of: blocks)), now: turn.now)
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
