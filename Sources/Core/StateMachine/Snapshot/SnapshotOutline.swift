import Bytes
public import DataFiles
public import Raft

/// The facts about a snapshot that a backup needs.
public struct SnapshotOutline: Sendable {
    public let clusterID: ClusterID
    public let revision: UInt64
    public let keyCount: Int
    public let sessionCount: Int
    /// The node IDs of the members, ascending.
    public let members: [String]
    /// The time of its last command, in Unix milliseconds.
    public let lastTimestamp: UInt64
    public let backups: BackupState
    private let archive: SessionArchive
    private var contents: HeapContents { archive.contents }

    public init(_ state: StateMachine) {
        self.init(state, keyCount: state.count, sessionCount: state.sessionLogs.count)
    }

    init(_ state: StateMachine, keyCount: Int, sessionCount: Int) {
        clusterID = state.configuration.clusterID
        revision = state.lastApplied
        self.keyCount = keyCount
        self.sessionCount = sessionCount
        members = state.configuration.members.compactMap(\.nodeID).sorted()
        lastTimestamp = state.lastTimestamp
        backups = state.backups
        archive = state.sessionArchive
    }

    /// The number of heaps that have contents.
    public var heapCount: Int { contents.heapCount }
    /// The number of packs of archived entries.
    public var packCount: Int { contents.packCount }

    /// Each chunk once, in the order of first use by ascending heap name. Backup files depend on this order.
    /// - Complexity: O(chunks).
    public func chunks(_ appendix: BackupFraming.Appendix = .contents) -> [Chunk] {
        appendix.chunks(of: contents)
    }

    /// The chunks of a heap, in order; `nil` if it has no contents.
    public func chunks(ofHeap name: [UInt8]) -> [Chunk]? { contents.heaps.get(name)?.manifest.chunks }

    /// The data that is unreadable without these chunks. The outline of a large snapshot knows no names of logs.
    public func loss(of chunks: Set<Chunk.ID>) -> ContentsLoss { archive.loss(of: chunks) }
}

/// A backup file with contents is a snapshot with a marker before its end frame, followed by the bytes of
/// ``SnapshotOutline/chunks(_:)``. Without the marker, a file truncated after the snapshot would look complete.
public enum BackupFraming {
    /// The size of a snapshot's end frame, in bytes.
    public static let endFrameSize: Int = SnapshotFormat.frameHeaderSize + 29

    /// The chunks that follow the snapshot.
    public enum Appendix: UInt8, Sendable {
        case packs = 254
        /// Those of heaps, and packs.
        case contents = 255

        /// An empty frame of this kind.
        public var marker: [UInt8] {
            var writer = ByteWriter()
            writer.append(1 as UInt32)
            writer.append(SnapshotFormat.checksum(length: 1, content: [rawValue]))
            writer.append(rawValue)
            return writer.bytes
        }

        func chunks(of contents: HeapContents) -> [Chunk] {
            guard self == .contents else { return contents.packs() }
            var seen: Set<Chunk.ID> = []
            var chunks: [Chunk] = []
            contents.heaps.forEach { _, stored in
                for chunk in stored.manifest.chunks where seen.insert(chunk.id).inserted { chunks.append(chunk) }
                return true
            }
            return chunks
        }

        init?(marker frame: ArraySlice<UInt8>) {
            self.init(rawValue: frame.last ?? 0)
            guard frame.elementsEqual(marker) else { return nil }
        }
    }
}
