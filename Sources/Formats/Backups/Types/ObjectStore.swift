/// The folders of a repository (docs/internals/disk-format.md).
public enum Folder: String, Sendable, CaseIterable {
    /// One manifest for each finished backup.
    case backups
    case snapshots
    /// One list of chunk objects for each finished, running or interrupted backup.
    case indexes
    case chunks
    /// One list of chunk objects for each running or interrupted prune.
    case deletions
    /// The segments of continuous backup.
    case log
    /// The chunks that the entries of those segments have added.
    case bundles
    /// The names of those segments, in a few objects.
    case lists
    /// One record for the last successful verification of each cluster's backups.
    case verifications
}

/// The name of an object within its folder, and its size in bytes.
public typealias Listing = [String: UInt64]

/// A stream of bytes.
public protocol ByteSource: AnyObject {
    /// The next piece; `nil` at the end.
    func next() throws -> [UInt8]?
    /// Returns to the start.
    func rewind() throws
}

extension ByteSource {
    public func readAll() throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let piece = try next() { bytes += piece }
        return bytes
    }
}

/// A destination of bytes that can start over.
public protocol ByteSink: AnyObject {
    /// Discards what was written so far.
    func clear() throws
    func append(_ bytes: [UInt8]) throws
}

/// An object that is being written and has no name yet.
public protocol PendingObject: ByteSink {
    /// Stores it durably. It may be visible before it is whole.
    func commit(as name: String, in folder: Folder) throws
}

/// A folder or a bucket. A listing must show every object that was stored before it began and is not deleted, and no
/// object that was deleted before it began.
public protocol ObjectStore: AnyObject {
    /// For messages; it has no credentials.
    var location: String { get }

    /// - Returns: an empty listing for a folder that does not exist.
    func list(_ folder: Folder) throws -> Listing
    func newObject() throws -> any PendingObject
    /// Stores a chunk object, at the latest in ``flushChunks()``.
    func putChunk(_ bytes: [UInt8], as name: String) throws
    func flushChunks() throws
    /// Calls `body` once for each object, with `nil` for one that does not exist. The source of one that is
    /// unreadable throws ``DamagedObject``.
    func read(_ objects: Listing, in folder: Folder, _ body: (_ name: String, (any ByteSource)?) throws -> Void) throws
    /// Deletes those of the objects that exist.
    func remove(_ names: [String], in folder: Folder) throws
    /// Frees the space of old interrupted uploads that no listing shows, if it can.
    func discardHiddenUploads()
    /// Called if no backup was found.
    /// - Throws: if a wrong location or password may be the reason.
    func checkIsEmpty() throws
}

extension ObjectStore {
    func write(_ bytes: [UInt8], as name: String, in folder: Folder) throws {
        let object: any PendingObject = try newObject()
        try object.append(bytes)
        try object.commit(as: name, in: folder)
    }

    /// Reads listed objects, and skips those that were deleted since.
    /// - Throws: also if an object is still listed but cannot be read, since ignoring it could delete data.
    func readListed(_ objects: Listing, in folder: Folder, _ body: (_ name: String, any ByteSource) throws -> Void)
        throws
    {
        var absent: [String] = []
        try read(objects, in: folder) { name, source in
            if let source { try body(name, source) } else { absent.append(name) }
        }
        guard !absent.isEmpty else { return }
        let listing: Listing = try list(folder)
        if let name = absent.first(where: { listing[$0] != nil }) {
            throw BackupFailure("\(folder)/\(name) is listed in \(location) but cannot be read: check the permissions")
        }
    }
}
