import Bytes
import Raft
import StateMachine

/// The loading of archived blocks for one reader. It reads their ranges from this node's files, and fetches a whole pack
/// only if that fails.
final class BlockRead {
    enum Reader {
        /// The query is then asked of the present state again.
        case query(Query, ClientRequest.ID, attempt: Int)
        case client(ClientRequest.ID)
        /// It gets whatever can be read.
        case archiver(step: UInt64)
    }

    fileprivate let reader: Reader
    fileprivate var pending: [ArchivedBlock]
    fileprivate var loaded: LoadedBlocks = [:]
    /// The verified packs of the first pending block.
    fileprivate var packs: [Chunk.ID: [UInt8]] = [:]
    fileprivate var reservedBytes: Int = 0
    fileprivate var failure: RequestFailure?

    fileprivate init(_ blocks: [ArchivedBlock], for reader: Reader) {
        pending = blocks
        self.reader = reader
    }
}

/// The reads of archived blocks on this node, and the memory that their results take.
struct BlockReads {
    fileprivate static let maximumRunning: Int = 32
    /// The most times that a query loads blocks while its log keeps changing.
    fileprivate static let maximumAttempts: Int = 16
    fileprivate static let releaseMilliseconds: UInt64 = 10

    fileprivate var arrived: [BlockRead] = []
    fileprivate var waiting: FIFO<(read: BlockRead, since: Instant)> = FIFO()
    fileprivate var running: Int = 0
    /// The blocks of queries that wait for their turn. Looked up.
    fileprivate var ready: [ClientRequest.ID: (blocks: LoadedBlocks, attempt: Int)] = [:]
    /// The blocks that a reader still refers to. Other readers share them.
    fileprivate var inUse: LoadedBlocks = [:]
    /// The size of those, and of the blocks that are being read.
    fileprivate var byteCount: Int = 0
    fileprivate var nextRelease: Instant = .zero

    var isIdle: Bool { arrived.isEmpty && waiting.isEmpty && running == 0 }

    fileprivate mutating func releaseUnused() {
        for id in Array(inUse.keys) where isKnownUniquelyReferenced(&inUse[id]) {
            byteCount -= inUse.removeValue(forKey: id)?.byteCount ?? 0
        }
    }

    /// Gives a read those of its blocks that are in use already, or among `new`.
    fileprivate mutating func supply(_ read: BlockRead, new: LoadedBlocks = [:]) {
        read.pending.removeAll { block in
            if inUse[block.id]?.isCurrent(for: block) != true {
                guard let loaded = new[block.id] else { return false }
                byteCount += loaded.byteCount - (inUse.updateValue(loaded, forKey: block.id)?.byteCount ?? 0)
            }
            read.loaded[block.id] = inUse[block.id]
            return true
        }
    }
}

extension Replica {
    /// The answer to a query of session logs; `nil` if it needs archived blocks, and `Effect.answerLater` will follow.
    func sessionResult(of query: Query, for id: ClientRequest.ID) -> Answer? {
        let (loaded, attempt) = contents.blockReads.ready.removeValue(forKey: id) ?? ([:], 0)
        if let corruptionReason { return .failed(.unavailable(reason: corruptionReason)) }
        switch stateMachine.answer(query, loaded: loaded) {
        case .session(.archived(let blocks)), .withRevision(.session(.archived(let blocks)), _):
            guard attempt < BlockReads.maximumAttempts else {
                return .failed(.unavailable(reason: "the session log kept changing while it was read from disk; retry"))
            }
            load(blocks, for: .query(query, id, attempt: attempt + 1))
            return nil
        case let answer: return answer
        }
    }

    func load(_ blocks: [ArchivedBlock], for reader: BlockRead.Reader) {
        contents.blockReads.arrived.append(BlockRead(blocks, for: reader))
        contents.wake()
        needsFlush = true
    }

