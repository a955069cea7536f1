import Bytes

/// Verifies a snapshot file against its checksum, from the chunks that transfers read. They may begin at any offset, so a
/// pass completes at the latest when a follower has rejected the file and asks for it again.
struct SnapshotCheck {
    private var checksum = CRC32C()
    /// The number of bytes in `checksum`.
    private var end: UInt64 = 0

    /// Returns false if these bytes complete a pass, and the file differs from what was written.
    mutating func add(_ bytes: [UInt8], at offset: UInt64, of snapshot: Snapshots.Stored) -> Bool {
        guard (offset..<offset + UInt64(bytes.count)).contains(end) else { return true }
        checksum.update(bytes[Int(end - offset)...])
        end = offset + UInt64(bytes.count)
        guard end == snapshot.size else { return true }
        defer { self = SnapshotCheck() }
        return checksum.value == snapshot.checksum
    }
}
