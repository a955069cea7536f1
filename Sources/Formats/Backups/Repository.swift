import Bytes
public import DataFiles
public import StateMachine
import TLS

/// An object that a backup needs, and that is missing, corrupt or unreadable.
public struct DamagedObject: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Reason: String, Sendable { case missing, corrupt, unreadable }

    /// Relative to the repository.
    public let path: String
    public let reason: Reason
    private let cause: String?

    public init(_ folder: Folder, _ name: String, _ reason: Reason, cause: String? = nil) {
        self.cause = cause
        path = "\(folder)/\(name)"
        self.reason = reason
    }

    public var description: String { "\(path) is \(reason)\(cause.map { ": \($0)" } ?? "")" }
}

/// Many backups in one store, with each chunk stored once. It uses no locks:
/// docs/internals/backups.md#repository-protocol.
public struct Repository {
    let store: any ObjectStore
    /// Gets a line about the current step.
    let progress: (String) -> Void

    public init(_ store: any ObjectStore, progress: @escaping (String) -> Void = { _ in }) {
        self.store = store
        self.progress = progress
    }

    public var location: String { store.location }

    /// - Throws: ``DamagedObject``, or an error of the store.
    public func manifest(of id: BackupID) throws -> BackupManifest {
        try read(id, in: .backups) { try BackupManifest.decode($0.readAll(), of: id) }
    }

    /// - Throws: ``DamagedObject``, or an error of the store.
    public func index(of id: BackupID) throws -> [ChunkObject] {
        try read(id, in: .indexes) { try BackupIndex.decode($0.readAll()) }
    }

    /// Decodes a backup's snapshot.
    /// - Parameter manifest: `nil` if it is damaged; the snapshot's own checksums are still verified.
    /// - Throws: ``DamagedObject``, or an error of the store.
    public func state(of id: BackupID, _ manifest: BackupManifest?, keepsOnlyHeaps: Bool = false) throws -> StateMachine
    {
        progress("reading the snapshot of backup \(id.short)")
        return try read(id, in: .snapshots) { source in
            let hasher = SHA256.Hasher()
            var decoder = SnapshotDecoder(keepsOnlyHeaps: keepsOnlyHeaps)
            var decoded: Result<Void, SnapshotFailure> = .success(())
            while let piece = try source.next() {
                hasher.add(piece)
                decoded = decoded.flatMap { Result { () throws(SnapshotFailure) in try decoder.add(piece[...]) } }
            }
            if let manifest, Hex.encode(hasher.finish()) != manifest.snapshotDigest { return nil }
            switch decoded.flatMap({ Result { () throws(SnapshotFailure) in try decoder.finish().0 } }) {
            case .success(let state): return state
            case .failure where manifest == nil: return nil
            case .failure(let failure): throw BackupFailure("\(location): \(Folder.snapshots)/\(id): \(failure)")
            }
        }
    }

    func hasIntactSnapshot(_ manifest: BackupManifest) throws -> Bool {
        let hasher = SHA256.Hasher()
        do {
            try withSnapshot(of: manifest.id) { while let piece = try $0.next() { hasher.add(piece) } }
        } catch is DamagedObject {
            return false
        }
        return Hex.encode(hasher.finish()) == manifest.snapshotDigest
    }

    /// Calls `body` with a backup's snapshot, unverified.
    /// - Throws: ``DamagedObject``, or an error of the store.
    public func withSnapshot(of id: BackupID, _ body: (any ByteSource) throws -> Void) throws {
        progress("reading the snapshot of backup \(id.short)")
        try read(id, in: .snapshots, body)
    }

    /// Reads chunk objects, and calls `body` for each intact one.
    /// - Returns: the others.
    public func readChunks(_ objects: some Sequence<ChunkObject>, _ body: (Chunk, [UInt8]) throws -> Void) throws
        -> [ChunkObject: DamagedObject]
    {
        let damaged: [ChunkObject: DamagedObject] = try readChunksOnce(objects, body)
        // Only the transfer may have corrupted them.
        let suspects: [ChunkObject] = damaged.filter { $0.value.reason == .corrupt }.map(\.key)
        guard !suspects.isEmpty else { return damaged }
        return damaged.filter { $0.value.reason != .corrupt }.merging(try readChunksOnce(suspects, body)) { $1 }
    }

    /// Like ``readChunks(_:_:)``, but another copy of its chunk replaces a missing object. A later backup stores such a
    /// copy after a corrupt object was deleted.
    public func readChunksOrCopies(_ objects: some Sequence<ChunkObject>, _ body: (Chunk, [UInt8]) throws -> Void)
        throws -> [ChunkObject: DamagedObject]
    {
        let damaged: [ChunkObject: DamagedObject] = try readChunks(objects, body)
        var missing: Set<Chunk> = []
        for (object, damage) in damaged where damage.reason == .missing { missing.insert(object.chunk) }
        guard !missing.isEmpty else { return damaged }
        let others: Set<ChunkObject> = try copies { missing.contains($0) }
        // discarded: a chunk without an intact copy stays missing
        _ = try readChunks(others) { (chunk: Chunk, bytes: [UInt8]) throws -> Void in
            if missing.remove(chunk) != nil { try body(chunk, bytes) }
        }
        return damaged.filter { $0.value.reason != .missing || missing.contains($0.key.chunk) }
    }

    private func readChunksOnce(_ objects: some Sequence<ChunkObject>, _ body: (Chunk, [UInt8]) throws -> Void) throws
        -> [ChunkObject: DamagedObject]
    {
        let byName: [String: ChunkObject] = Dictionary(objects.map { ($0.name, $0) }) { first, _ in first }
        let sizes: Listing = byName.mapValues { UInt64($0.chunk.size) }
        let total: String = Printable.size(sizes.values.reduce(0, +))
        var done: UInt64 = 0
        var damaged: [ChunkObject: DamagedObject] = [:]
        try store.read(sizes, in: .chunks) { name, source in
            guard let object = byName[name] else { return }
            var failures: [DamagedObject] = []
            if let source, let bytes = try Repository.noting(&failures, source.readAll), object.chunk.matches(bytes) {
                try body(object.chunk, bytes)
            } else {
                damaged[object] = failures.first ?? DamagedObject(.chunks, name, source == nil ? .missing : .corrupt)
            }
            done += UInt64(object.chunk.size)
            progress("\(Printable.size(done)) of \(total) read")
        }
        return damaged
    }

    /// All stored copies of these chunks, whichever backup wrote them.
    public func copies(where isWanted: (Chunk) -> Bool) throws -> Set<ChunkObject> {
        ChunkObject.all(in: try store.list(.chunks)).filter { isWanted($0.chunk) }
    }

    /// - Parameter decode: returns `nil` for a corrupt object.
    private func read<Value>(_ id: BackupID, in folder: Folder, _ decode: (any ByteSource) throws -> Value?) throws
        -> Value
    {
        var result: Result<Value, DamagedObject> = .failure(DamagedObject(folder, "\(id)", .missing))
        try store.read(["\(id)": 0], in: folder) { name, source in
            guard let source else { return }
            result = try decode(source).map(Result.success) ?? .failure(DamagedObject(folder, name, .corrupt))
        }
        return try result.get()
    }
}

extension BackupID {
    static func all(in listing: Listing) -> Set<BackupID> { Set(listing.keys.compactMap(BackupID.init)) }

    /// The backups that have a manifest. An empty one is still being written.
    static func finished(in manifests: Listing) -> Set<BackupID> { all(in: manifests.filter { $0.value > 0 }) }
}
