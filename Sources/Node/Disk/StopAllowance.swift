import Raft
import Storage
import Synchronization

/// The bytes of snapshots that a node still writes or loads once it is stopping. A small snapshot completes, and a large
/// one is abandoned: the log has its entries, or the leader sends it again.
final class StopAllowance: Sendable {
    /// A directory that is unreadable once the allowance is spent.
    struct Image: DirectoryImage {
        let base: FileDirectoryImage
        let allowance: StopAllowance

        func names(in directory: String) throws(DiskReadFailure) -> [String] { try base.names(in: directory) }
        func size(of path: String) throws(DiskReadFailure) -> UInt64? { try base.size(of: path) }

        func read(_ path: String, offset: UInt64, count: Int) throws(DiskReadFailure) -> [UInt8] {
            guard !allowance.isSpent else { throw DiskReadFailure(path: path, reason: "the node is stopping") }
            allowance.spend(count)
            return try base.read(path, offset: offset, count: count)
        }
    }

    private static let byteCount: Int = 4 << 20

    /// `nil` until the node stops.
    private let left: Mutex<Int?> = Mutex(nil)

    var isSpent: Bool { left.withLock { $0 ?? 1 <= 0 } }

    /// Starts counting. Further calls have no effect.
    func begin() { left.withLock { $0 = $0 ?? Self.byteCount } }

    func spend(_ count: Int) { left.withLock { $0? -= count } }
}
