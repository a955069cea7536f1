import Raft
import StateMachine

// One batch of the archiver: a worker builds it, the members store its packs, and the leader logs it.
extension Replica {
    /// The time for which an urgent batch waits for a slow voter beyond the majority, in milliseconds.
    private static let voterGraceMilliseconds: UInt64 = 1_000

    func beginStep(now: Instant) -> UInt64 {
        let step = contents.takeNumber()
        (archiver.phase, archiver.phaseStart) = (.working(step: step), now)
        return step
    }

    func startStep(_ job: ArchiveJob, now: Instant) { start(.archive(job), .archiver(step: beginStep(now: now))) }

    func advanceBatch(now: Instant, wallClock: UInt64) {
        if case .done(let result) = archiver.phase {
            archiver.phase = .idle
            take(result, now: now)
        }
        switch archiver.phase {
        case .uploading(let command, let upload): log(command, after: upload, now: now, wallClock: wallClock)
        case .committing(let command, let upload) where stateMachine.lastApplied >= archiver.lastEntry.index:
            guard let rejected = archiver.rejectedBlocks else {
                archiver.phase = .uploading(command, upload)
                return archiver.wake()
            }
            let remaining = command.released.first(where: stateMachine.contents.hasPack)
            endBatch(
                failure: rejected > 0
                    ? "\(rejected) new blocks differed from their entries, which were kept: test the memory of \(identity.nodeID)"
                    : remaining.map { "the entries in \(ChunkFile.path(of: $0)) are on no reachable member" }, now: now)
        case .idle, .working, .done, .committing: break
        }
    }

    private func take(_ result: ArchiveJob.Result, now: Instant) {
        switch result {
        case .logs(let names):
            archiver.logs = names[...]
            if names.isEmpty { archiver.obstacle = nil }
            let duration = now.milliseconds(since: archiver.phaseStart)
            archiver.nextLogScan = now.advanced(byMilliseconds: settings.archive.scanMilliseconds + min(duration, 250))
            archiver.nextIdleScan = max(archiver.nextIdleScan, now.advanced(byMilliseconds: 20 * min(duration, 1_000)))
        case .packs(let packs):
            archiver.packs = packs[...]
            archiver.isScanningPacks = false
            if !packs.isEmpty { archiver.scannedPacks = [] }
        case .blocks(let loaded):
            startStep(
                .rewrite(stateMachine.sessionArchive, archiver.sources, loaded, settings.archive.limits), now: now)
        case .batch(let batch):
            archiver.logs = archiver.logs.dropFirst(batch.finishedLogs)
            guard !batch.command.isEmpty else { return }
            archiver.phase = .uploading(batch.command, uploadPacks(batch, now: now))
            archiver.phaseStart = now
        case .loss: preconditionFailure("the archiver got the result of a repair")
        }
    }

    /// These entries are acknowledged and on every voter, so their packs should be as well.
    private func log(_ command: ArchiveCommand, after upload: Upload, now: Instant, wallClock: UInt64) {
        archiver.wake(at: now.advanced(byMilliseconds: settings.retryDelayMilliseconds))
        let configuration = raft.configuration
        let holders = upload.holders(of: command.packs.count, in: configuration)
        let lacking = configuration.voters.filter { voter in !holders.contains { $0 == voter.instance } }
        let obstacles = lacking.compactMap { obstacle(of: $0, in: upload, now: now) }
        let waited = now.milliseconds(since: archiver.phaseStart)
        let isUrgent = isArchivingUrgent || archiver.purgePass != nil || command.packs.isEmpty
        let isLate = obstacles.count == lacking.count || waited >= Self.voterGraceMilliseconds
        guard upload.ending == nil, lacking.count <= (isUrgent && isLate ? voterSurplus : 0) else {
            let isHopeless = upload.ending != nil || obstacles.count > (isUrgent ? voterSurplus : 0)
            guard isHopeless || waited >= settings.contents.uploadTimeoutMilliseconds else { return }
            let reasons = obstacles.isEmpty ? lacking.map { "\($0.name) is too slow" } : obstacles
            return abandon(
                upload, reasons: reasons, lacksMajority: isUrgent || obstacles.count > voterSurplus, now: now)
        }
        let promise = ContentsCommand.Promise(holders: holders, sweep: upload.sweep)
        guard !isFencingUploads, !isAwaitingPromotion(now: now),
            let index = propose(.contents(.archive(command, promise)), now: now, wallClock: wallClock)
        else { return }
        archiver.lastEntry = (index, now)
        archiver.rejectedBlocks = nil
        archiver.phase = .committing(command, upload)
    }

    /// - Parameter lacksMajority: false if the batch would succeed once it is urgent.
    private func abandon(_ upload: Upload, reasons: [String], lacksMajority: Bool, now: Instant) {
        let timeout = settings.contents.uploadTimeoutMilliseconds
        // A lost connection must not turn waiting writes into 507.
        let isLasting =
            now.milliseconds(since: archiver.phaseStart) >= timeout
            || upload.holders.values.contains { if case .noRoom = $0.obstacle { true } else { false } }
        let isFailure = !archiver.sources.isEmpty || isLasting && lacksMajority
        if archiver.sources.isEmpty { archiver.logs = [] } else { archiver.packs = [] }
        archiver.nextBatch = now.advanced(
            byMilliseconds: isLasting && !lacksMajority ? timeout : settings.stallRetryMilliseconds)
        endBatch(
            failure: isFailure ? "no majority has stored the packs (\(reasons.joined(separator: "; ")))" : nil, now: now
        )
    }

    private func obstacle(of voter: Member, in upload: Upload, now: Instant) -> String? {
        if case .noRoom(let reason) = voter.instance.flatMap({ upload.holders[$0]?.obstacle }) {
            return "\(voter.name): \(reason)"
        }
        let isSilent = voter.instance != identity.instance && raft.isSilent(voter.number, now: now)
        return isSilent ? "\(voter.name) did not respond" : nil
    }

    private func endBatch(failure: String?, now: Instant) {
        if let upload = archiver.upload { end(upload, .done) }
        archiver.phase = .idle
        if archiver.sources.isEmpty {
            if let failure { noteArchiveObstacle(failure, now: now) } else { archiver.obstacle = nil }
        } else if let failure {
            archiver.nextPackScan = now.advanced(byMilliseconds: settings.contents.uploadTimeoutMilliseconds)
            if archiver.purgePass?.hasBegun == true { archiver.purgePass?.failure = failure }
        }
    }
}
