import DataFiles
import Raft
import ReplicaTypes
import Storage

/// An operation on the temporary file in which an evicted upload collects the bytes of its next chunk.
struct SpoolJob: Sendable {
    enum Action: Sendable {
        /// Creates the file at offset 0.
        case write([UInt8], offset: Int)
        /// Reads the file and removes it.
        case take(count: Int)
        case remove
    }

    enum Result: Sendable {
        /// The bytes that were read, if any.
        case done([UInt8])
        case failed(reason: String)
    }

    let transfer: ContentsRequest.Transfer
    let action: Action

    private var path: String { ChunkFile.spoolPath(number: transfer) }

    var operations: [DiskOperation] {
        guard case .write(let bytes, let offset) = action else { return [.remove(path: path)] }
        return (offset == 0 ? [.create(path: path)] : []) + [.write(path: path, offset: UInt64(offset), bytes: bytes)]
    }

    /// - Parameter change: performs ``operations``.
    func perform(in image: FileDirectoryImage, _ change: () -> DiskOutcome) -> Result {
        do {
            var bytes: [UInt8] = []
            if case .take(let count) = action {
                bytes = try image.read(path, offset: 0, count: count)
                guard bytes.count == count else { return .failed(reason: "\(path) was truncated") }
            }
            try change().get()
            return .done(bytes)
        } catch {
            return .failed(reason: "\(error)")
        }
    }
}
