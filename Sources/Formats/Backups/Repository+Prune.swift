import Bytes
import DataFiles
import Raft

public struct PruneResult: Sendable {
    public let kept: [BackupID]
    public let removed: [BackupID]
    /// The chunk objects that were deleted, and their size in bytes.
    public let chunkCount: Int
    public let chunkBytes: UInt64
    /// The segments and bundles that were deleted.
    public let logObjects: Listing
    /// The backups that were not considered, since another copy of their cluster may have written them.
    public let protected: [BackupID]
    /// Each cluster that had a backup or a log before the prune.
    public let inventories: [Inventory]
}

extension Repository {
    /// The last line of a deletion list. A list without it is still being written.
    private static let endOfList: String = "end"

    /// Removes the selected backups that have expired, and the chunks and log that no other backup needs.
    /// - Parameters:
    ///   - retention: `nil` to remove all backups of the one selected cluster.
    ///   - history: limits that removal to one history.
    ///   - spared: the caller's own new backup, which is kept in any case.
    ///   - now: Unix time in milliseconds.
    /// - Throws: before it removes anything, if the index of a kept backup is damaged, or an index has an unknown name.
    public func prune(
        _ retention: Retention?, of selection: BackupSelection, history: UInt64? = nil, sparing spared: BackupID? = nil,
        now: UInt64,
        isDryRun: Bool = false
    ) throws -> PruneResult {
        progress("listing \(location)")
        let found = try Survey(of: self)
        if let reason = try unknownIndex(among: found.indexes) { throw BackupFailure("nothing was pruned: \(reason)") }
        let plan = try planPrune(retention, of: selection, history: history, sparing: spared, now: now, found)
        let expired: Set<BackupID> = plan.expired
        let finished: [BackupID] = found.catalog.finished.map(\.id)
        let kept: Set<BackupID> = Set(finished).subtracting(expired)

        let (unused, examined) = try findGarbage(among: found.stored, found.indexes, kept: kept, expired: expired)

        if !isDryRun {
            let present: Set<BackupID> = BackupID.all(in: found.snapshots).union(BackupID.all(in: found.manifests))
            let orphans: Set<BackupID> = present.subtracting(finished).subtracting(BackupID.all(in: found.indexes))
            invariant(kept.isDisjoint(with: orphans), "a kept backup is among the orphans \(orphans)")
            try removeBackups(expired.union(orphans).map(\.description))
        }
        // Every inventory has the listing of the whole folder, if its cluster has a log.
        let segments: Listing = try found.inventories.map(\.listing.sizes).first { !$0.isEmpty } ?? store.list(.log)
        // Before the chunks, whose removal needs space for a deletion list.
        let logObjects: Listing = try removeLog(segments, isDryRun: isDryRun, where: plan.isLogExpired)
        let garbage: Listing = isDryRun ? unused : try removeChunks(unused, unlessInIndexesExcept: examined)
        if !isDryRun {
            try removeSpentLists(found.lists, remainingChunks: Set(found.stored.map(\.name)).subtracting(garbage.keys))
            try removeTemporaryFiles(
                [
                    .backups: found.manifests, .snapshots: found.snapshots, .chunks: found.chunks,
                    .indexes: found.indexes,
                ],
                running: found.catalog.unfinished.filter { !expired.contains($0) }, finished: finished)
            if !found.catalog.unfinished.isEmpty || !expired.isEmpty { store.discardHiddenUploads() }
        }
        return PruneResult(
            kept: finished.filter(kept.contains), removed: finished.filter(expired.contains), chunkCount: garbage.count,
            chunkBytes: garbage.values.reduce(0, +), logObjects: logObjects,
            protected: finished.filter(plan.protected.contains), inventories: found.inventories)
    }

    /// The repository's objects at the start of a prune.
    private struct Survey {
        let manifests, snapshots, chunks, indexes: Listing
        let lists: [String: [String]]
        let stored: Set<ChunkObject>
        let catalog: Catalog
        let inventories: [Inventory]

        /// Lists in the reverse of the order in which a backup writes, so that all parts of a listed object's backup
        /// are listed.
        init(of repository: Repository) throws {
            manifests = try repository.store.list(.backups)
            snapshots = try repository.store.list(.snapshots)
            lists = try repository.deletionLists()
            chunks = try repository.store.list(.chunks)
            indexes = try repository.store.list(.indexes)
            stored = ChunkObject.all(in: chunks)
            catalog = try repository.catalog(finished: BackupID.finished(in: manifests), indexes: indexes)
            inventories = try repository.inventories(catalog)
        }
    }

