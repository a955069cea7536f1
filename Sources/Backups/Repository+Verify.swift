import Bytes
import Raft
public import StateMachine

public struct Verification: Sendable {
    public struct Backup: Sendable {
        public let id: BackupID
        public fileprivate(set) var damage: [DamagedObject] = []
        /// `nil` if the snapshot is damaged.
        public fileprivate(set) var sessionCount: Int?
        /// The data that the cluster could not supply. With any, the backup is partial.
        public fileprivate(set) var loss: ContentsLoss = ContentsLoss()
        fileprivate var missingChunks: Set<Chunk.ID> = []
    }

    public let backups: [Backup]
    /// The selected backups that were not checked, since they are running or were interrupted.
    public let unfinished: [BackupID]
    /// The size of the intact chunks and snapshots, in bytes.
    public let verifiedBytes: UInt64
}

extension Repository {
    /// Reads every object of the selected backups once, checks its digest, and decodes each snapshot.
    /// - Throws: only if no backup is selected or the store fails.
    public func verify(_ selection: BackupSelection) throws -> Verification {
        let catalog = try catalog()
        let selected: [StoredBackup] = try selection.all(of: catalog.finished, in: location)
        var backups: [Verification.Backup] = []
        var objects: Set<ChunkObject> = []
        var verifiedBytes: UInt64 = 0
        for stored in selected {
            let id = stored.id
            var backup = Verification.Backup(id: id)
            let manifest = try stored.manifest ?? Repository.noting(&backup.damage) { try self.manifest(of: id) }
            let index: [ChunkObject]? = try Repository.noting(&backup.damage) { try self.index(of: id) }
            backup.missingChunks = manifest?.missingChunks ?? []
            if let outline = try Repository.noting(&backup.damage, { SnapshotOutline(try state(of: id, manifest)) }) {
                verifiedBytes += manifest?.snapshotSize ?? 0
                backup.sessionCount = outline.sessionCount
                backup.loss = outline.loss(of: backup.missingChunks)
                if let index, index.map(\.chunk) != outline.chunks() {
                    backup.damage.append(DamagedObject(.indexes, "\(id)", .corrupt))
                }
            }
            objects.formUnion((index ?? []).filter { !backup.missingChunks.contains($0.chunk.id) })
            backups.append(backup)
        }
        let damaged: [ChunkObject: DamagedObject] = try readChunks(objects) { verifiedBytes += UInt64($1.count) }
        // The indexes are read again only now, so that they need not all be in memory.
        for (place, backup) in backups.enumerated() where !damaged.isEmpty {
            var found: [DamagedObject] = []
            let index = try Repository.noting(&found) { try self.index(of: backup.id) }
            backups[place].damage += index?.compactMap { damaged[$0] } ?? found.filter { !backup.damage.contains($0) }
        }
        // A backup that was pruned meanwhile is not damaged.
        let remaining: Set<BackupID> = try finishedBackups()
        backups.removeAll { !remaining.contains($0.id) }
        guard !backups.isEmpty else { throw BackupFailure("the backups were pruned while they were verified: retry") }
        return Verification(
            backups: backups, unfinished: catalog.unfinished.filter(selection.includes), verifiedBytes: verifiedBytes)
    }

    /// Runs a read. If its object is damaged, adds that to `damage` and returns `nil`.
    public static func noting<Value>(_ damage: inout [DamagedObject], _ read: () throws -> Value) throws -> Value? {
        do {
            return try read()
        } catch let object as DamagedObject {
            damage.append(object)
            return nil
        }
    }
}
