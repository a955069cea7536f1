import Backups

/// The objects of a bucket, which several stores can share.
final class Bucket {
    var objects: [Folder: [String: [UInt8]]] = [:]

    subscript(folder: Folder) -> [String: [UInt8]] {
        get { objects[folder] ?? [:] }
        set { objects[folder] = newValue }
    }
}

final class Buffer: ByteSource, PendingObject {
    var bytes: [UInt8]
    var onCommit: ((Buffer, String, Folder) throws -> Void)?

    init(_ bytes: [UInt8] = []) { self.bytes = bytes }

    func next() -> [UInt8]? {
        defer { bytes.removeFirst(min(bytes.count, 97)) }
        return bytes.isEmpty ? nil : Array(bytes.prefix(97))
    }

    func clear() { bytes = [] }
    func append(_ more: [UInt8]) { bytes += more }
    func commit(as name: String, in folder: Folder) throws { try onCommit?(self, name, folder) }
}

/// A store with the weakest guarantees that a repository accepts: all objects but manifests are visible half-written.
final class MemoryStore: ObjectStore {
    let location = "memory"
    private let bucket: Bucket
    /// Called before each access, with its description. It may block or throw.
    private let step: (String) throws -> Void

    init(_ bucket: Bucket, step: @escaping (String) throws -> Void = { _ in }) {
        self.bucket = bucket
        self.step = step
    }

    func list(_ folder: Folder) throws -> Listing {
        try step("list \(folder)")
        return bucket[folder].mapValues { UInt64($0.count) }
    }

    func newObject() -> any PendingObject {
        let buffer = Buffer()
        buffer.onCommit = { [self] in try put($0.bytes, $1, $2) }
        return buffer
    }

    func putChunk(_ bytes: [UInt8], as name: String) throws { try put(bytes, name, .chunks) }
    func flushChunks() {}

    func read(_ objects: Listing, in folder: Folder, _ body: (String, (any ByteSource)?) throws -> Void) throws {
        for name in objects.keys.sorted() {
            try step("read \(folder)")
            try body(name, bucket[folder][name].map(Buffer.init))
        }
    }

    func remove(_ names: [String], in folder: Folder) throws {
        for name in names.sorted() {
            try step("remove \(folder)")
            bucket[folder][name] = nil
        }
    }

    private func put(_ bytes: [UInt8], _ name: String, _ folder: Folder) throws {
        try step("write \(folder)")
        guard folder != .backups else { return bucket[folder][name] = bytes }
        bucket[folder][name] = Array(bytes.prefix(bytes.count / 2))
        try step("finish \(folder)")
        if bucket[folder][name] != nil { bucket[folder][name] = bytes }
    }
}