    private func planPrune(
        _ retention: Retention?, of selection: BackupSelection, history: UInt64?, sparing spared: BackupID?,
        now: UInt64, _ found: Survey
    ) throws -> PrunePlan {
        let listed: Set<BackupID> = BackupID.finished(in: found.manifests)
        let affected: [Inventory] = found.inventories.filter { selection.includes($0.cluster) }
        // A cluster can have a log before its first backup.
        let hasTarget: Bool = retention == nil && !affected.isEmpty
        if listed.isEmpty, found.indexes.isEmpty, !hasTarget { try store.checkIsEmpty() }
        let candidates: [StoredBackup] = retention == nil ? found.catalog.all : found.catalog.finished
        // It is no error if another prune has removed the selected backups since they were listed.
        let selected =
            listed.contains(where: selection.includes) || hasTarget
            ? candidates.filter { selection.includes($0.id) } : try selection.all(of: candidates, in: location)
        guard let retention else {
            return try PrunePlan(removing: history, of: affected, backups: selected, in: location)
        }
        return try PrunePlan(
            retention, found.catalog.all.filter { selection.includes($0.id.cluster) }, affected, own: spared, now: now
        ) { expired, protected in
            try fallbacks(
                among: selected.filter { !protected.contains($0.id) }, expired: expired, found.snapshots, found.stored)
        }
    }

    /// - Returns: the chunk objects that no remaining backup needs, and the backups whose indexes were read.
    private func findGarbage(
        among stored: Set<ChunkObject>, _ indexes: Listing, kept: Set<BackupID>, expired: Set<BackupID>
    ) throws -> (Listing, examined: Set<BackupID>) {
        var garbage: [String: UInt64] = Listing(uniqueKeysWithValues: stored.map { ($0.name, UInt64($0.chunk.size)) })
        var needed: Set<ChunkObject> = []
        let examined: Set<BackupID> = try readIndexes(indexes, except: expired, into: &needed)
        try checkIndexes(of: kept.subtracting(examined))
        for object in needed { garbage[object.name] = nil }
        // Another copy replaces a missing object.
        let lost: Set<Chunk> = Set(needed.subtracting(stored).map(\.chunk))
        for object in stored where lost.contains(object.chunk) { garbage[object.name] = nil }
        return (garbage, examined)
    }

