import Bytes
public import Raft

/// The session logs and packs of one state, from which a worker chooses and builds what to archive.
public struct SessionArchive: Sendable {
    /// Packs below a sixteenth of the usual size are merged once there are so many.
    private static let smallPacks: Int = 32
    /// The most names of one selection.
    private static let maximumNames: Int = 1 << 16

    let sessions: SessionLogs
    let contents: HeapContents
    let revision: UInt64

    public func block(_ id: ArchivedBlock.ID) -> ArchivedBlock? { sessions.archive.get(id) }
    public func blocks(in pack: Chunk.ID) -> [ArchivedBlock] { sessions.archive.blocks(in: pack) }

    /// The least recently changed logs with resident entries. They ascend by name, so that a user's logs share packs.
    /// - Parameters:
    ///   - bytes: the memory to free.
    ///   - time: logs that last changed before this Unix time in milliseconds are chosen in any case.
    /// - Complexity: O(logs).
    public func oldestLogs(freeing bytes: Int, orChangedBefore time: UInt64, _ limits: ArchiveLimits) -> [[UInt8]] {
        var found: [(name: [UInt8], changedAt: UInt64, bytes: Int)] = []
        sessions.logs.forEach { name, log in
            let chunks = limits.archivableChunks(of: log)
            guard !chunks.isEmpty else { return true }
            let changedAt = log.header?.changedAt ?? log.head(in: sessions.archive)?.timestamp ?? 0
            if bytes > 0 || changedAt < time { found.append((name, changedAt, chunks.reduce(0) { $0 + $1.byteCount })) }
            return true
        }
        var remaining = bytes
        let chosen = found.sorted { $0.changedAt < $1.changedAt }.prefix(Self.maximumNames).prefix { log in
            defer { remaining -= log.bytes }
            return remaining > 0 || log.changedAt < time
        }
        return chosen.map(\.name).sorted(by: KeyOrder.precedes)
    }

    /// The packs that are sparse or small; the emptiest first, since they free space for the others.
    /// - Parameter percent: a pack with less live data is sparse. 100 gives exactly those that have any deleted entry.
    /// - Complexity: O(packs).
    public func packsToRewrite(liveBelow percent: Int, _ limits: ArchiveLimits) -> [Chunk.ID] {
        var sparse: [(pack: Chunk.ID, live: Int)] = []
        var small: [Chunk.ID] = []
        for pack in contents.packs() {
            let live = sessions.archive.packs.get(pack.id.bytes)?.liveBytes ?? 0
            if 100 * live < percent * (pack.size - PackWriter.headerSize) {
                sparse.append((pack.id, live))
            } else if percent < 100, pack.size < limits.packBytes / 16 {
                small.append(pack.id)
            }
        }
        return sparse.sorted { $0.live < $1.live }.map(\.pack) + (small.count < Self.smallPacks ? [] : small)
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
