import Bytes
import DataFiles
import PeerProtocol
import Raft
import StateMachine

/// The changes of `contents/`. One job runs at a time, and chunks that arrive meanwhile share the next directory fsync.
struct ChunkWriter {
    enum Job {
        case writing([Chunk.ID], isRewrite: Bool)
        /// Without ids for an unfinished file.
        case removing([Chunk.ID])
    }

    /// The most files that one job writes, and the bytes from which on it takes no more: a log fsync may have to wait for it.
    static let maximumFiles: Int = 64
    static let maximumBytes: Int = 4 << 20
    /// The most files that one job removes, whatever their size.
    static let maximumRemovals: Int = 16

    /// The chunks that are queued or being written, and the requests that wait for them. Never iterated.
    fileprivate var pending: [Chunk.ID: (bytes: [UInt8], holds: [PendingHold], isRewrite: Bool)] = [:]
    fileprivate var queue: Deque<Chunk.ID> = Deque()
    fileprivate(set) var pendingBytes: Int = 0
    fileprivate(set) var job: Job?
    /// Writes and removals take turns.
    fileprivate var hasWrittenLast: Bool = false
    /// The reason why the last write failed, the time until which none is tried, and whether that includes rewrites.
    fileprivate var stall: (reason: String, until: Instant, includesRewrites: Bool)?
    /// The last time that there was no space for a chunk, and why.
    fileprivate(set) var shortage: (reason: String, at: Instant)?
    /// The reason why the last removal failed.
    fileprivate(set) var removalFailure: String?

    /// The chunks that wait for the disk, in any order.
    var ids: [Chunk.ID] { Array(pending.keys) }
    var isRemoving: Bool { if case .removing = job { true } else { false } }

    /// True if the disk is so far behind that no further chunk is taken into memory.
    var isCongested: Bool { pendingBytes >= 64 << 20 }

    func bytes(of id: Chunk.ID) -> [UInt8]? { pending[id]?.bytes }

    /// Makes a request wait for its chunk.
    /// - Returns: false if the chunk is not being written.
    mutating func add(_ hold: PendingHold) -> Bool { pending[hold.request.chunk.id]?.holds.append(hold) != nil }
}

extension ChunkStore {
    /// The reason why a chunk cannot be stored now; `nil` if it can, or already is. A rejection speeds up the sweeps.
    /// - Parameter isRewrite: see ``PeerProtocol/Hold/isRewrite``.
    func lackOfSpace(for chunk: Chunk, isRewrite: Bool = false, now: Instant) -> String? {
        let entry: ChunkLedger.Entry? = ledger[chunk.id]
        let limit: UInt64 = settings.contents.maxSize
        let space: Int = ChunkLedger.space(for: chunk.size)
        guard entry?.file != .durable else { return nil }
        if let stall = writer.stall, now < stall.until, !isRewrite || stall.includesRewrites {
            writer.shortage = (stall.reason, now)
        } else if entry?.takesSpace != true, isRewrite ? !admitsRewrite(of: space) : ledger.usedBytes + space > limit {
            writer.shortage = ("its --max-contents-size of \(Printable.size(limit)) is reached", now)
        } else {
            return nil
        }
        return writer.shortage?.reason
    }

    /// True if rewritten packs of this size keep the files within a margin above the limit, or above the live chunks if
    /// those exceed it. The margin is a tenth of the limit, plus the largest batch.
    func admitsRewrite(of bytes: Int) -> Bool {
        let limit: Int = Int(min(settings.contents.maxSize, 1 << 62))
        return ledger.usedBytes + bytes <= max(limit, ledger.liveBytes) + limit / 10 + (32 << 20)
    }

    /// Queues a chunk for the disk, unless it is there already or there is no space.
    /// - Parameter bytes: verified to have that digest.
    func enqueue(_ bytes: [UInt8], as id: Chunk.ID, isRewrite: Bool, now: Instant) {
        guard !ledger.has(id), writer.pending[id] == nil, !writer.isCongested,
            lackOfSpace(for: Chunk(id: id, size: bytes.count), isRewrite: isRewrite, now: now) == nil
        else { return }
        ledger.change(id, size: bytes.count) { $0.isBeingWritten = true }
        writer.pending[id] = (bytes, [], isRewrite)
        writer.pendingBytes += bytes.count
        writer.queue.append(id)
    }

