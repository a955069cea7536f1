import Bytes
import DataFiles
public import Raft
public import Replay
public import StateMachine

public struct Verification: Sendable {
    public struct Backup: Sendable {
        public let id: BackupID
        public fileprivate(set) var damage: [DamagedObject] = []
        /// `nil` if the snapshot is damaged.
        public fileprivate(set) var sessionCount: Int?
        /// The data that the cluster could not supply. With any, the backup is partial.
        public fileprivate(set) var loss: ContentsLoss = ContentsLoss()
        /// The moment to which the log was replayed from it; `nil` if none follows it.
        public fileprivate(set) var replayed: RestorePoint?
        /// The reason why the log up to the next backup cannot be replayed.
        public fileprivate(set) var logFailure: String?
        public fileprivate(set) var damagedBundles: [DamagedObject] = []
        fileprivate var missingChunks: Set<Chunk.ID> = []
    }

    public let backups: [Backup]
    /// The selected backups that were not checked, since they are running or were interrupted.
    public let unfinished: [BackupID]
    /// The size of the intact chunks and snapshots, in bytes.
    public let verifiedBytes: UInt64
    /// See ``Inventory/conflict``.
    public let conflicts: [ClusterID: String]
    /// Describes an index whose name cannot be parsed, so that its backup was not checked; `nil` if there is none.
    public let unknownIndex: String?
}

extension Repository {
    /// Reads every object of the selected backups once, checks its digest, and decodes each snapshot. Replays the log
    /// from each to the next backup.
    /// - Throws: only if no backup is selected, a replay would not fit in memory, or the store fails.
    public func verify(_ selection: BackupSelection, within memory: MemoryBudget = MemoryBudget(bytes: .max)) throws
        -> Verification
    {
        let catalog = try catalog()
        let selected: [StoredBackup] = try selection.all(of: catalog.finished, in: location)
        let inventories: [Inventory] = try inventories(catalog).filter { !$0.backups(among: selection).isEmpty }
        var backups: [Verification.Backup] = []
        var objects: Set<ChunkObject> = []
        var verifiedBytes: UInt64 = 0
        for stored in selected {
            let id = stored.id
            guard let inventory = inventories.first(where: { $0.cluster == id.cluster }) else {
                invariantFailure("\(id) is in no inventory")
            }
            var backup = Verification.Backup(id: id)
            let manifest = try stored.manifest ?? Repository.noting(&backup.damage) { try self.manifest(of: id) }
            let index: [ChunkObject]? = try Repository.noting(&backup.damage) { try self.index(of: id) }
            backup.missingChunks = manifest?.missingChunks ?? []
            let goal: ReplayGoal = inventory.successor(of: stored).map { .revision($0.id.revision) } ?? .latest
            if manifest?.chain != nil { try memory.check(stateBytes: inventory.stateBytes(from: stored, to: goal)) }
            if let state = try Repository.noting(&backup.damage, { try state(of: id, manifest) }) {
                let outline = SnapshotOutline(state)
                if manifest?.chain != nil {
                    let reader = LogReader(after: stored, state, in: self, inventory, then: nil)
                    try verifyLog(of: &backup, Replay(from: state, within: memory), to: goal, reader, &verifiedBytes)
                }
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
        let damaged: [ChunkObject: DamagedObject] = try readChunksOrCopies(objects) {
            verifiedBytes += UInt64($1.count)
        }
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
            backups: backups, unfinished: catalog.unfinished.filter(selection.includes), verifiedBytes: verifiedBytes,
            conflicts: inventories.reduce(into: [:]) { $0[$1.cluster] = $1.conflict },
            unknownIndex: try unknownIndex(among: store.list(.indexes)))
    }

    /// The end of a chain is no damage: the shipper was down, or is still running.
    private func verifyLog(
        of backup: inout Verification.Backup, _ start: Replay, to goal: ReplayGoal, _ reader: LogReader,
        _ verifiedBytes: inout UInt64
    ) throws {
        var replay: Replay = start
        let task = PointInTime(goal)
        do {
            let end: LogReader.End = task.isDone(at: replay.state) ? .stopped : try reader.run(task, on: &replay)
            let hasLaterEntries: Bool = reader.log.runs.contains {
                $0.chain == reader.chain && $0.end.revision >= reader.next
            }
            if case .gap(let reason) = end, hasLaterEntries || reader.loss != nil, !task.isDone(at: replay.state) {
                throw ReplayFailure(reason, last: RestorePoint(replay.state))
            }
        } catch let failure as ReplayFailure {
            backup.logFailure = failure.description
        }
        if replay.verified.revision > backup.id.revision { backup.replayed = RestorePoint(task.result ?? replay.state) }
        backup.damagedBundles = try reader.copy(nil) { verifiedBytes += UInt64($1.count) }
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
