import Bytes
import Raft

public struct PruneResult: Sendable {
    public let kept: [BackupID]
    public let removed: [BackupID]
    /// The chunk objects that were deleted, and their size in bytes.
    public let chunkCount: Int
    public let chunkBytes: UInt64
}

extension Repository {
    /// The suffix under which a store may upload a manifest before it renames it.
    public static let partialSuffix: String = ".partial"
    /// The last line of a deletion list. A list without it is still being written.
    private static let endOfList: String = "end"

    /// Removes the selected backups that have expired, and the chunks that no other backup needs.
    /// - Parameter now: Unix time in milliseconds.
    /// - Throws: before it removes anything, if the index of a kept backup is damaged.
    public func prune(_ retention: Retention, of selection: BackupSelection, now: UInt64, isDryRun: Bool = false) throws
        -> PruneResult
    {
        progress("listing \(location)")
        // In the reverse of the order in which a backup writes, so that all parts of a listed object's backup are
        // listed.
        let manifests: Listing = try store.list(.backups)
        let snapshots: Listing = try store.list(.snapshots)
        let lists: [String: [String]] = try deletionLists()
        let stored: Set<ChunkObject> = ChunkObject.all(in: try store.list(.chunks))
        let indexes: Listing = try store.list(.indexes)

        let complete: Set<BackupID> = BackupID.all(in: manifests)
        let selected: [BackupID] = try selection.all(of: complete, in: location)
        var expired: Set<BackupID> = retention.expired(
            complete: complete, unfinished: BackupID.all(in: indexes).subtracting(complete), now: now
        ).filter(selection.includes)
        expired.subtract(try fallbacks(among: selected, expired: expired, snapshots, stored))
        let kept: Set<BackupID> = complete.subtracting(expired)

        var garbage: [String: UInt64] = Listing(uniqueKeysWithValues: stored.map { ($0.name, UInt64($0.chunk.size)) })
        var needed: Set<ChunkObject> = []
        let examined: Set<BackupID> = try readIndexes(indexes, except: expired, into: &needed)
        try checkIndexes(of: kept.subtracting(examined))
        for object in needed { garbage[object.name] = nil }

        if !isDryRun {
            let orphans: Set<BackupID> = BackupID.all(in: snapshots).subtracting(complete).subtracting(
                BackupID.all(in: indexes))
            try removeBackups(expired.union(orphans).map(\.description))
            garbage = try removeChunks(garbage, unlessInIndexesExcept: examined)
            // Names never repeat, so a list whose objects are all gone has no effect, even if its prune is only paused.
            let remaining: Set<String> = Set(stored.map(\.name)).subtracting(garbage.keys)
            let spent: [String] = lists.filter {
                $0.value.last == Repository.endOfList && remaining.isDisjoint(with: $0.value)
            }.map(\.key)
            try store.remove(spent, in: .deletions)
        }
        return PruneResult(
            kept: kept.sorted(), removed: expired.intersection(complete).sorted(), chunkCount: garbage.count,
            chunkBytes: garbage.values.reduce(0, +))
    }

    /// The names of the objects in each deletion list.
    func deletionLists() throws -> [String: [String]] {
        var lists: [String: [String]] = [:]
        let listing: Listing = try store.list(.deletions).filter { RandomID(hex: $0.key) != nil }
        try store.readListed(listing, in: .deletions) { name, bytes in
            lists[name] = bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        }
        return lists
    }

    /// The manifests go first, so that no listed backup lacks a part.
    func removeBackups(_ names: [String]) throws {
        guard !names.isEmpty else { return }
        try store.remove(names + names.map { $0 + Repository.partialSuffix }, in: .backups)
        try store.remove(names, in: .indexes)
        // A backup that was still running may have written its manifest meanwhile.
        try store.remove(names, in: .backups)
        try store.remove(names, in: .snapshots)
    }

    /// For each cluster with expired backups, the newest backup whose objects all exist. A newer one that lacks any
    /// does not replace it.
    private func fallbacks(
        among backups: [BackupID], expired: Set<BackupID>, _ snapshots: Listing, _ stored: Set<ChunkObject>
    ) throws -> [BackupID] {
        let clusters: Set<ClusterID> = Set(expired.map(\.cluster))
        return try clusters.compactMap { cluster in
            try backups.reversed().first { id in
                guard id.cluster == cluster else { return false }
                do {
                    return try manifest(of: id).snapshotSize == snapshots["\(id)"]
                        && stored.isSuperset(of: index(of: id))
                } catch is DamagedObject {
                    return false
                }
            }
        }
    }

    /// - Returns: the backups whose indexes were intact.
    private func readIndexes(_ listing: Listing, except skipped: Set<BackupID>, into needed: inout Set<ChunkObject>)
        throws
        -> Set<BackupID>
    {
        let wanted: Listing = listing.filter { BackupID($0.key).map { !skipped.contains($0) } ?? false }
        var intact: Set<BackupID> = []
        try store.readListed(wanted, in: .indexes) { name, bytes in
            // A backup whose index is partly written looks for deletion lists after it has written the rest.
            guard let id = BackupID(name), let objects = try BackupIndex.decode(bytes) else { return }
            needed.formUnion(objects)
            intact.insert(id)
            progress("reading indexes: \(intact.count) of \(wanted.count)")
        }
        return intact
    }

    /// - Parameter backups: complete ones without an intact index. Another prune may have removed them.
    private func checkIndexes(of backups: Set<BackupID>) throws {
        guard !backups.isEmpty, let id = backups.intersection(try completeBackups()).min() else { return }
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
        try store.write(
            Array((candidates.keys + [Repository.endOfList]).joined(separator: "\n").utf8), as: list, in: .deletions)
        var needed: Set<ChunkObject> = []
        // discarded: only the objects matter
        _ = try readIndexes(try store.list(.indexes), except: examined, into: &needed)
        var garbage: Listing = candidates
        for object in needed { garbage[object.name] = nil }
        progress("deleting \(garbage.count) chunk\(garbage.count == 1 ? "" : "s")")
        // After a failure the list stays, since a delete request may still be in flight.
        try store.remove(Array(garbage.keys), in: .chunks)
        try store.remove([list], in: .deletions)
        return garbage
    }
}
