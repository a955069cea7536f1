public import Bytes
public import DataFiles
public import Raft

/// A member's state at the moment when it served a ``LogPage``.
public struct LogHead: Sendable {
    public let cluster: ClusterID
    /// The oldest entry that the member has.
    public let firstIndex: LogIndex
    public let lastApplied: LogIndex
    /// ``StateMachine/approximateBytes``.
    public let stateBytes: UInt64
    public let hash: StateHash
    public let hashVersion: UInt32
    /// The number of the disk format.
    public let format: UInt8
    public let release: String
    public let shipping: Shipping?
}

/// Consecutive applied entries, as `GET /v1/log` returns them and a repository stores them.
public struct LogPage: Sendable {
    /// A page ends with the entry that reaches one of these sizes.
    public static let maximumEntryBytes: Int = 16 << 20
    private static let maximumChunkBytes: Int = 256 << 20

    public let head: LogHead
    /// The index of the first entry, even if there is none.
    public let first: LogIndex
    /// The ``Raft/LogEntry/checksum`` of the entry before it; `nil` if that was compacted.
    public let previous: UInt32?
    public private(set) var entries: [LogEntry]
    /// The chunks that the entries may add to the state, each once.
    public private(set) var chunks: [Chunk] = []

    /// - Parameter wasInState: true if the state certainly had the chunk just before the entry at an index.
    public init(
        _ head: LogHead, first: LogIndex, previous: LogEntry?, entries: [LogEntry],
        wasInState: (Chunk.ID, LogIndex) -> Bool
    ) {
        self.head = head
        self.first = first
        self.previous = previous?.checksum
        self.entries = entries
        var seen: Set<Chunk.ID> = []
        var chunkBytes: Int = 0
        for (place, entry) in entries.enumerated() {
            for chunk in entry.chunks where !wasInState(chunk.id, entry.index) && seen.insert(chunk.id).inserted {
                chunks.append(chunk)
                chunkBytes += chunk.size
            }
            guard chunkBytes >= Self.maximumChunkBytes else { continue }
            self.entries.removeLast(entries.count - place - 1)
            break
        }
    }

    /// `first - 1` if it is empty.
    public var last: LogIndex { first + UInt64(entries.count) - 1 }

    /// True if ``LogHead/hash`` is that of the state after its entries.
    public var reachesHead: Bool { last == head.lastApplied }

    /// The earliest and the latest timestamp; `nil` without a command.
    public var times: ClosedRange<UInt64>? {
        let times: [UInt64] = entries.compactMap(\.timestamp)
        guard let earliest = times.min(), let latest = times.max() else { return nil }
        return earliest...latest
    }

    /// True if the rest of the log has nothing but the reports of shippers.
    public var isIdle: Bool {
        reachesHead && entries.allSatisfy { if case .backup(.ship) = $0.command?.operation { true } else { false } }
    }
}

// The bytes of a page: docs/internals/disk-format.md.
extension LogPage {
    private static let magic: [UInt8] = Array("RAFTDLG1".utf8)

    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: entries.reduce(512 + 40 * chunks.count) { $0 + $1.payload.count + 8 })
        writer.append(bytes: Self.magic)
        writer.append(head.cluster)
        writer.append(head.firstIndex, head.lastApplied, head.stateBytes, first)
        writer.append(head.hash.high)
        writer.append(head.hash.low)
        writer.append(head.hashVersion)
        writer.append(head.format)
        writer.appendLengthPrefixed(head.release)
        head.shipping.encode(into: &writer)
        previous.map(UInt64.init).encode(into: &writer)
        writer.appendVarint(UInt64(entries.count))
        for entry in entries {
            writer.appendVarint(entry.term)
            writer.append(entry.kind.rawValue)
            writer.appendLengthPrefixed(entry.payload)
        }
        Counted(chunks).encode(into: &writer)
        writer.append(CRC32C.checksum(writer.bytes))
        return writer.bytes
    }

    /// - Throws: `unknown` for a page of a later release.
    public init(decoding bytes: ArraySlice<UInt8>) throws(ByteReader.Failure) {
        var trailer = ByteReader(bytes.suffix(4))
        guard try trailer.readUInt32() == CRC32C.checksum(bytes.dropLast(4)) else {
            throw .malformed("its checksum does not match")
        }
        var reader = ByteReader(bytes.dropLast(4))
        guard try reader.readBytes(Self.magic.count) == Self.magic else { throw .unknown("its format is unknown") }
        let cluster: ClusterID = try reader.readRandomID()
        let firstIndex: LogIndex = try reader.readUInt64()
        let lastApplied: LogIndex = try reader.readUInt64()
        let stateBytes: UInt64 = try reader.readUInt64()
        first = try reader.readUInt64()
        guard (1...LogPosition.maximumIndex).contains(first) else { throw .malformed("it begins at index \(first)") }
        head = LogHead(
            cluster: cluster, firstIndex: firstIndex, lastApplied: lastApplied, stateBytes: stateBytes,
            hash: StateHash(high: try reader.readUInt64(), low: try reader.readUInt64()),
            hashVersion: try reader.readUInt32(), format: try reader.readUInt8(),
            release: try reader.readLengthPrefixedString(maxCount: 64),
            shipping: try reader.readFlag() ? try Shipping(reading: &reader) : nil)
        previous = try reader.readOptionalUInt64().map { UInt32(truncatingIfNeeded: $0) }
        entries = []
        for index in first..<first + UInt64(try reader.readCount(minimumSize: 3)) {
            let term: Term = try reader.readVarint()
            guard let kind = LogEntry.Kind(rawValue: try reader.readUInt8()) else {
                throw .unknown("the kind of entry \(index) is unknown")
            }
            let payload: [UInt8] = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
            entries.append(LogEntry(term: term, index: index, kind: kind, payload: payload))
        }
        chunks = try reader.readList(minimumSize: 33) { reader throws(ByteReader.Failure) in try Chunk(reading: &reader)
        }
        try reader.expectEnd()
    }
}
