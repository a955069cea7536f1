import Raft
import StateMachine

/// This node's part in keeping the bytes of heaps: docs/decisions/0028-chunks-and-holders.md.
final class Contents {
    /// The purpose of a message to another member.
    enum Question {
        case hold(Upload.Ticket)
        case fetch(Fetch, from: Member)
        case inventory(InstanceID)
        case audit(InstanceID, epoch: LogPosition)
        case promotion(InstanceID)
    }

    /// The purpose of a ``ChunkJob``.
    enum Job {
        case part(Upload.Part)
        /// Bytes of another member are checked.
        case fetched(Fetch)
        /// This node's file is read, since that time.
        case file(Fetch, since: Instant)
        /// This node's file is read for another member.
        case serving(Chunk.ID, since: Instant, PeerHeader, token: UInt64)
        case blocks(BlockRead)
        case archiver(step: UInt64)
        case loss
    }

    var ledger: ChunkLedger
    var writer = ChunkWriter()
    var uploads = Uploads()
    var fetches = Fetches()
    var sweeps = Sweeps()
    var holdTimers: [HoldTimer] = []
    var repair = Repair()
    var scrub: Scrub
    var excerpts = Excerpts()
    var blockReads: BlockReads = BlockReads()
    /// The work under way, by number; looked up.
    var questions: [UInt64: Question] = [:]
    var jobs: [UInt64: Job] = [:]
    /// The time at which `driveContents` has something to do. Until then a turn costs one comparison.
    var deadline = Instant.zero
    private var nextNumber: UInt64 = 1

    init(_ ledger: ChunkLedger) {
        self.ledger = ledger
        scrub = Scrub(isHasty: ledger.count > 0)
    }

    func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    /// Has `driveContents` run at that time, or with the next flush.
    func wake(at time: Instant = .zero) { deadline = min(deadline, time) }
}

extension Replica {
    /// Once a turn, before writes are routed.
    func driveContents(now: Instant) {
        guard now >= contents.deadline else { return }
        contents.deadline = .never
        budget?.begin("maintenance of heap contents")
        defer { budget?.begin("replication") }
        if !receiver.isPreparing { contents.ledger.trackChanges(false) }
        expireBackupHolds(now: now)
        driveSweeps(now: now)
        driveUploads(now: now)
        driveExcerpts(now: now)
        driveBlockReads(now: now)
        driveFetches(now: now)
        if contents.sweeps.hasCaughtUp, !admission.isRemoved, !isStopping {
            driveRepair(now: now)
            driveScrub(now: now)
        }
        startChunkWrites()
    }

    func handle(_ request: ContentsRequest, id: ClientRequest.ID, now: Instant) {
        contents.wake()
        switch request {
        case .store(let bytes, let operation, let key):
            guard let upload = upload(nil, for: id, now: now) else { return }
            add(bytes, to: upload, for: nil)
            upload.write = Upload.Write(request: id, operation: operation, key: key)
        case .add(let bytes, let transfer):
            if let upload = upload(transfer, for: id, now: now) { add(bytes, to: upload, for: id) }
        case .finish(let transfer, let digest, let operation, let key):
            guard let upload = upload(transfer, for: id, now: now) else { return }
            upload.digest = digest
            upload.write = Upload.Write(request: id, operation: operation, key: key)
        case .keep(let chunks, let transfer):
            contents.sweeps.spared[transfer] = chunks
            answer(.done, to: id)
        case .read(let chunk): fetch(chunk, for: .client(id), now: now)
        case .load(let blocks): load(blocks, for: .client(id))
        case .hold(let revision):
            contents.sweeps.heldRevisions.append(revision)
            answer(.done, to: id)
        case .release(let revision):
            let place = contents.sweeps.heldRevisions.firstIndex(of: revision)
            if let place { contents.sweeps.heldRevisions.remove(at: place) }
            contents.sweeps.urgentUntil = max(contents.sweeps.urgentUntil, stateMachine.contents.sweep + 1)
            answer(.done, to: id)
        case .end(let transfer):
            contents.sweeps.spared[transfer] = nil
            endUpload(transfer)
            answer(.done, to: id)
        }
    }

