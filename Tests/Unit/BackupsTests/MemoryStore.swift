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
    private var offset = 0

    init(_ bytes: [UInt8] = []) { self.bytes = bytes }

    func next() -> [UInt8]? {
        defer { offset += 97 }
        return offset >= bytes.count ? nil : Array(bytes[offset...].prefix(97))
    }

    func rewind() { offset = 0 }
    func clear() { bytes = [] }
    func append(_ more: [UInt8]) { bytes += more }
    func commit(as name: String, in folder: Folder) throws { try onCommit?(self, name, folder) }
}

/// A store with the weakest guarantees that a repository accepts: objects are visible half-written, and manifests empty.
final class MemoryStore: ObjectStore {
    let location = "memory"
    /// Alter the bytes in transit.
    var onWrite: ([UInt8]) -> [UInt8] = { $0 }
    var onRead: ([UInt8]) -> [UInt8] = { $0 }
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
    func discardHiddenUploads() {}
    func checkIsEmpty() {}

    func read(_ objects: Listing, in folder: Folder, _ body: (String, (any ByteSource)?) throws -> Void) throws {
        for name in objects.keys.sorted() {
            try step("read \(folder)")
            try body(name, bucket[folder][name].map { Buffer(onRead($0)) })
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
        bucket[folder][name] = folder == .backups ? [] : Array(bytes.prefix(bytes.count / 2))
        try step("finish \(folder)")
        if bucket[folder][name] != nil { bucket[folder][name] = onWrite(bytes) }
    }
}
