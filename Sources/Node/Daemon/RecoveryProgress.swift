import Raft
import Storage
import Synchronization

/// A data directory that counts what recovery reads of it, to tell how far it is.
struct RecoveryProgress: DirectoryImage, Sendable {
    private final class Counter: Sendable {
        let bytes = Atomic<UInt64>(0)
    }

    private let image: FileDirectoryImage
    /// The size of all files of the log and of snapshots, in bytes.
    private let total: UInt64
    private let counter = Counter()

    init(_ image: FileDirectoryImage) throws(DiskReadFailure) {
        self.image = image
        var total: UInt64 = 0
        for directory in [SegmentedLog.directory, SnapshotFile.directory] {
            for name in try image.names(in: directory) { total += try image.size(of: "\(directory)/\(name)") ?? 0 }
        }
        self.total = total
    }

    /// At most 99: what follows takes a moment, too.
    var percent: UInt64 { min(99, 100 * counter.bytes.load(ordering: .relaxed) / max(1, total)) }

    func names(in directory: String) throws(DiskReadFailure) -> [String] { try image.names(in: directory) }
    func size(of path: String) throws(DiskReadFailure) -> UInt64? { try image.size(of: path) }

    func read(_ path: String, offset: UInt64, count: Int) throws(DiskReadFailure) -> [UInt8] {
        let bytes = try image.read(path, offset: offset, count: count)
        counter.bytes.wrappingAdd(UInt64(bytes.count), ordering: .relaxed)
        return bytes
    }
}
