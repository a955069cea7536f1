import Bytes
import Raft
import StateMachine

public struct Verification: Sendable {
    /// The backups that were checked, each with its damaged objects.
    public let backups: [(id: BackupID, damage: [DamagedObject])]
    /// The size of the intact chunks and snapshots, in bytes.
    public let verifiedBytes: UInt64
}

extension Repository {
    /// Reads every object of the selected backups once, checks its digest, and decodes each snapshot.
    /// - Throws: only if no backup is selected or the store fails.
    public func verify(_ selection: BackupSelection) throws -> Verification {
        let selected: [BackupID] = try selection.all(of: try completeBackups(), in: location)
        var damage: [BackupID: [DamagedObject]] = [:]
        var objects: Set<ChunkObject> = []
        var verifiedBytes: UInt64 = 0
        for id in selected {
            var found: [DamagedObject] = []
            let manifest: BackupManifest? = try Repository.noting(&found) { try self.manifest(of: id) }
            let index: [ChunkObject]? = try Repository.noting(&found) { try self.index(of: id) }
            if let state = try Repository.noting(&found, { try self.state(of: id, manifest) }) {
                verifiedBytes += manifest?.snapshotSize ?? 0
                if let index, index.map(\.chunk) != SnapshotOutline(state).chunks() {
                    found.append(DamagedObject(.indexes, "\(id)", .corrupt))
                }
            }
            objects.formUnion(index ?? [])
            damage[id] = found
        }
        let damaged: [ChunkObject: DamagedObject] = try readChunks(objects) { verifiedBytes += UInt64($1.count) }
        // The indexes are read again only now, so that they need not all be in memory.
        for id in selected where !damaged.isEmpty {
            var reported: [DamagedObject] = []
            damage[id, default: []] +=
                try Repository.noting(&reported) { try index(of: id) }?.compactMap { damaged[$0] } ?? []
        }
        // A backup that was pruned meanwhile is not damaged.
        let remaining: [BackupID] = try selection.all(of: try completeBackups().intersection(selected), in: location)
        return Verification(backups: remaining.map { ($0, damage[$0] ?? []) }, verifiedBytes: verifiedBytes)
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
