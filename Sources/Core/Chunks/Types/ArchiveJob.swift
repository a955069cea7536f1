public import DataFiles
import Raft
public import StateMachine

/// Work on archived entries that takes too long for the event loop.
public enum ArchiveJob: Sendable {
    /// Reads blocks from `packs`, or else from this node's files.
    case load([ArchivedBlock], packs: [Chunk.ID: [UInt8]])
    case chooseLogs(SessionArchive, freeing: Int, changedBefore: UInt64, ArchiveLimits)
    /// With `compacts`, also the small packs and blocks.
    case choosePacks(SessionArchive, liveBelow: Int, compacts: Bool, ArchiveLimits)
    case archive(SessionArchive, ArraySlice<[UInt8]>, reusesBlocks: Bool, ArchiveLimits)
    case rewrite(SessionArchive, [Chunk.ID], LoadedBlocks, ArchiveLimits)
    case merge(SessionArchive, [SpanRun], LoadedBlocks, ArchiveLimits)
    case findLoss(SessionArchive, Set<Chunk.ID>)

    public enum Result: Sendable {
        /// Without those that are missing or corrupt.
        case blocks(LoadedBlocks)
        case logs([[UInt8]])
        case packs([Chunk.ID], runs: [SpanRun])
        case batch(ArchiveBatch)
        case loss(ContentsLoss)
    }

    func perform(in image: some DirectoryImage, digest: ([UInt8]) -> ContentDigest) -> Result {
        switch self {
        case .load(let blocks, let packs): .blocks(Self.load(blocks, from: packs, or: image))
        case .chooseLogs(let archive, let bytes, let time, let limits):
            .logs(archive.oldestLogs(freeing: bytes, orChangedBefore: time, limits))
        case .choosePacks(let archive, let percent, let compacts, let limits):
            Self.choosePacks(in: archive, liveBelow: percent, compacting: compacts ? limits : nil)
        case .archive(let archive, let names, let reusesBlocks, let limits):
            .batch(archive.batch(archiving: names, reusesBlocks: reusesBlocks, limits, digest: digest))
        case .rewrite(let archive, let packs, let loaded, let limits):
            .batch(archive.batch(rewriting: packs, from: loaded, limits, digest: digest))
        case .merge(let archive, let runs, let loaded, let limits):
            .batch(archive.batch(merging: runs, from: loaded, limits, digest: digest))
        case .findLoss(let archive, let chunks): .loss(archive.loss(of: chunks))
        }
    }

    private static func choosePacks(in archive: SessionArchive, liveBelow percent: Int, compacting: ArchiveLimits?)
        -> Result
    {
        let sparse: [Chunk.ID] = archive.sparsePacks(liveBelow: percent)
        guard let limits = compacting else { return .packs(sparse, runs: []) }
        let runs: [SpanRun] = archive.runsToMerge(limits)
        // Merges empty small packs anyway.
        let small: Set<Chunk.ID> = runs.isEmpty ? Set(archive.smallPacks(limits)).subtracting(sparse) : []
        return .packs(sparse + small.sorted(), runs: runs)
    }

    private static func load(
        _ blocks: [ArchivedBlock], from packs: [Chunk.ID: [UInt8]], or image: some DirectoryImage
    ) -> LoadedBlocks {
        var loaded: LoadedBlocks = [:]
        for block in blocks {
            // discarded: the store then verifies the whole pack, and reports the error
            loaded[block.id] = try? LoadedBlock(block) { extent in
                if let pack = packs[extent.pack] { return Array(pack[extent.range.clamped(to: pack.indices)]) }
                return try image.read(
                    ChunkFile.path(of: extent.pack), offset: UInt64(extent.range.lowerBound), count: extent.range.count)
            }
        }
        return loaded
    }
}
