import Bytes
public import DataFiles
import StateMachine

/// Calls `body` with the verified bytes of each chunk, in order; `nil` for one that the cluster has lost.
public typealias ChunkFetcher = (_ chunks: [Chunk], _ body: (Chunk, [UInt8]?) throws -> Void) throws -> Void

extension Repository {
    private static let maximumAttempts: Int = 4

    /// Adds a backup, which is partial if a chunk is neither in the cluster nor in the repository.
    /// - Parameter receive: writes the snapshot through a ``SnapshotReceiver``.
    /// - Returns: also the bytes of contents that were uploaded.
    public func backUp(receive: (any ByteSink) throws -> ReceivedSnapshot, fetch: ChunkFetcher) throws
        -> (manifest: BackupManifest, uploadedBytes: UInt64)
    {
        // First, so that an unreachable store costs the cluster nothing.
        var usable: Set<ChunkObject> = try usableObjects()
        let earlier: Set<BackupID> = try finishedBackups()
        // discarded: an unreadable log must not prevent a backup
        let lists: [SegmentList] = (try? segmentLists()) ?? []
        let pending: any PendingObject = try store.newObject()
        let snapshot: ReceivedSnapshot = try receive(pending)
        try pending.append(snapshot.endFrame)
        let (outline, chunks): (SnapshotOutline, [Chunk]) = (snapshot.outline, snapshot.outline.chunks())
        var announced: [String] = []
        var uploadedBytes: UInt64 = 0
        var missing: Set<Chunk.ID> = []
        let manifest: BackupManifest
        do {
            var id: BackupID
            while true {
                id = BackupID(
                    time: snapshot.time, revision: outline.revision, cluster: outline.clusterID,
                    nonce: .random(in: 0 ... .max))
                let objects: [ChunkObject] = Repository.plan(chunks, reusing: usable, writer: id.nonce)
                announced.append("\(id)")
                try write(BackupIndex.encode(objects), of: id, in: .indexes)
                missing = []
                uploadedBytes += try upload(objects.filter { $0.writer == id.nonce }, fetch, missing: &missing)
                // A prune that missed the index has published its deletion list by now, or has finished.
                usable = try usableObjects()
                guard let lost = objects.first(where: { !usable.contains($0) && !missing.contains($0.chunk.id) }) else {
                    break
                }
                guard announced.count < Repository.maximumAttempts else {
                    throw BackupFailure(
                        "\(Folder.chunks)/\(lost.name) is missing from \(location) after \(announced.count) attempts: check that nothing else deletes objects there"
                    )
                }
            }
            // discarded: the credentials may not allow it, and a prune does it too
            try? store.remove(announced.dropLast(), in: .indexes)
            progress("storing the snapshot")
            try pending.commit(as: "\(id)", in: .snapshots)
            let storedSize: UInt64? = try store.list(.snapshots)["\(id)"]
            try checkNotPruned(id)
            guard storedSize == snapshot.size else { throw notStored(id, in: .snapshots) }
            manifest = makeManifest(id, snapshot, chunks, missing: missing, after: earlier, lists)
        } catch {
            // discarded: a prune removes what is left
            try? removeBackups(announced)
            throw error
        }
        // No cleanup if this fails: the manifest may exist, and a prune may have removed older backups because of it.
        try write(manifest.encoded, of: manifest.id, in: .backups)
        try checkNotPruned(manifest.id)
        return (manifest, uploadedBytes)
    }

