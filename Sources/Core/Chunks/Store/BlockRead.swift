import Bytes
import DataFiles
import Raft
public import ReplicaTypes
public import StateMachine

/// The loading of archived blocks for one reader. It reads their ranges from this node's files, and fetches a whole pack
/// only if that fails.
final class BlockRead {
    enum Reader {
        /// The query then runs again, on the current state.
        case query(Query, ClientRequest.ID, attempts: Int)
        case client(ClientRequest.ID)
        /// It gets whatever can be read.
        case ticket(Tickets.Ticket)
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
    fileprivate var waiting: Deque<(read: BlockRead, since: Instant)> = Deque()
    fileprivate var running: Int = 0
    /// The blocks of queries that wait for their turn. Never iterated.
    fileprivate var ready: [ClientRequest.ID: (blocks: LoadedBlocks, attempts: Int)] = [:]
    /// The blocks that a reader still refers to. Other readers share them.
    fileprivate var inUse: LoadedBlocks = [:]
    /// The size of those, and of the blocks that are being read.
    fileprivate var byteCount: Int = 0
    fileprivate var nextRelease: Instant = .zero

    var isIdle: Bool { arrived.isEmpty && waiting.isEmpty && running == 0 }

    /// The part of the budget that running reads have taken.
    var reservedBytes: Int { inUse.values.reduce(byteCount) { $0 - $1.byteCount } }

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

extension ChunkStore {
    /// True while archived blocks are being read, or wait for that.
    public var isReadingBlocks: Bool { !blockReads.isIdle }

    /// True if reads wait for the next tick.
    public var hasNewReads: Bool { !blockReads.arrived.isEmpty }

    /// The blocks that were loaded for a query, and how many times it has needed some.
    public func takeBlocks(for id: ClientRequest.ID) -> (blocks: LoadedBlocks, attempts: Int) {
        blockReads.ready.isEmpty ? ([:], 0) : blockReads.ready.removeValue(forKey: id) ?? ([:], 0)
    }

    /// Loads the blocks of a query. ``ChunkOutput/retryQuery(_:_:)`` or a failure follows.
    /// - Returns: the failure, if the query has been retried too often.
    public func loadBlocks(_ blocks: [ArchivedBlock], for query: Query, id: ClientRequest.ID, attempts: Int) -> Answer?
    {
        guard attempts < BlockReads.maximumAttempts else {
            return .failed(.unavailable(reason: "the session log kept changing while it was read from disk; retry"))
        }
        accept(id)
        loadBlocks(blocks, for: .query(query, id, attempts: attempts + 1))
        return nil
    }

    func loadBlocks(_ blocks: [ArchivedBlock], for reader: BlockRead.Reader) {
        blockReads.arrived.append(BlockRead(blocks, for: reader))
        wake()
    }

    func driveBlockReads(_ view: ClusterView) {
        let now: Instant = view.now
        if now >= blockReads.nextRelease {
            blockReads.releaseUnused()
            let pause = BlockReads.releaseMilliseconds * UInt64(1 + blockReads.inUse.count / 4096)
            blockReads.nextRelease = now.advanced(byMilliseconds: pause)
        }
        for read in blockReads.arrived { blockReads.waiting.append((read, now)) }
        blockReads.arrived = []
        while let (read, since) = blockReads.waiting.first {
            let mayStart =
                blockReads.running < BlockReads.maximumRunning
                && blockReads.byteCount < settings.archive.maxLoadedBytes
            guard mayStart || now.milliseconds(since: since) >= settings.archive.readTimeoutMilliseconds else { break }
            blockReads.waiting.removeFirst()
            blockReads.running += 1
            if mayStart {
                blockReads.supply(read)
                read.reservedBytes = read.pending.reduce(0) { $0 + $1.byteCount }
                blockReads.byteCount += read.reservedBytes
                readPending(of: read)
            } else {
                read.failure = .overloaded(
                    reason: "too many reads of archived entries are waiting on this node; retry later")
                finish(read)
            }
        }
        if blockReads.byteCount > 0 { wake(at: blockReads.nextRelease) }
    }

    private func readPending(of read: BlockRead) {
        guard !read.pending.isEmpty else { return finish(read) }
        startJob(.archive(.load(read.pending, packs: read.packs)), for: .blocks(read))
    }

    func blocksLoaded(_ blocks: LoadedBlocks, for read: BlockRead, _ view: ClusterView) {
        let first = read.pending.first
        blockReads.supply(read, new: blocks)
        if let first, first == read.pending.first, !read.packs.isEmpty {
            return skipFirst(of: read, because: "its pack \(first.extents[0].pack) does not have them", view)
        }
        read.packs = [:]
        fetchNextPack(of: read, view)
    }

    private func fetchNextPack(of read: BlockRead, _ view: ClusterView) {
        guard let extent = read.pending.first?.extents.first(where: { read.packs[$0.pack] == nil }) else {
            return readPending(of: read)
        }
        fetch(extent.pack, for: .blocks(read), view)
    }

    /// - Parameter unreachable: the members that did not respond.
    func packFetched(_ id: Chunk.ID, _ bytes: [UInt8]?, unreachable: [String], for read: BlockRead, _ view: ClusterView)
    {
        read.packs[id] = bytes
        guard bytes == nil else { return fetchNextPack(of: read, view) }
        let suffix = unreachable.isEmpty ? "" : " (\(unreachable.joined(separator: ", ")) did not respond)"
        skipFirst(of: read, because: "\(ChunkFile.path(of: id)) is on no reachable member\(suffix)", view)
    }

    /// A block that has moved or gone meanwhile is no error: its reader asks again.
    private func skipFirst(of read: BlockRead, because reason: String, _ view: ClusterView) {
        let block = read.pending.removeFirst()
        if view.state.sessionArchive.block(block.id) == block {
            read.failure = .chunkMissing(
                reason: "archived entries of this session log are unreadable: \(reason). See raftctl status")
        }
        guard case .ticket = read.reader else { return finish(read) }
        read.pending.removeAll { $0.extents[0].pack == block.extents[0].pack }
        read.packs = [:]
        fetchNextPack(of: read, view)
    }

    private func finish(_ read: BlockRead) {
        blockReads.running -= 1
        blockReads.byteCount -= read.reservedBytes
        invariant(blockReads.running >= 0 && blockReads.byteCount >= 0, "the budget for blocks is negative")
        switch (read.reader, read.failure) {
        case (.ticket(let ticket), _): tickets.finish(ticket, with: .blocks(read.loaded))
        case (.query(_, let id, _), let failure?), (.client(let id), let failure?): answer(.failed(failure), to: id)
        case (.client(let id), nil): answer(.blocks(read.loaded), to: id)
        case (.query(let query, let id, let attempts), nil):
            blockReads.ready[id] = (read.loaded, attempts)
            handOver(id, as: .retryQuery(query, id))
        }
    }
}
