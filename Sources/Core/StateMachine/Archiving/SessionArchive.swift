import Bytes
public import DataFiles
import Raft

/// The session logs and packs of one state, from which a worker chooses and builds what to archive.
public struct SessionArchive: Sendable {
    /// Packs below a sixteenth of the usual size are combined once there are so many.
    private static let minimumSmallPacks: Int = 32
    /// The most names of one selection.
    private static let maximumNames: Int = 1 << 16

    let sessions: SessionLogs
    let stages: SessionLogs
    let contents: HeapContents
    let revision: UInt64
    /// True if stages may be archived, and blocks merged.
    let isFormat9: Bool

    public func block(_ id: ArchivedBlock.ID) -> ArchivedBlock? { sessions.archive.get(id) }
    public func blocks(in pack: Chunk.ID) -> [ArchivedBlock] { sessions.archive.blocks(in: pack) }

    public func liveBytes(in pack: Chunk.ID) -> Int { sessions.archive.packs.get(pack.bytes)?.liveBytes ?? 0 }

    /// The least recently changed logs and stages with resident entries. They ascend by name, so that a user's logs
    /// share packs.
    /// - Parameters:
    ///   - bytes: the memory to free.
    ///   - time: logs that last changed before this Unix time in milliseconds are chosen in any case.
    /// - Complexity: O(logs).
    public func oldestLogs(freeing bytes: Int, orChangedBefore time: UInt64, _ limits: ArchiveLimits) -> [[UInt8]] {
        var found: [(name: [UInt8], changedAt: UInt64, bytes: Int)] = []
        func consider(_ name: [UInt8], _ log: SessionLog) -> Bool {
            let chunks = limits.archivableChunks(of: log)
            guard !chunks.isEmpty else { return true }
            let changedAt = log.header.isImplied ? log.head(in: sessions.archive)?.timestamp ?? 0 : log.header.changedAt
            if bytes > 0 || changedAt < time { found.append((name, changedAt, chunks.reduce(0) { $0 + $1.byteCount })) }
            return true
        }
        sessions.logs.forEach(consider)
        // A stage that continues a log would force all of the log's entries out of memory, so it waits for pressure.
        if isFormat9 { stages.logs.forEach { $1.first > 0 && bytes == 0 || consider($0, $1) } }
        var remaining = bytes
        let chosen = found.sorted { $0.changedAt < $1.changedAt }.prefix(Self.maximumNames).prefix { log in
            defer { remaining -= log.bytes }
            return remaining > 0 || log.changedAt < time
        }
        return chosen.map(\.name).sorted(by: KeyOrder.precedes)
    }

    /// The packs that are sparse, the emptiest first, since they free space for the others.
    /// - Parameter percent: a pack with less live data is sparse. 100 gives exactly those that have any deleted entry.
    /// - Complexity: O(packs).
    public func sparsePacks(liveBelow percent: Int) -> [Chunk.ID] {
        var sparse: [(pack: Chunk.ID, live: Int)] = []
        for pack in contents.packs() {
            let live = liveBytes(in: pack.id)
            if 100 * live < percent * (pack.size - PackWriter.headerSize) { sparse.append((pack.id, live)) }
        }
        return sparse.sorted { $0.live < $1.live }.map(\.pack)
    }

    /// The small packs that are worth combining. None is larger than the others together, so a pack doubles when it is
    /// copied. The last pack of a block that spans several is not among them, since its copy would be the same.
    /// - Complexity: O(packs).
    public func smallPacks(_ limits: ArchiveLimits) -> [Chunk.ID] {
        var small: [Chunk] = contents.packs().filter { pack in
            pack.size < limits.packBytes / 16 && blocks(in: pack.id).allSatisfy { $0.extents.count == 1 }
        }
        small.sort { $0.size < $1.size }
        var byteCount: Int = small.reduce(0) { $0 + $1.size }
        while let largest = small.last, 2 * largest.size > byteCount { byteCount -= small.removeLast().size }
        return small.count < Self.minimumSmallPacks ? [] : small.map(\.id)
    }
}

/// The sizes of packs and batches, in bytes.
public struct ArchiveLimits: Sendable {
    /// The most blocks and entries of a batch, which is applied in one turn.
    public static let maximumBlocks: Int = 512
    static let maximumEntries: Int = 32_768

    public var packBytes: Int = 1 << 20
    public var batchBytes: Int = 4 << 20
    /// True archives the newest entries of a log even if their descriptor would take about as much memory.
    public var takesShortTails: Bool = false

    public init() {}

    func archivableChunks(of log: SessionLog) -> ArraySlice<SessionLog.Chunk> {
        takesShortTails || log.archivableTailBytes > 0 ? log.chunks[...] : log.closedChunks
    }
}