    /// Describes a backup, and places it in its cluster's history.
    /// - Parameter earlier: the finished backups. Like `lists`, they were listed before the snapshot was taken.
    private func makeManifest(
        _ id: BackupID, _ snapshot: ReceivedSnapshot, _ chunks: [Chunk], missing: Set<Chunk.ID>,
        after earlier: Set<BackupID>, _ lists: [SegmentList]
    ) -> BackupManifest {
        let outline = snapshot.outline
        // discarded: unreadable older backups must not prevent a new one, which then begins a timeline
        let own: Catalog? = try? catalog(indexes: [:]) { $0.cluster == id.cluster }
        let chain: UInt64? = outline.backups.shipping?.latest.chain
        let log = LogListing(lists: lists.filter { $0.name.cluster == id.cluster })
        var origin = BackupOrigin(outline)
        Inventory(of: id.cluster, own ?? .empty, log).place(&origin, of: id, chain: chain, after: earlier)
        return BackupManifest(
            id: id, keyCount: UInt64(outline.keyCount), heapCount: UInt64(outline.heapCount),
            snapshotSize: snapshot.size,
            contentsSize: chunks.reduce(0) { $0 + UInt64($1.size) }, snapshotDigest: Hex.encode(snapshot.digest),
            sessionCount: UInt64(outline.sessionCount), members: outline.members,
            timeline: own?.timeline(for: id, after: earlier) ?? id.time, missingChunks: missing, chain: chain,
            origin: origin)
    }

    /// Writes an object and reads it back.
    private func write(_ bytes: [UInt8], of id: BackupID, in folder: Folder) throws {
        try store.write(bytes, as: "\(id)", in: folder)
        try store.read(["\(id)": 0], in: folder) { _, source in
            guard try source?.readAll() != bytes else { return }
            try checkNotPruned(id)
            // A prune removes the manifest before the index.
            if source == nil, try finishedBackups().contains(where: { $0.cluster == id.cluster && $0 > id }) {
                throw pruned
            }
            throw notStored(id, in: folder)
        }
    }

    private func notStored(_ id: BackupID, in folder: Folder) -> BackupFailure {
        BackupFailure(
            "\(folder)/\(id) in \(location) differs from what was written: check the storage and its free space")
    }

    /// The stored chunk objects that no prune is about to delete.
    private func usableObjects() throws -> Set<ChunkObject> {
        progress("listing \(location)")
        // The lists first: one that is gone by now belongs to a prune that has finished deleting.
        let condemned: [String: [String]] = try deletionLists()
        var listing: Listing = try store.list(.chunks)
        for name in condemned.values.joined() { listing[name] = nil }
        return ChunkObject.all(in: listing)
    }

    /// Chooses an object for each chunk. Every backup prefers the same copy, so that prune can remove duplicates.
    private static func plan(_ chunks: [Chunk], reusing usable: Set<ChunkObject>, writer: UInt64) -> [ChunkObject] {
        let writers: [Chunk: UInt64] = Dictionary(usable.lazy.map { ($0.chunk, $0.writer) }, uniquingKeysWith: min)
        return chunks.map { ChunkObject(chunk: $0, writer: writers[$0] ?? writer) }
    }

    /// - Parameter objects: all of one writer.
    /// - Returns: the bytes that were uploaded.
    private func upload(_ objects: [ChunkObject], _ fetch: ChunkFetcher, missing: inout Set<Chunk.ID>) throws -> UInt64
    {
        guard let writer = objects.first?.writer else { return 0 }
        let total: String = Printable.size(objects.reduce(0) { $0 + UInt64($1.chunk.size) })
        var done: UInt64 = 0
        try fetch(objects.map(\.chunk)) { chunk, bytes in
            guard let bytes else { return missing.formUnion([chunk.id]) }
            try store.putChunk(bytes, as: ChunkObject(chunk: chunk, writer: writer).name)
            done += UInt64(bytes.count)
            progress("\(Printable.size(done)) of \(total) copied")
        }
        try store.flushChunks()
        return done
    }

    /// A running backup expires if a newer one completes and the retention keeps only that.
    private func checkNotPruned(_ id: BackupID) throws {
        guard try store.list(.indexes)["\(id)"] == nil else { return }
        try removeBackups(["\(id)"])
        throw pruned
    }

    private var pruned: BackupFailure {
        BackupFailure("this backup was pruned before it finished, because \(location) has a newer one")
    }
}