    /// Follows the entry just applied, which was about contents.
    func contentsApplied(_ outcome: ContentsOutcome) {
        contents.wake()
        if !archiver.isIdle { archiver.wake() }
        let state = stateMachine.contents
        guard let change = state.latest, change.revision == stateMachine.lastApplied else { return }
        contents.ledger.name(change.added, at: change.revision)
        contents.ledger.release(change.dropped, at: change.revision, under: state.sweep)
        guard case .archived(let rejected) = outcome else { return }
        archiver.rejectedBlocks = rejected
        if !change.dropped.isEmpty { contents.sweeps.urgentUntil = state.sweep + 2 }
    }

    // MARK: Other members

    func handle(_ request: ChunkRequest, header: PeerHeader, token: UInt64, now: Instant) {
        contents.wake()
        switch request {
        case .hold(let hold): self.hold(hold, for: .member(header, token: token), now: now)
        case .fetch(let id): serve(id, to: header, token: token, now: now)
        case .inventory: reply(.chunks(inventory), to: header, token: token)
        }
    }

    func ask(_ member: Member, _ request: ChunkRequest, _ question: Contents.Question) {
        let number = contents.takeNumber()
        contents.questions[number] = question
        let channel: Channel = if case .hold = request { .hold } else { .fetch }
        let message = PeerRequest(header: raft.header(for: member.instance ?? .none), body: .chunks(request))
        effects.append(.send(message, to: address(of: member), channel, .chunks(number)))
    }

    /// - Parameter response: `nil` if there was none.
    func chunksAnswered(_ number: UInt64, _ response: ChunkResponse?, now: Instant) {
        contents.wake()
        switch contents.questions.removeValue(forKey: number) {
        case .hold(let ticket): holdAnswered(ticket, response, now: now)
        case .fetch(let fetch, let member): fetchAnswered(fetch, by: member, response, now: now)
        case .inventory(let instance): inventoryTold(by: instance, response)
        case .audit(let instance, let epoch): noteInventory(response, of: instance, epoch: epoch, now: now)
        case .promotion(let instance): notePacks(response, of: instance)
        case nil: break
        }
    }

    // MARK: Workers

    func start(_ work: ChunkJob, _ job: Contents.Job) {
        let number = contents.takeNumber()
        contents.jobs[number] = job
        effects.append(.chunkJob(work, id: number))
    }

    func chunkJobDone(_ number: UInt64, _ result: ChunkJob.Result, now: Instant) {
        contents.wake()
        switch contents.jobs.removeValue(forKey: number) {
        case .part(let part): if case .bytes(_, let digest) = result { part.digest = digest }
        case .fetched(let fetch): attemptEnded(fetch, result.bytes(of: fetch.id), now: now)
        case .file(let fetch, let since):
            attemptEnded(fetch, judgeFile(of: fetch.id, result, readSince: since, now: now), now: now)
        case .serving(let id, let since, let header, let token):
            let bytes = judgeFile(of: id, result, readSince: since, now: now)
            reply(.chunks(bytes.map(ChunkResponse.bytes) ?? .missing), to: header, token: token)
        case .blocks(let read):
            if case .archive(.blocks(let blocks)) = result { blocksLoaded(blocks, for: read, now: now) }
        case .archiver(let step): if case .archive(let result) = result { archiver.receive(result, step: step) }
        case .loss: if case .archive(.loss(let loss)) = result { lossFound(loss, now: now) }
        case nil: preconditionFailure("chunk job \(number) was not started")
        }
    }
}

extension ChunkJob.Result {
    /// The bytes, unless they were found to be others than those of this chunk.
    func bytes(of id: Chunk.ID) -> [UInt8]? {
        if case .bytes(let bytes, let digest) = self, digest ?? id == id { bytes } else { nil }
    }
}
