import Raft
import StateMachine

// The leader's choice of what to archive or rewrite, and when.
extension Replica {
    /// Once a turn, after the contents.
    func driveArchiver(now: Instant, wallClock: UInt64) {
        guard now >= archiver.deadline || admission.contentBytes > archiver.wakeBytes else { return }
        followLeadership(now: now)
        (archiver.deadline, archiver.wakeBytes) = (.never, .max)
        guard archiver.term > 0, !isStopping, !isCorrupt, stateMachine.logContents >= .format8 else { return }
        budget?.begin("archiving")
        defer { budget?.begin("replication") }
        advanceBatch(now: now, wallClock: wallClock)
        guard archiver.isIdle, stateMachine.lastApplied >= archiver.lastEntry.index else { return }
        if admission.contentBytes > stateBytes(percent: Archiver.startPercent) || archiver.demand > 0 {
            archiver.isUnderPressure = true
        }
        if archiver.isUnderPressure, excessBytes <= 0 {
            (archiver.isUnderPressure, archiver.demand, archiver.logs, archiver.obstacle) = (false, 0, [], nil)
        }
        if !archiver.isUnderPressure { archiver.wakeBytes = stateBytes(percent: Archiver.startPercent) }
        guard !scanPacks(now: now), !scanLogs(now: now, wallClock: wallClock) else { return }
        guard !archiver.logs.isEmpty || !archiver.packs.isEmpty else { return }
        guard now >= archiver.nextBatch || isArchivingUrgent || archiver.purgePass != nil else {
            return archiver.wake(at: archiver.nextBatch)
        }
        if archiver.logs.isEmpty || !archiver.packs.isEmpty && archiver.sources.isEmpty {
            beginRewriting(now: now)
        } else {
            beginArchiving(now: now)
        }
    }

    /// Abandons the work of an earlier term. Its packs become garbage.
    func followLeadership(now: Instant) {
        let term = raft.isLeader ? raft.currentTerm : 0
        guard term != archiver.term else { return }
        if let upload = archiver.upload { end(upload, .done) }
        archiver = Archiver(term: term, lastEntry: (raft.log.lastIndex, now))
        promotionCheck = PromotionCheck()
    }

    // MARK: Memory

    private func stateBytes(percent: Int) -> Int { Int(clamping: admission.stateLimit) / 100 * percent }

    private var excessBytes: Int {
        admission.contentBytes
            - min(stateBytes(percent: Archiver.stopPercent), stateBytes(percent: 100) - archiver.demand)
    }

    var isArchivingUrgent: Bool {
        admission.contentBytes > stateBytes(percent: Archiver.urgentPercent) || archiver.demand > 0
    }

    /// The bytes of the state that archiving will free when they are needed.
    public var reclaimableBytes: Int {
        settings.archive.isEnabled && stateMachine.logContents >= .format8 && archiver.obstacle == nil
            ? stateMachine.archivableBytes : 0
    }

    /// Has the archiver make space for a write that exceeds the state limit.
    /// - Returns: false if that cannot succeed.
    func requestSpace(for growth: Int) -> Bool {
        let reclaimable = reclaimableBytes
        guard reclaimable > 0, stateMachine.contentBytes - reclaimable + growth <= admission.stateLimit else {
            return false
        }
        archiver.demand = max(archiver.demand, growth)
        archiver.wake()
        return true
    }

    /// The disk space that archiving may still take. The last tenth is for rewriting, by which deletions free space.
    private var archiveSpace: Int {
        contentsCapacity / 10 * 9 - (contents.ledger.usedBytes - contents.ledger.garbageBytes)
    }

    private var spaceObstacle: String? {
        archiveSpace > 0 ? nil : "\(identity.nodeID) uses 90 % of its disk space or --max-contents-size"
    }

    /// True if a batch would wait in vain for an unreachable voter.
    func lacksVoter(now: Instant) -> Bool {
        raft.configuration.voters.contains { $0.instance != identity.instance && raft.isSilent($0.number, now: now) }
    }

    // MARK: Scans

