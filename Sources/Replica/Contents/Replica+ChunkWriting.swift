import Bytes
import Raft
import StateMachine

/// The changes of `contents/`. One job runs at a time, and what arrives meanwhile shares the next sync of the folder.
struct ChunkWriter {
    enum Work {
        case writing([Chunk.ID])
        /// Without ids for an unfinished file.
        case removing([Chunk.ID])
    }

    /// The most files of one job, and the bytes from which on it takes no more: a sync of the log may have to wait for it.
    static let maximumFiles = 16
    static let maximumBytes = 4 << 20

    /// The chunks that wait for the disk or are being written, and who waits for them; looked up.
    fileprivate var pending: [Chunk.ID: (bytes: [UInt8], holds: [PendingHold])] = [:]
    fileprivate var queue = FIFO<Chunk.ID>()
    fileprivate(set) var pendingBytes = 0
    fileprivate(set) var job: (id: DiskJob.ID, work: Work)?
    /// Writes and removals take turns.
    fileprivate var hasWrittenLast = false
    /// The reason why the last write failed, and the time until which none is tried.
    fileprivate var stall: (reason: String, until: Instant)?
    /// The last time that a chunk found no room, and why.
    fileprivate(set) var shortage: (reason: String, at: Instant)?
    /// The reason why the last removal failed.
    fileprivate(set) var removalFailure: String?

    /// The chunks that wait for the disk, in any order.
    var ids: [Chunk.ID] { Array(pending.keys) }
    var isRemoving: Bool { if case .removing = job?.work { true } else { false } }

    /// True if the disk is so far behind that no more is taken into memory.
    var isCongested: Bool { pendingBytes >= 64 << 20 }

    func bytes(of id: Chunk.ID) -> [UInt8]? { pending[id]?.bytes }

    /// Has a request wait for its chunk.
    /// - Returns: false if that is not being written.
    mutating func add(_ hold: PendingHold) -> Bool { pending[hold.request.chunk.id]?.holds.append(hold) != nil }
}

extension Replica {
    /// The reason why a chunk cannot be stored now; `nil` if it can, or is. A refusal hastens the next sweeps.
    func roomRefusal(of chunk: Chunk, now: Instant) -> String? {
        let (entry, limit) = (contents.ledger[chunk.id], settings.contents.maxSize)
        guard entry?.file != .durable else { return nil }
        if let stall = contents.writer.stall, now < stall.until {
            contents.writer.shortage = (stall.reason, now)
        } else if entry?.takesRoom != true, contents.ledger.usedBytes + ChunkLedger.room(for: chunk.size) > limit {
            contents.writer.shortage = ("its --max-contents-size of \(Printable.size(limit)) is reached", now)
        } else {
            return nil
        }
        return contents.writer.shortage?.reason
    }

    /// Has a chunk written, unless it is there or finds no room.
    /// - Parameter bytes: known to have that digest.
    func store(_ bytes: [UInt8], as id: Chunk.ID, now: Instant) {
        guard !contents.ledger.has(id), contents.writer.pending[id] == nil, !contents.writer.isCongested,
            roomRefusal(of: Chunk(id: id, size: bytes.count), now: now) == nil
        else { return }
        contents.ledger.change(id, size: bytes.count) { $0.isBeingWritten = true }
        contents.writer.pending[id] = (bytes, [])
        contents.writer.pendingBytes += bytes.count
        contents.writer.queue.append(id)
    }

    func startChunkWrites() {
        guard contents.writer.job == nil else { return }
        if contents.writer.hasWrittenLast || contents.writer.queue.isEmpty {
            contents.writer.hasWrittenLast = false
            let swept = takeSwept(atMost: ChunkWriter.maximumFiles)
            guard swept.isEmpty else { return startRemoving(swept) }
        }
        var (ids, operations, byteCount): ([Chunk.ID], [DiskOperation], Int) = ([], [], 0)
        while ids.count < ChunkWriter.maximumFiles, byteCount < ChunkWriter.maximumBytes,
            let id = contents.writer.queue.first, let bytes = contents.writer.bytes(of: id)
        {
            ids.append(contents.writer.queue.removeFirst())
            operations += ChunkFile.operations(writing: bytes, as: id, number: contents.takeNumber())
            byteCount += bytes.count
        }
        contents.writer.hasWrittenLast = !ids.isEmpty
        start(.writing(ids), operations)
    }

    private func startRemoving(_ ids: [Chunk.ID]) {
        start(.removing(ids), ids.map { .remove(path: ChunkFile.path(of: $0)) })
    }

    private func start(_ work: ChunkWriter.Work, _ operations: [DiskOperation]) {
        guard !operations.isEmpty else { return }
        contents.writer.job = (emitJob(.contents, operations + [.syncDirectory(path: ChunkFile.directory)]), work)
    }

    func chunkWritesCompleted(now: Instant) {
        contents.wake()
        if !contents.ledger.hasGarbageToPurge { contents.writer.removalFailure = nil }
        guard case .writing(let ids) = contents.writer.job.take()?.work else { return }
        for id in ids {
            contents.ledger.change(id) { ($0.file, $0.checkedAt) = (.durable, now) }
            endWrite(of: id, now: now)
        }
    }

    /// The disk has refused an operation. Nothing waits for it to recover: other members may have room.
    func chunkWritesStalled(_ job: DiskJob, completed: Int, reason: String, now: Instant) {
        contents.wake()
        let work = contents.writer.job.take()?.work
        if case .removing(let ids) = work, let failed = ids.prefix(completed + 1).last {
            contents.ledger.noteFailedRemoval(of: failed)
            contents.writer.removalFailure = reason
            return startRemoving(Array(ids.dropFirst(completed + 1)))
        }
        guard case .writing(let ids) = work else { return }
        contents.writer.stall = (reason, now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
        var unfinished: [DiskOperation] = []
        var named = 0
        for operation in job.operations[..<completed] {
            if case .create(let path) = operation { unfinished = [.remove(path: path)] }
            if case .rename = operation { (unfinished, named) = ([], named + 1) }
        }
        for id in ids.prefix(named) { contents.ledger.change(id) { $0.file = .doubtful } }
        for id in ids + contents.writer.queue.removeAll() { endWrite(of: id, now: now) }
        start(.removing([]), unfinished)
    }

    private func endWrite(of id: Chunk.ID, now: Instant) {
        guard let (bytes, holds) = contents.writer.pending.removeValue(forKey: id) else { return }
        contents.writer.pendingBytes -= bytes.count
        contents.ledger.mark(id, stateMachine.contents.sweep)
        contents.ledger.change(id) { $0.isBeingWritten = false }
        for hold in holds { settle(hold, now: now) }
    }
}