    func driveBlockReads(now: Instant) {
        if now >= contents.blockReads.nextRelease {
            contents.blockReads.releaseUnused()
            let pause = BlockReads.releaseMilliseconds * UInt64(1 + contents.blockReads.inUse.count / 4096)
            contents.blockReads.nextRelease = now.advanced(byMilliseconds: pause)
        }
        for read in contents.blockReads.arrived { contents.blockReads.waiting.append((read, now)) }
        contents.blockReads.arrived = []
        while let (read, since) = contents.blockReads.waiting.first {
            let mayStart =
                contents.blockReads.running < BlockReads.maximumRunning
                && contents.blockReads.byteCount < settings.archive.maxLoadedBytes
            guard mayStart || now.milliseconds(since: since) >= settings.archive.readTimeoutMilliseconds else { break }
            contents.blockReads.waiting.removeFirst()
            contents.blockReads.running += 1
            if mayStart {
                contents.blockReads.supply(read)
                read.reservedBytes = read.pending.reduce(0) { $0 + $1.byteCount }
                contents.blockReads.byteCount += read.reservedBytes
                readPending(of: read)
            } else {
                read.failure = .overloaded(
                    reason: "too many reads of archived entries are waiting on this node; retry later")
                finish(read)
            }
        }
        if contents.blockReads.byteCount > 0 { contents.wake(at: contents.blockReads.nextRelease) }
    }

    private func readPending(of read: BlockRead) {
        guard !read.pending.isEmpty else { return finish(read) }
        start(.archive(.load(read.pending, packs: read.packs)), .blocks(read))
    }

    func blocksLoaded(_ blocks: LoadedBlocks, for read: BlockRead, now: Instant) {
        let first = read.pending.first
        contents.blockReads.supply(read, new: blocks)
        if let first, first == read.pending.first, !read.packs.isEmpty {
            return skipFirst(of: read, because: "its pack \(first.extents[0].pack) does not have them", now: now)
        }
        read.packs = [:]
        fetchNextPack(of: read, now: now)
    }

    private func fetchNextPack(of read: BlockRead, now: Instant) {
        guard let extent = read.pending.first?.extents.first(where: { read.packs[$0.pack] == nil }) else {
            return readPending(of: read)
        }
        fetch(extent.pack, for: .blocks(read), now: now)
    }

    /// - Parameter silent: the members that did not respond.
    func packFetched(_ id: Chunk.ID, _ bytes: [UInt8]?, silent: [String], for read: BlockRead, now: Instant) {
        read.packs[id] = bytes
        guard bytes == nil else { return fetchNextPack(of: read, now: now) }
        let suffix = silent.isEmpty ? "" : " (\(silent.joined(separator: ", ")) did not respond)"
        skipFirst(of: read, because: "\(ChunkFile.path(of: id)) is on no reachable member\(suffix)", now: now)
    }

    /// A block that has moved or gone meanwhile is no error: its reader asks again.
    private func skipFirst(of read: BlockRead, because reason: String, now: Instant) {
        let block = read.pending.removeFirst()
        if stateMachine.sessionArchive.block(block.id) == block {
            read.failure = .chunkMissing(
                reason: "archived entries of this session log are unreadable: \(reason). See raftctl status")
        }
        guard case .archiver = read.reader else { return finish(read) }
        read.pending.removeAll { $0.extents[0].pack == block.extents[0].pack }
        read.packs = [:]
        fetchNextPack(of: read, now: now)
    }

    private func finish(_ read: BlockRead) {
        contents.blockReads.running -= 1
        contents.blockReads.byteCount -= read.reservedBytes
        switch (read.reader, read.failure) {
        case (.archiver(let step), _): archiver.receive(.blocks(read.loaded), step: step)
        case (.query(_, let id, _), let failure?), (.client(let id), let failure?): answer(.failed(failure), to: id)
        case (.client(let id), nil): answer(.blocks(read.loaded), to: id)
        case (.query(let query, let id, let attempt), nil):
            contents.blockReads.ready[id] = (read.loaded, attempt)
            effects.append(.answerLater(query, to: id))
        }
    }
}