    /// - Returns: true if it has started one.
    private func scanLogs(now: Instant, wallClock: UInt64) -> Bool {
        let (idle, limits) = (settings.archive.idleMilliseconds, settings.archive.limits)
        guard settings.archive.isEnabled, archiver.logs.isEmpty, archiver.isUnderPressure || idle != nil else {
            return false
        }
        guard stateMachine.archivableBytes > 0 || limits.takesShortTails else {
            (archiver.demand, archiver.obstacle) = (0, nil)
            return false
        }
        let due = archiver.isUnderPressure ? archiver.nextLogScan : max(archiver.nextLogScan, archiver.nextIdleScan)
        guard now >= due else {
            archiver.wake(at: due)
            return false
        }
        if let spaceObstacle {
            noteArchiveObstacle(spaceObstacle, now: now)
            return false
        }
        guard isArchivingUrgent || !lacksVoter(now: now) else { return false }
        archiver.nextIdleScan = now.advanced(byMilliseconds: min((idle ?? 0) / 4, 60_000))
        let time = idle.map { $0 == 0 ? .max : wallClock - min(wallClock, $0) } ?? 0
        let bytes = archiver.isUnderPressure ? excessBytes + stateBytes(percent: 1) : 0
        startStep(.chooseLogs(stateMachine.sessionArchive, freeing: bytes, changedBefore: time, limits), now: now)
        return true
    }

    /// - Returns: true if it has started one.
    private func scanPacks(now: Instant) -> Bool {
        let percent = archiver.purgePass != nil ? 100 : archiveTrouble != nil ? 90 : 50
        let figures = [stateMachine.contents.packCount, stateMachine.archivedBytes, percent]
        if let pass = archiver.purgePass {
            guard !pass.hasBegun else { return false }
            archiver.purgePass?.hasBegun = true
        } else if !archiver.packs.isEmpty || now < archiver.nextPackScan || !mayHavePacks
            || figures == archiver.scannedPacks
        {
            return false
        }
        archiver.scannedPacks = figures
        archiver.isScanningPacks = true
        archiver.nextPackScan = now.advanced(byMilliseconds: settings.purge.delayMilliseconds)
        startStep(
            .choosePacks(stateMachine.sessionArchive, liveBelow: percent, settings.archive.limits),
            now: now)
        return true
    }

    // MARK: Batches

    private func beginArchiving(now: Instant) {
        archiver.sources = []
        archiver.wake()
        if let spaceObstacle { return noteArchiveObstacle(spaceObstacle, now: now) }
        guard isArchivingUrgent || !lacksVoter(now: now) else { return archiver.logs = [] }
        var limits = settings.archive.limits
        if isArchivingUrgent { limits.batchBytes *= 4 }
        limits.batchBytes = min(limits.batchBytes, max(limits.packBytes / 4, archiveSpace / 2))
        // A fork's copy in memory may be the last one of a block in a missing pack.
        let reusesBlocks = contents.ledger.missingBytes == 0
        startStep(.archive(stateMachine.sessionArchive, archiver.logs, reusesBlocks: reusesBlocks, limits), now: now)
    }

    private func beginRewriting(now: Instant) {
        let archive = stateMachine.sessionArchive
        var (blocks, byteCount): ([ArchivedBlock], Int) = ([], 0)
        archiver.sources = []
        while byteCount <= min(settings.archive.limits.batchBytes, contentsCapacity / 40),
            blocks.count + archiver.sources.count < ArchiveLimits.maximumBlocks, let pack = archiver.packs.first
        {
            let found = archive.blocks(in: pack)
            // Empty packs go in a batch of their own, which needs no space.
            if blocks.isEmpty, !found.isEmpty, !archiver.sources.isEmpty { break }
            archiver.sources.append(archiver.packs.removeFirst())
            blocks += found
            byteCount += found.reduce(0) { $0 + $1.byteCount }
        }
        guard blocks.isEmpty || archiver.purgePass != nil || !lacksVoter(now: now) else { return archiver.packs = [] }
        load(blocks, for: .archiver(step: beginStep(now: now)))
    }

    func noteArchiveObstacle(_ reason: String, now: Instant) {
        if archiver.obstacle == nil { report(.warning, "\(Trouble.archivingStopped(reason: reason))") }
        archiver.obstacle = reason
        archiver.logs = []
        archiver.nextLogScan = now.advanced(byMilliseconds: settings.purge.delayMilliseconds)
    }

    // MARK: Purges

    /// Has all packs with deleted entries rewritten.
    /// - Returns: the pass, once it is over; the next call begins another.
    func rewritePacks(before mark: LogIndex, now: Instant) -> Archiver.PurgePass? {
        followLeadership(now: now)
        if archiver.purgePass?.mark != mark { archiver.purgePass = Archiver.PurgePass(mark: mark) }
        guard archiver.purgePass?.hasBegun == true else {
            return archiver.isIdle && !mayHavePacks ? archiver.purgePass.take() : nil
        }
        return archiver.isRewriting ? nil : archiver.purgePass.take()
    }

    /// As leader: true if the state has packs, or may have once the whole log is applied.
    var mayHavePacks: Bool {
        stateMachine.contents.packCount > 0 || stateMachine.lastApplied < archiver.lastEntry.index
    }
}
