import Glibc
import Storage

/// The bytes and inodes that heap contents leave to the log, so that a node can always log a delete.
struct LogReserve: Sendable, Equatable {
    /// For `raft_meta`, snapshots, prepared segments and the segments of a compaction that is late.
    private static let spareInodes: UInt64 = 64

    var bytes: UInt64 = 0
    var inodes: UInt64 = 0

    /// The part that rewritten packs leave.
    var half: LogReserve { LogReserve(bytes: bytes / 2, inodes: inodes / 2) }

    /// - Throws: if new files with so many bytes would take from the reserve.
    func check(files: Int, bytes added: Int, in folder: String) throws(DiskFailure) {
        guard added > 0 else { return }
        let space = FreeSpace(of: folder) ?? FreeSpace()
        guard space.usableBytes >= bytes + UInt64(added) else {
            throw DiskFailure(operation: "keep \(bytes >> 20) MiB free for the log beside", path: folder, code: ENOSPC)
        }
        guard files == 0 || space.hasInodes(inodes + UInt64(files)) else {
            throw DiskFailure(operation: "keep \(inodes) inodes free for the log beside", path: folder, code: ENOSPC)
        }
    }

    /// True if the operator should know: contents are rejected, or will be soon.
    func areInodesLow(in space: FreeSpace) -> Bool {
        !space.hasInodes(max(2 * inodes, min(space.inodeCapacity / 10, 10_000)))
    }
}

extension LogReserve {
    /// Five segments and one snapshot.
    init(segmentSize: UInt64, stateBytes: Int) {
        bytes = 5 * segmentSize + UInt64(stateBytes)
        inodes = LogReserve.spareInodes + bytes / segmentSize
    }
}

extension FreeSpace {
    /// The free bytes. A file system that reports no size, such as an unlimited tmpfs, is full only when a write fails.
    var usableBytes: UInt64 { capacity == 0 ? .max : bytes }
}