    func startDiskJob(_ view: ClusterView) {
        guard writer.job == nil else { return }
        if writer.hasWrittenLast || writer.queue.isEmpty {
            writer.hasWrittenLast = false
            let garbage: [Chunk.ID] = takeGarbage(atMost: ChunkWriter.maximumRemovals, view)
            guard garbage.isEmpty else { return startRemoving(garbage) }
        }
        var ids: [Chunk.ID] = []
        var operations: [DiskOperation] = []
        var byteCount: Int = 0
        var group: WriteGroup = WriteGroup()
        let isRewrite: Bool = writer.queue.first.flatMap { writer.pending[$0]?.isRewrite } ?? false
        while ids.count < ChunkWriter.maximumFiles, byteCount < ChunkWriter.maximumBytes, let id = writer.queue.first,
            let bytes = writer.bytes(of: id), writer.pending[id]?.isRewrite == isRewrite
        {
            ids.append(writer.queue.removeFirst())
            if !group.admits(bytes.count, maximumFiles: settings.contents.maxOpenFiles) {
                operations += group.takeOperations()
            }
            group.add(bytes, as: id, number: takeNumber())
            byteCount += bytes.count
        }
        writer.hasWrittenLast = !ids.isEmpty
        start(.writing(ids, isRewrite: isRewrite), operations + group.takeOperations())
    }

    private func startRemoving(_ ids: [Chunk.ID]) {
        start(.removing(ids), ids.map { .remove(path: ChunkFile.path(of: $0)) })
    }

    private func start(_ job: ChunkWriter.Job, _ operations: [DiskOperation]) {
        guard !operations.isEmpty else { return }
        writer.job = job
        let usesReserve: Bool = if case .writing(_, let isRewrite) = job { isRewrite } else { false }
        emit(.disk(operations + [.syncDirectory(path: ChunkFile.directory)], usesReserve: usesReserve))
    }

    func diskCompleted(_ view: ClusterView) {
        if writer.removalFailure != nil, !ledger.hasGarbageToPurge { writer.removalFailure = nil }
        guard case .writing(let ids, _) = writer.job.take() else { return }
        for id in ids {
            ledger.change(id) {
                $0.file = .durable
                $0.verifiedAt = view.now
            }
            endWrite(of: id, view)
        }
    }

    /// Nothing waits for the disk to recover, since other members may have space.
    func diskStalled(_ operations: [DiskOperation], completed: Int, reason: String, _ view: ClusterView) {
        let job: ChunkWriter.Job? = writer.job.take()
        if case .removing(let ids) = job, let failed = ids.prefix(completed + 1).last {
            ledger.noteFailedRemoval(of: failed)
            writer.removalFailure = reason
            return startRemoving(Array(ids.dropFirst(completed + 1)))
        }
        guard case .writing(let ids, let isRewrite) = job else { return }
        writer.stall = (reason, view.now.advanced(byMilliseconds: settings.stallRetryMilliseconds), isRewrite)
        var cleanup: [DiskOperation] = []
        var renamed: Int = 0
        for operation in operations[..<completed] {
            if case .create(let path) = operation { cleanup.append(.remove(path: path)) }
            guard case .rename = operation else { continue }
            cleanup.removeFirst()
            renamed += 1
        }
        for id in ids.prefix(renamed) { ledger.change(id) { $0.file = .unusable } }
        for id in ids + writer.queue.takeAll() { endWrite(of: id, view) }
        start(.removing([]), cleanup)
    }

    private func endWrite(of id: Chunk.ID, _ view: ClusterView) {
        guard let (bytes, holds, _) = writer.pending.removeValue(forKey: id) else { return }
        writer.pendingBytes -= bytes.count
        ledger.mark(id, view.sweep)
        ledger.change(id) { $0.isBeingWritten = false }
        for hold in holds { settle(hold, view) }
    }
}
