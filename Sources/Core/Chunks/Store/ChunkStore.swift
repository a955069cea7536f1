import Bytes
import DataFiles
import Diagnostics
import PeerProtocol
public import Raft
import ReplicaTypes
public import StateMachine

/// A node's files in `contents/`, without I/O: it stores, serves, repairs and deletes the chunks of heaps and the packs
/// of archived entries (docs/internals/heaps.md). Events go in by ``step(_:view:)``, and work comes out of
/// ``takeOutputs()``. Nothing calls back.
///
/// A member *holds* a chunk when it promises to keep it for two garbage collection rounds, called *sweeps*. A backup or
/// a download *pins* chunks.
public final class ChunkStore {
    /// The purpose of a request to another member.
    enum PeerCall {
        case hold(Upload.HoldRequest)
        case fetch(Fetch, from: Member)
        case inventory(InstanceID, requestedAt: Instant)
    }

    /// The purpose of a ``ChunkJob``.
    enum Job {
        /// The digest of an uploaded part.
        case part(Upload.Part, of: Upload)
        /// The digest of bytes from another member.
        case fetched(Fetch)
        /// A read of a local file, with its start time.
        case file(Fetch, since: Instant)
        /// The same for another member.
        case serving(Chunk.ID, since: Instant, PeerHeader, token: UInt64)
        case blocks(BlockRead)
        case ticket(Tickets.Ticket)
        case loss
    }

    let identity: Identity
    let settings: ChunkSettings
    /// The disk's free bytes beyond the log's reserve, as the owner last measured them.
    public var freeDiskBytes: UInt64 = .max
    /// The time at which ``ChunkInput/tick`` is due.
    public private(set) var deadline: Instant = .zero

    /// The chunks that were added after this entry are kept for continuous backup, unless space is short.
    public var shippedThrough: LogIndex?

    public internal(set) var ledger: ChunkLedger
    var writer: ChunkWriter = ChunkWriter()
    var uploads: Uploads = Uploads()
    var fetches: Fetches = Fetches()
    var collector: GarbageCollector = GarbageCollector()
    var repair: Repair = Repair()
    var scrubber: Scrubber
    var excerpts: Excerpts = Excerpts()
    var blockReads: BlockReads = BlockReads()
    var tickets: Tickets = Tickets()
    var inventories: Inventories = Inventories()

    /// The work in flight, by number. Never iterated.
    private var peerCalls: [UInt64: PeerCall] = [:]
    private var jobs: [UInt64: Job] = [:]
    private var nextNumber: UInt64 = 1
    private var outputs: [ChunkOutput] = []
    /// The accepted requests that have no response yet.
    private(set) var openRequests: Set<ClientRequest.ID> = []
    private(set) var openPeerRequests: Int = 0

    public init(_ ledger: ChunkLedger, identity: Identity, settings: ChunkSettings) {
        self.ledger = ledger
        self.identity = identity
        self.settings = settings
        scrubber = Scrubber(fastPasses: ledger.count > 0 ? 1 : 0)
    }

    public func step(_ input: ChunkInput, view: ClusterView) {
        wake()
        switch input {
        case .tick: tick(view)
        case .client(let request, let id): serve(request, id: id, view)
        case .request(let request, let header, let token): serve(request, from: header, token: token, view)
        case .response(let response, let id): receive(response, id: id, view)
        case .jobDone(let result, let id): finishJob(id, result, view)
        case .diskCompleted: diskCompleted(view)
        case .diskStalled(let operations, let completed, let reason):
            diskStalled(operations, completed: completed, reason: reason, view)
        }
    }

    public func takeOutputs() -> [ChunkOutput] {
        defer { outputs = [] }
        return outputs
    }

    /// Makes the next tick due at this time, or at once.
    public func wake(at time: Instant = .zero) { deadline = min(deadline, time) }

    /// Follows the entry that `state` has just applied.
    public func apply(_ outcome: ContentsOutcome, in state: borrowing StateMachine) {
        wake()
        guard let change = state.contents.latest, change.revision == state.lastApplied else { return }
        ledger.addReferences(to: change.added, at: change.revision)
        ledger.removeReferences(to: change.dropped, at: change.revision, under: state.contents.sweep)
        if case .archived = outcome, !change.dropped.isEmpty { collector.urgentUntil = state.contents.sweep + 2 }
    }

    private func tick(_ view: ClusterView) {
        deadline = .never
        expireBackupPins(view)
        driveGarbageCollection(view)
        driveUploads(view)
        driveExcerpts(view)
        driveBlockReads(view)
        driveFetches(view)
        if collector.hasCaughtUp, !view.isRemoved, !view.isStopping {
            driveRepair(view)
            driveScrubber(view)
        }
        startDiskJob(view)
    }

