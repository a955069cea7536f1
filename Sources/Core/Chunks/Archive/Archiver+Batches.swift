import Bytes
import DataFiles
import Raft
import ReplicaTypes
import StateMachine

// One batch: a worker builds it, the members store its packs, and the leader logs it.
extension Archiver {
    /// The time for which an urgent batch waits for a slow voter beyond the majority, in milliseconds.
    private static let voterGraceMilliseconds: UInt64 = 1_000
    /// The least time between two batches while a learner waits for its promotion, in heartbeats.
    private static let promotionPauseHeartbeats: UInt64 = 6
    /// A batch that wastes no more than one block of the disk causes no pause.
    private static let negligibleBytes: Int = 4096
    /// The longest pause after batches that were written in vain, in milliseconds.
    private static let maximumPauseMilliseconds: UInt64 = 60_000

    mutating func enter(_ phase: Batch.Phase, now: Instant) {
        batch.phase = phase
        batch.phaseStart = now
    }

    mutating func start(_ job: ArchiveJob, now: Instant) { enter(.working(store.submit(job)), now: now) }

    mutating func advanceBatch(_ turn: Turn) {
        if case .working(let ticket) = batch.phase, let result = store.tickets.take(ticket) {
            batch.phase = .idle
            take(result, turn)
        }
        switch batch.phase {
        case .uploading(let command, let upload): propose(command, after: upload, turn)
        case .committing(let command, let upload) where turn.view.state.lastApplied >= lastEntry.index:
            guard let rejected = batch.rejectedBlocks else {
                batch.phase = .uploading(command, upload)
                return wake()
            }
            // Concurrent changes of its logs may have voided most of it.
            let archive: SessionArchive = turn.view.state.sessionArchive
            let surplus: Int = command.packs.reduce(0) { $0 + 2 * archive.liveBytes(in: $1.id) - $1.size }
            if surplus < -Self.negligibleBytes { noteWaste(now: turn.now) } else { batch.waste = (0, .zero) }
            let failure: String? = failure(of: command, rejected: rejected, turn)
            if batch.isRewriting, failure == nil { packs.hasReleased = true }
            endBatch(failure: failure, now: turn.now)
        case .idle, .working, .committing: break
        }
    }

    private mutating func take(_ result: ArchiveJob.Result, _ turn: Turn) {
        switch result {
        case .logs(let names): logsChosen(names, now: turn.now)
        case .packs(let chosen, let runs): packsChosen(chosen, runs: runs)
        case .blocks(let loaded):
            let (archive, limits) = (turn.view.state.sessionArchive, settings.archive.limits)
            switch batch.work {
            case .rewriting(let sources): start(.rewrite(archive, sources, loaded, limits), now: turn.now)
            case .merging(let runs): start(.merge(archive, runs, loaded, limits), now: turn.now)
            case .archiving: invariantFailure("the archiver got blocks that it did not request")
            }
        case .batch(let built):
            logs.queue = logs.queue.dropFirst(built.finishedLogs)
            guard !built.command.isEmpty else { return }
            enter(.uploading(built.command, store.uploadPacks(built, turn.view)), now: turn.now)
        case .loss: invariantFailure("the archiver got the result of a repair")
        }
    }

    /// These entries are acknowledged and on every voter, so their packs should be as well.
    private mutating func propose(_ command: ArchiveCommand, after upload: Upload, _ turn: Turn) {
        wake(at: turn.now.advanced(byMilliseconds: settings.retryMilliseconds))
        let spareVoters: Int = turn.view.spareVoters
        let holders: [InstanceID] = upload.holders(of: command.packs.count, in: turn.view.configuration)
        let lacking: [Member] = turn.view.configuration.voters.filter { voter in
            !holders.contains { $0 == voter.instance }
        }
        let obstacles: [String] = lacking.compactMap { obstacle(of: $0, in: upload, turn) }
        let waited: UInt64 = turn.now.milliseconds(since: batch.phaseStart)
        let needsOnlyMajority: Bool =
            isUrgent(turn) || purgePass != nil || command.packs.isEmpty || batch.isRewriting && isFull(now: turn.now)
        let isLate: Bool = obstacles.count == lacking.count || waited >= Self.voterGraceMilliseconds
        guard upload.ending == nil, lacking.count <= (needsOnlyMajority && isLate ? spareVoters : 0) else {
            let isHopeless: Bool = upload.ending != nil || obstacles.count > (needsOnlyMajority ? spareVoters : 0)
            let stalled: UInt64 = min(waited, turn.now.milliseconds(since: upload.lastStored))
            guard isHopeless || stalled >= settings.contents.uploadTimeoutMilliseconds else { return }
            let reasons: [String] = obstacles.isEmpty ? lacking.map { "\($0.name) is too slow" } : obstacles
            let lacksMajority: Bool = needsOnlyMajority || obstacles.count > spareVoters
            return abandon(upload, reasons: reasons, lacksMajority: lacksMajority, now: turn.now)
        }
        guard !turn.leadership.isFencingUploads, !isAwaitingPromotion(turn) else { return }
        let promise = ContentsCommand.Promise(holders: holders, sweep: upload.sweep)
        outputs.append(.propose(.contents(.archive(command, promise))))
    }

