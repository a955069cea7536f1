import Bytes
public import Raft

/// The facts about a snapshot that a backup needs.
public struct SnapshotOutline: Sendable {
    public let clusterID: ClusterID
    public let revision: UInt64
    public let keyCount: Int
    public let sessionCount: Int
    /// The node IDs of the members, ascending.
    public let members: [String]
    private let contents: HeapContents

    public init(_ state: StateMachine) {
        self.init(state, keyCount: state.count, sessionCount: state.sessionLogs.count)
    }

    init(_ state: StateMachine, keyCount: Int, sessionCount: Int) {
        clusterID = state.configuration.clusterID
        revision = state.lastApplied
        self.keyCount = keyCount
        self.sessionCount = sessionCount
        members = state.configuration.members.compactMap(\.nodeID).sorted()
        contents = state.contents
    }

    /// The number of heaps that have contents.
    public var heapCount: Int { contents.heaps.count }

    /// Each chunk once, in the order of first use by ascending heap name. Backup files depend on this order.
    /// - Complexity: O(chunks).
    public func chunks() -> [Chunk] {
        var seen: Set<Chunk.ID> = []
        var chunks: [Chunk] = []
        contents.heaps.forEach { _, stored in
            for chunk in stored.manifest.chunks where seen.insert(chunk.id).inserted { chunks.append(chunk) }
            return true
        }
        return chunks
    }

    /// The chunks of a heap, in order; `nil` if it has no contents.
    public func chunks(ofHeap name: [UInt8]) -> [Chunk]? { contents.heaps.get(name)?.manifest.chunks }

    /// The names of the heaps that have one of these chunks, ascending.
    public func heaps(with chunks: Set<Chunk.ID>) -> [[UInt8]] {
        contents.all.filter { $0.stored.manifest.chunks.contains { chunks.contains($0.id) } }.map(\.heap)
    }
}

/// A backup file with contents is a snapshot with a marker before its end frame, followed by the bytes of
/// ``SnapshotOutline/chunks()``. Without the marker, a file truncated after the snapshot would look complete.
public enum BackupFraming {
    /// The size of a snapshot's end frame, in bytes.
    public static let endFrameSize: Int = SnapshotFormat.frameHeaderSize + 29

    /// An empty frame of kind 255.
    public static let contentsMarker: [UInt8] = {
        var writer = ByteWriter()
        writer.append(1 as UInt32)
        writer.append(SnapshotFormat.checksum(length: 1, content: [255]))
        writer.append(255 as UInt8)
        return writer.bytes
    }()
}
