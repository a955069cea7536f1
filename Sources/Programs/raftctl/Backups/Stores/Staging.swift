import Backups
import Glibc

/// An object that is written to a staging folder first.
final class StagedObject: PendingObject {
    private let sink: FileSink
    private let publish: (FileSink, _ name: String, Folder) throws -> Void

    init(in staging: StagingFolder, publish: @escaping (FileSink, _ name: String, Folder) throws -> Void) throws {
        sink = try FileSink(staging.newPath())
        self.publish = publish
    }

    deinit { unlink(sink.path) }

    func clear() throws { try sink.clear() }
    func append(_ bytes: [UInt8]) throws { try sink.append(bytes) }
    func commit(as name: String, in folder: Folder) throws { try publish(sink, name, folder) }
}

/// Files that are transferred together.
struct Batch {
    private static let maximumBytes: UInt64 = 128 << 20
    private static let maximumCount: Int = 5_000

    let folder: String
    private(set) var names: [String] = []
    private var bytes: UInt64 = 0

    init(in staging: StagingFolder) throws { folder = try staging.newFolder() }

    var isFull: Bool { bytes >= Batch.maximumBytes || names.count >= Batch.maximumCount }

    mutating func add(_ name: String, size: UInt64) {
        names.append(name)
        bytes += size
    }

    mutating func write(_ contents: [UInt8], as name: String, isDurable: Bool) throws {
        let file = try FileSink("\(folder)/\(name)")
        try file.append(contents)
        if isDurable { try file.sync() } else { try file.flush() }
        add(name, size: UInt64(contents.count))
    }
}
