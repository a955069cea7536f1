import Backups
import Bytes
import DataFiles
import StateMachine
import Storage

/// A backup file or standard input, with the folder of `--contents` if there is one.
struct BackupFile {
    let name: String
    let outline: SnapshotOutline
    private let reader: BackupFileReader
    private let folder: ChunkFolder?

    /// Reads and verifies the snapshot.
    init(_ path: String, contents: String?, keepsOnlyHeaps: Bool = false) throws {
        name = path == "-" ? "standard input" : path
        if path != "-", try EtcdFile(StandardIO.resolved(path)) != nil {
            throw ToolFailure("\(path) is an etcd file: check it with `raftctl restore \(path) DIR --dry-run`")
        }
        folder = try contents.map { try ChunkFolder(StandardIO.resolved($0)) }
        StandardIO.progress("reading the snapshot")
        reader = try BackupFileReader(try FileSource.open(path), name: name, keepsOnlyHeaps: keepsOnlyHeaps)
        outline = SnapshotOutline(reader.state)
    }

    var folderFailure: ToolFailure {
        let loss = outline.loss(of: Set(outline.chunks(.packs).map(\.id)))
        return ToolFailure("\(ShownText.loss(loss)) were saved separately from \(name): give --contents DIR")
    }

    var state: StateMachine { reader.state }
    /// After ``readContents(_:)``, the chunks that a partial backup lacks.
    var missingChunks: Set<Chunk.ID> { reader.missingChunks }

    /// The size of the chunks that follow the snapshot.
    var appendedBytes: Int { (reader.appendix.map(outline.chunks) ?? []).reduce(0) { $0 + $1.size } }

    /// False if the file was made without contents and no folder was given.
    var suppliesContents: Bool { reader.hasContents || folder != nil }

    /// True if its packs were saved with `--contents`, and no folder was given.
    var needsFolder: Bool { outline.packCount > 0 && reader.appendix == nil && folder == nil }

    /// Calls `body` for each intact chunk. Can be called once.
    /// - Returns: the other chunks, each with a description of the damage.
    func readContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [(chunk: Chunk, damage: String)] {
        var damaged: [(chunk: Chunk, damage: String)] = []
        let appended = Set(reader.appendix.map(outline.chunks) ?? [])
        var done: UInt64 = 0
        func take(_ chunk: Chunk, _ inFile: [UInt8]?) throws {
            done += UInt64(chunk.size)
            StandardIO.progress("\(Printable.size(done)) of contents read")
            if let bytes = inFile ?? folder?.intactBytes(of: chunk) { return try body(chunk, bytes) }
            guard let path = folder.map({ "\($0.path)/\(chunk.id)" }), !appended.contains(chunk) else {
                let damage = missingChunks.contains(chunk.id) ? "was lost before the backup" : "is corrupt or truncated"
                return damaged.append((chunk, "chunk \(chunk.id) in \(name) \(damage)"))
            }
            damaged.append((chunk, "\(path) is \(StandardIO.exists(path) ? "corrupt" : "missing")"))
        }
        try reader.readContents(take)
        if folder != nil {
            for chunk in outline.chunks() where !appended.contains(chunk) { try take(chunk, nil) }
        } else if needsFolder {
            damaged += outline.chunks(.packs).map { ($0, "pack \($0.id) is not in \(name): give --contents DIR") }
        }
        return damaged
    }
}