    /// True while the members get time to confirm the last batch. Continuous archiving would starve a promotion.
    private func isAwaitingPromotion(_ turn: Turn) -> Bool {
        turn.now.milliseconds(since: lastEntry.at) < Self.promotionPauseHeartbeats * settings.heartbeatMilliseconds
            && turn.view.configuration.members.contains {
                $0.isToBePromoted && !turn.leadership.unreachable.contains($0.number)
            }
    }

    /// - Parameter lacksMajority: false if the batch would succeed once it is urgent.
    private mutating func abandon(_ upload: Upload, reasons: [String], lacksMajority: Bool, now: Instant) {
        let timeout: UInt64 = settings.contents.uploadTimeoutMilliseconds
        let lacksSpace: Bool = upload.holders.values.contains { if case .noSpace = $0.obstacle { true } else { false } }
        // On a full disk, rewriting goes in rounds: each takes the space that the last one has freed.
        if lacksSpace, case .rewriting(let sources) = batch.work, packs.hasReleased {
            packs.hasReleased = false
            packs.awaitsCollectionUntil = now.advanced(byMilliseconds: timeout)
            packs.queue.insert(contentsOf: sources, at: packs.queue.startIndex)
            return endBatch(failure: nil, now: now)
        }
        // A lost connection must not turn waiting writes into 507.
        let isLasting: Bool = lacksSpace || now.milliseconds(since: batch.phaseStart) >= timeout
        let isFailure: Bool = batch.work != .archiving || isLasting && lacksMajority
        if batch.work == .archiving { logs.queue = [] } else { (packs.queue, packs.runs) = ([], []) }
        if isLasting, lacksMajority, batch.work == .archiving { noteWaste(now: now) }
        batch.next = now.advanced(
            byMilliseconds: isLasting && !lacksMajority ? timeout : settings.stallRetryMilliseconds)
        let failure: String =
            "no majority has stored the packs \(Printable.parenthesized(reasons.joined(separator: "; ")))"
        endBatch(failure: isFailure ? failure : nil, now: now)
    }

    /// One such batch is normal. After further ones the pause doubles, also if writes wait for space.
    private mutating func noteWaste(now: Instant) {
        let pause: UInt64 =
            batch.waste.count == 0 ? 0 : settings.stallRetryMilliseconds << min(batch.waste.count - 1, 16)
        batch.waste = (batch.waste.count + 1, now.advanced(byMilliseconds: min(pause, Self.maximumPauseMilliseconds)))
    }

    private func obstacle(of voter: Member, in upload: Upload, _ turn: Turn) -> String? {
        if case .noSpace(let reason) = voter.instance.flatMap({ upload.holders[$0]?.obstacle }) {
            return "\(voter.name): \(reason)"
        }
        return turn.leadership.unreachable.contains(voter.number) ? "\(voter.name) did not respond" : nil
    }

    /// The reason why an applied batch has not had its whole effect.
    private func failure(of command: ArchiveCommand, rejected: UInt64, _ turn: Turn) -> String? {
        guard rejected == 0 else {
            return """
                \(rejected) new blocks differed from their entries, which were kept: test the memory of \
                \(store.identity.nodeID)
                """
        }
        return command.released.first(where: turn.view.state.contents.hasPack).map {
            "the entries in \(ChunkFile.path(of: $0)) are on no reachable member"
        }
    }

    private mutating func endBatch(failure: String?, now: Instant) {
        if let upload = batch.upload { store.endUpload(upload, .done) }
        batch.phase = .idle
        if batch.work == .archiving {
            if let failure { noteObstacle(failure, now: now) } else { obstacle = nil }
        } else if let failure {
            packs.next = now.advanced(byMilliseconds: settings.contents.uploadTimeoutMilliseconds)
            if purgePass?.hasBegun == true { purgePass?.failure = failure }
        }
    }
}
