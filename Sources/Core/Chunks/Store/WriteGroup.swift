import DataFiles
import Raft

/// Small chunks that are written together: docs/internals/heaps.md#small-heaps.
struct WriteGroup {
    /// A log fsync may have to wait for all of them. A larger chunk is a group by itself.
    static let maximumBytes: Int = 256 << 10

    /// The operations of each file. All have the same number.
    private var files: [[DiskOperation]] = []
    private var byteCount: Int = 0

    /// True if a chunk of so many bytes keeps the group within its limits.
    func admits(_ size: Int, maximumFiles: Int) -> Bool {
        files.count < maximumFiles && byteCount + size <= Self.maximumBytes
    }

    /// - Parameter number: tells the unfinished file from all others.
    mutating func add(_ bytes: [UInt8], as id: Chunk.ID, number: UInt64) {
        files.append(ChunkFile.operations(writing: bytes, as: id, number: number))
        byteCount += bytes.count
    }

    /// Empties the group. All its files take each step, in the order of their addition, before any takes the next.
    mutating func takeOperations() -> [DiskOperation] {
        defer { self = WriteGroup() }
        return (0..<(files.first?.count ?? 0)).flatMap { step in files.map { $0[step] } }
    }
}
