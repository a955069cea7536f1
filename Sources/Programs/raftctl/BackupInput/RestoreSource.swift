import Backups
import Console
import DataFiles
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
    init(_ backup: StoredBackup, in repository: Repository, salvages: Bool, keepsOnlyHeaps: Bool = false) throws {
        let id: BackupID = backup.id
        self.id = id
        self.repository = repository
        self.salvages = salvages
        var found: [DamagedObject] = []
        let manifest: BackupManifest? =
            try backup.manifest ?? Repository.noting(&found) { try repository.manifest(of: id) }
        index = try Repository.noting(&found) { try repository.index(of: id) } ?? []
        damage = found
        do {
            state = try repository.state(of: id, manifest, keepsOnlyHeaps: keepsOnlyHeaps)
        } catch let object as DamagedObject {
            try repository.checkIsKept(id)
            throw ToolFailure(
                "cannot restore backup \(id.short) from \(repository.location): \(object). Choose another with --backup"
            )
        }
    }

    func copyContents(_ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        try copy(Set(SnapshotOutline(state).chunks()), body)
    }

    /// Like ``copyContents(_:)``, for some of the chunks.
    func copy(_ chunks: Set<Chunk>, _ body: (Chunk, [UInt8]) throws -> Void) throws -> [String] {
        var missing: Set<Chunk> = chunks
        func take(_ chunk: Chunk, _ bytes: [UInt8]) throws {
            if missing.remove(chunk) != nil { try body(chunk, bytes) }
        }
        let damaged: [ChunkObject: DamagedObject] = try repository.readChunksOrCopies(
            index.filter { chunks.contains($0.chunk) }, take)
        if let id, !missing.isEmpty { try repository.checkIsKept(id) }
        if salvages, !missing.isEmpty {
            // discarded: the caller finds out which chunks are still missing
            _ = try repository.readChunks(
                try repository.copies(where: missing.contains).subtracting(damaged.keys), take)
        }
        return (damage + damaged.values).map(\.description).sorted()
    }
}

extension Repository {
    /// The newest selected backup. It warns if the user may expect another.
    func choose(_ selection: BackupSelection) throws -> (StoredBackup, Inventory) {
        let catalog = try catalog()
        let chosen = try selection.newest(of: catalog, in: location)
        let inventory: Inventory = try inventory(of: chosen.id.cluster, catalog)
        if inventory.areInConflict(inventory.backups(among: selection)), let conflict = inventory.conflict {
            throw ToolFailure(conflict)
        }
        StandardIO.endProgress()
        let others = catalog.all.filter { $0.id.cluster == chosen.id.cluster && selection.includes($0.id) }
        if let newest = others.last?.id, newest != chosen.id {
            Console.complain(
                "the newer backup \(newest.short) cannot be used: \(Folder.backups)/\(newest) is missing or empty, so it has not finished"
            )
        }
        if let later = others.last(where: { $0.status != .unfinished && $0.id.time > chosen.id.time })?.id {
            Console.complain(
                "backup \(later.short) has a later time, but is taken to be older: if that is wrong, choose it with --backup"
            )
        }
        if chosen.status == .partial {
            let complete = others.last { $0.status == .complete }.map { "; the newest complete one is \($0.id.short)" }
            Console.complain(
                "backup \(chosen.id.short) is partial: it lacks the contents of some heaps or conversations\(complete ?? "")"
            )
        }
        return (chosen, inventory)
    }
}