    private func serve(_ request: ContentsRequest, id: ClientRequest.ID, _ view: ClusterView) {
        accept(id)
        switch request {
        case .store(let bytes, let operation, let key):
            guard let upload = findOrBeginUpload(nil, for: id, now: view.now) else { return }
            addPart(bytes, to: upload, for: nil)
            upload.write = Upload.Write(request: id, operation: operation, key: key)
        case .add(let bytes, let transfer):
            if let upload = findOrBeginUpload(transfer, for: id, now: view.now) { addPart(bytes, to: upload, for: id) }
        case .finish(let transfer, let digest, let operation, let key):
            guard let upload = findOrBeginUpload(transfer, for: id, now: view.now) else { return }
            upload.digest = digest
            upload.write = Upload.Write(request: id, operation: operation, key: key)
        case .read(let chunk): fetch(chunk, for: .client(id), view)
        case .load(let blocks): loadBlocks(blocks, for: .client(id))
        case .keep(let chunks, let transfer):
            collector.downloads[transfer] = chunks
            answer(.done, to: id)
        case .pin(let revision):
            collector.pinnedRevisions.append(revision)
            answer(.done, to: id)
        case .unpin(let revision):
            collector.unpin(revision, sweep: view.sweep)
            answer(.done, to: id)
        case .end(let transfer):
            collector.downloads[transfer] = nil
            abortUpload(transfer)
            answer(.done, to: id)
        }
    }

    private func serve(_ request: ChunkRequest, from header: PeerHeader, token: UInt64, _ view: ClusterView) {
        openPeerRequests += 1
        switch request {
        case .hold(let request): hold(PendingHold(request: request, sender: .member(header, token: token)), view)
        case .fetch(let id): serveFetch(of: id, to: header, token: token, now: view.now)
        case .inventory:
            let isCorrupt: Bool = view.isCorrupt(identity.instance)
            reply(inventory(applied: view.state.lastApplied, isCorrupt: isCorrupt), to: header, token: token)
        }
    }

    private func receive(_ response: ChunkResponse?, id: UInt64, _ view: ClusterView) {
        switch peerCalls.removeValue(forKey: id) {
        case .hold(let request): holdAnswered(request, response, now: view.now)
        case .fetch(let fetch, let member): fetchAnswered(fetch, by: member, response, view)
        case .inventory(let instance, let time): receive(Inventory(requestedAt: time, response: response), of: instance)
        case nil: break
        }
    }

    private func finishJob(_ id: UInt64, _ result: ChunkJob.Result, _ view: ClusterView) {
        switch jobs.removeValue(forKey: id) {
        case .part(let part, let upload):
            if case .bytes(_, let digest) = result { part.digest = digest }
            upload.hasChanged = true
        case .fetched(let fetch): sourceAnswered(fetch, result.bytes(of: fetch.id), view)
        case .file(let fetch, let since):
            sourceAnswered(fetch, verifyFile(of: fetch.id, result, readSince: since, now: view.now), view)
        case .serving(let id, let since, let header, let token):
            let bytes: [UInt8]? = verifyFile(of: id, result, readSince: since, now: view.now)
            reply(bytes.map(ChunkResponse.bytes) ?? .missing, to: header, token: token)
        case .blocks(let read): if case .archive(.blocks(let blocks)) = result { blocksLoaded(blocks, for: read, view) }
        case .ticket(let ticket): if case .archive(let result) = result { tickets.finish(ticket, with: result) }
        case .loss: if case .archive(.loss(let loss)) = result { lossFound(loss, view) }
        case nil: invariantFailure("chunk job \(id) was not started")
        }
    }

    // MARK: Outputs

    var hasWorkInFlight: Bool { !peerCalls.isEmpty || !jobs.isEmpty || writer.job != nil }

    func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    func emit(_ output: ChunkOutput) { outputs.append(output) }

    func send(_ request: ChunkRequest, to member: Member, for call: PeerCall) {
        let id: UInt64 = takeNumber()
        peerCalls[id] = call
        emit(.send(request, to: member, id: id))
    }

    func startJob(_ work: ChunkJob, for job: Job) {
        let id: UInt64 = takeNumber()
        jobs[id] = job
        emit(.job(work, id: id))
    }

    /// The store now owes this request exactly one call of ``answer(_:to:)`` or ``handOver(_:as:)``.
    func accept(_ request: ClientRequest.ID) {
        let isNew: Bool = openRequests.insert(request).inserted
        invariant(isNew, "request \(request) was accepted twice")
    }

    func answer(_ answer: Answer, to request: ClientRequest.ID) { handOver(request, as: .answer(answer, to: request)) }

    func handOver(_ request: ClientRequest.ID, as output: ChunkOutput) {
        let wasOpen: Bool = openRequests.remove(request) != nil
        invariant(wasOpen, "request \(request) got a second response")
        emit(output)
    }

    func reply(_ response: ChunkResponse, to header: PeerHeader, token: UInt64) {
        invariant(openPeerRequests > 0, "a request of \(header.sender) got a second response")
        openPeerRequests -= 1
        emit(.reply(response, to: header, token: token))
    }

    func report(_ level: Report.Level, _ message: String) { emit(.report(Report(level: level, message: message))) }
}
