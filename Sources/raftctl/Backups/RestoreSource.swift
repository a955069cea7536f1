import Backups
import Bytes
import Raft
import StateMachine

/// The backup that a restore reads.
protocol RestoreSource {
    var state: StateMachine { get }
    /// False for a backup that was made without the contents of heaps.
    var suppliesContents: Bool { get }
    /// The backup within a repository; `nil` for a file.
    var id: BackupID? { get }

    /// Calls `body` for each intact chunk.
    /// - Returns: a description of each damaged part of the backup.
    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [String]
}

extension BackupFile: RestoreSource {
    var id: BackupID? { nil }

    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        try readContents(body).map(\.damage)
    }
}

struct RepositoryBackup: RestoreSource {
    let state: StateMachine
    let id: BackupID?
    let suppliesContents: Bool = true
    private let repository: Repository
    private let index: [ChunkObject]
    private var damage: [DamagedObject] = []
    private let salvages: Bool

    /// - Parameter salvages: true to go on without the manifest and the index, and to look for other copies of damaged
    ///   chunks.
    init(_ id: BackupID, in repository: Repository, salvages: Bool) throws {
        self.id = id
        self.repository = repository
        self.salvages = salvages
        var found: [DamagedObject] = []
        let manifest: BackupManifest? = try Repository.noting(&found) { try repository.manifest(of: id) }
        index = try Repository.noting(&found) { try repository.index(of: id) } ?? []
        damage = found
        do {
            state = try repository.state(of: id, manifest)
        } catch let object as DamagedObject {
            throw ToolFailure(
                "cannot restore backup \(id.short) from \(repository.location): \(object). Choose another with --backup"
            )
        }
    }

    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        var missing: Set<Chunk> = Set(SnapshotOutline(state).chunks())
        func take(_ chunk: Chunk, _ bytes: [UInt8]) throws {
            if missing.remove(chunk) != nil { try body(chunk, bytes) }
        }
        let damaged: [ChunkObject: DamagedObject] = try repository.readChunks(index, take)
        if salvages, !missing.isEmpty {
            // discarded: the caller finds out which chunks are still missing
            _ = try repository.readChunks(try repository.copies(of: missing).subtracting(damaged.keys), take)
        }
        return (damage + damaged.values).map(\.description).sorted()
    }
}
