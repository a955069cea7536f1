import Console
import DataFiles
import StateMachine

/// The packs from which an export reads archived entries. Each block has its own checksum.
struct BackupPacks {
    var file: (source: FileSource, offsets: [Chunk.ID: UInt64])?
    /// The packs that are files of their own.
    var paths: [Chunk.ID: String] = [:]
    private var staging: StagingFolder?

    /// Downloads these packs, and reports why some are missing.
    init(_ packs: Set<Chunk>, from copy: (Set<Chunk>, (Chunk, [UInt8]) throws -> Void) throws -> [String]) throws {
        guard !packs.isEmpty else { return }
        let damage: [String] = try copy(packs) { try stage($0, $1) }
        StandardIO.endProgress()
        for line in damage.prefix(10) { Console.complain(line) }
    }

    mutating func stage(_ pack: Chunk, _ bytes: [UInt8]) throws {
        let folder: StagingFolder = try staging ?? StagingFolder.temporary()
        staging = folder
        let copy = try FileSink(folder.newPath())
        try copy.append(bytes)
        try copy.flush()
        paths[pack.id] = copy.path
    }

    /// - Returns: `nil` if it is missing or corrupt.
    func load(_ block: ArchivedBlock) throws -> LoadedBlock? {
        try LoadedBlock(block) { extent in
            try file?.offsets[extent.pack].flatMap { try file?.source.read(extent.range, after: $0) }
        }
            ?? LoadedBlock(block) { extent in
                guard let path = paths[extent.pack], StandardIO.exists(path) else { return nil }
                return try FileSource(path).read(extent.range, after: 0)
            }
    }
}
