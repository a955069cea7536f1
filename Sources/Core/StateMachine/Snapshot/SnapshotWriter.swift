import Bytes
public import Raft

/// The writing of a snapshot of this node's own state, as lists of disk operations. A worker takes one list after the other, so that
/// nothing is encoded early and other work may come between. The file gets its name once it is whole and synced.
public struct SnapshotWriter: Sendable {
    /// A snapshot that is durable.
    public struct Result: Sendable, Equatable {
        public let id: UInt64
        public let position: LogPosition
        /// Relative to the data directory.
        public let path: String
        public let size: UInt64
        /// The CRC-32C of all its bytes.
        public let checksum: UInt32
    }

    private enum Step: Sendable {
        case create, write, name, done
    }

    public let id: UInt64
    public let position: LogPosition
    private var encoder: SnapshotEncoder
    private var offset: UInt64 = 0
    private var step = Step.create

    public init(id: UInt64, _ state: StateMachine) {
        self.id = id
        position = state.position
        encoder = SnapshotEncoder(state)
    }

    private var path: String { SnapshotFile.path(of: position, isReceived: false) }

    /// The next operations, in order; `nil` once the snapshot is durable.
    /// - Complexity: O(bytes of one slice, about a MiB)
    public mutating func next() -> [DiskOperation]? {
        switch step {
        case .create:
            step = .write
            return [.create(path: SnapshotFile.writingPath)]
        case .write:
            guard let bytes = encoder.next() else {
                step = .name
                return next()
            }
            defer { offset += UInt64(bytes.count) }
            return [
                .write(path: SnapshotFile.writingPath, offset: offset, bytes: bytes),
                .sync(path: SnapshotFile.writingPath),
            ]
        case .name:
            step = .done
            return [
                .rename(from: SnapshotFile.writingPath, to: path), .syncDirectory(path: SnapshotFile.directory),
            ]
        case .done: return nil
        }
    }

    /// True once the operations that give the file its name were returned.
    public var isDurable: Bool { step == .done }

    /// The snapshot on the disk, once `next` has returned `nil`.
    public var result: Result {
        invariant(step == .done, "snapshot \(position) is not written yet")
        return Result(id: id, position: position, path: path, size: encoder.size, checksum: encoder.checksum)
    }

    /// The operations that remove the unfinished file, after a lack of space or at a stop.
    public mutating func abandon() -> [DiskOperation] {
        defer { step = .done }
        // The first list makes the file: if that has failed, there is none.
        return offset == 0 ? [] : [.remove(path: SnapshotFile.writingPath)]
    }
}