    /// The names of the objects in each deletion list.
    func deletionLists() throws -> [String: [String]] {
        var lists: [String: [String]] = [:]
        let listing: Listing = try store.list(.deletions).filter { RandomID(hex: $0.key) != nil }
        try store.readListed(listing, in: .deletions) { name, source in
            lists[name] = try source.readAll().split(separator: UInt8(ascii: "\n")).map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        return lists
    }

    /// Names never repeat, so a list whose objects are all gone has no effect, even if its prune is only paused.
    private func removeSpentLists(_ lists: [String: [String]], remainingChunks: Set<String>) throws {
        let spent = lists.filter { $0.value.last == Repository.endOfList && remainingChunks.isDisjoint(with: $0.value) }
        try store.remove(Array(spent.keys), in: .deletions)
    }

    /// The manifests go first, so that no listed backup lacks a part.
    func removeBackups(_ names: [String]) throws {
        guard !names.isEmpty else { return }
        try store.remove(names, in: .backups)
        try store.remove(names, in: .indexes)
        // A backup that was still running may have written its manifest meanwhile.
        try store.remove(names, in: .backups)
        try store.remove(names, in: .snapshots)
    }

    /// Removes what rclone leaves of interrupted uploads: `NAME.partial` and `NAME.RANDOM.partial`.
    private func removeTemporaryFiles(_ listings: [Folder: Listing], running: [BackupID], finished: [BackupID]) throws {
        for folder in Folder.allCases {
            let names: [String] = (listings[folder] ?? [:]).keys.filter { name in
                guard name.hasSuffix(".partial"), let match = name.firstMatch(of: /^(.*[-_]([0-9a-f]{16}))\./),
                    !running.contains(where: { $0.short == match.2 })
                else { return false }
                guard let id = BackupID(String(match.1)) else {
                    return !ChunkObject.all(in: [String(match.1): 0]).isEmpty
                }
                // A backup that is uploading its index is not yet known to be running.
                return folder != .indexes || finished.contains { $0.time > id.time + 86_400_000 }
            }
            try store.remove(names, in: folder)
        }
    }

    /// For each cluster with expired backups, the newest complete backup whose objects all exist, and the newest such
    /// partial one after it. A newer backup that has lost an object does not replace them.
    private func fallbacks(
        among backups: [StoredBackup], expired: Set<BackupID>, _ snapshots: Listing, _ stored: Set<ChunkObject>
    ) throws -> [BackupID] {
        var found: [BackupID] = []
        for cluster in Set(expired.map(\.cluster)) {
            var hasPartial = false
            let keptCount = backups.count {
                $0.id.cluster == cluster && $0.status == .complete && !expired.contains($0.id)
            }
            for backup in backups.reversed() where backup.id.cluster == cluster {
                guard let manifest = backup.manifest, manifest.snapshotSize == snapshots["\(backup.id)"],
                    backup.status == .complete || !hasPartial
                else { continue }
                var damage: [DamagedObject] = []
                let index = try Repository.noting(&damage) { try self.index(of: backup.id) }
                if let failure = damage.first, failure.reason == .unreadable { throw failure }
                guard index?.allSatisfy({ stored.contains($0) || manifest.missingChunks.contains($0.chunk.id) }) == true
                else { continue }
                // The only snapshot that would remain is worth reading.
                if keptCount == 1, try !hasIntactSnapshot(manifest) { continue }
                found.append(backup.id)
                if backup.status == .complete { break }
                hasPartial = true
            }
        }
        return found
    }

    /// - Returns: the backups whose indexes were intact.
    private func readIndexes(_ listing: Listing, except skipped: Set<BackupID>, into needed: inout Set<ChunkObject>)
        throws
        -> Set<BackupID>
    {
        let wanted: Listing = listing.filter { BackupID($0.key).map { !skipped.contains($0) } ?? false }
        var intact: Set<BackupID> = []
        try store.readListed(wanted, in: .indexes) { name, source in
            // A backup whose index is partly written looks for deletion lists after it has written the rest.
            guard let id = BackupID(name), let objects = try BackupIndex.decode(source.readAll()) else { return }
            needed.formUnion(objects)
            intact.insert(id)
            progress("reading indexes: \(intact.count) of \(wanted.count)")
        }
        return intact
    }

    /// - Parameter backups: finished ones without an intact index. Another prune may have removed them.
    private func checkIndexes(of backups: Set<BackupID>) throws {
        guard !backups.isEmpty, let id = backups.intersection(try finishedBackups()).min() else { return }
        throw BackupFailure(
            """
            \(Folder.indexes)/\(id) in \(location) is missing or corrupt, so it is unknown which chunks that backup needs. Nothing was \
            pruned. To discard that backup, delete \(Folder.backups)/\(id)
            """)
    }

    /// Publishes the candidates, looks for new backups, and deletes the candidates that those do not need.
    /// - Returns: the deleted objects.
    private func removeChunks(_ candidates: Listing, unlessInIndexesExcept examined: Set<BackupID>) throws -> Listing {
        guard !candidates.isEmpty else { return [:] }
        let list: String = RandomID(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)).description
        let text: String = (candidates.keys + [Repository.endOfList]).joined(separator: "\n")
        do {
            try store.write(Array(text.utf8), as: list, in: .deletions)
        } catch let failure as BackupFailure where failure.isOutOfSpace {
            throw BackupFailure(
                """
                the expired backups and log are removed, but removing their chunks needs space for a small list. Retry \
                once the storage has noticed the free space, or raise its quota for a moment: \(failure)
                """)
        }
        var needed: Set<ChunkObject> = []
        let indexes: Listing = try store.list(.indexes)
        if let reason = try unknownIndex(among: indexes) {
            try store.remove([list], in: .deletions)
            throw BackupFailure("no chunks were pruned: \(reason)")
        }
        // discarded: only the objects matter
        _ = try readIndexes(indexes, except: examined, into: &needed)
        var garbage: Listing = candidates
        for object in needed { garbage[object.name] = nil }
        progress("deleting \(garbage.count) chunk\(garbage.count == 1 ? "" : "s")")
        // After a failure the list stays, since a delete request may still be in flight.
        try store.remove(Array(garbage.keys), in: .chunks)
        try store.remove([list], in: .deletions)
        return garbage
    }
}
