import Bytes

/// Entries to add to a stage: a hidden log that a later ``SessionWrite`` moves into a session log.
public struct StageBatch: Sendable, Equatable {
    public struct Entry: Sendable, Equatable {
        public let entry: SessionEntry
        /// Unix time in milliseconds; `nil` for the time of staging.
        public let timestamp: UInt64?

        public init(_ entry: SessionEntry, timestamp: UInt64? = nil) {
            self.entry = entry
            self.timestamp = timestamp
        }
    }

    /// Leaves later indexes exact in JavaScript.
    public static let maximumFirstIndex: UInt64 = 1 << 52

    /// The stage before this batch. With a count of 0, the batch may create it.
    public let stage: StageReference
    /// The index of the stage's first entry.
    public let firstIndex: UInt64
    public let entries: [Entry]

    public init(to stage: StageReference, firstIndex: UInt64, entries: [Entry]) {
        self.stage = stage
        self.firstIndex = firstIndex
        self.entries = entries
    }

    /// The size of the entries, in bytes.
    public var byteCount: Int { entries.reduce(0) { $0 + $1.entry.byteCount } }
}

/// A stage of a session log, and the number of entries that it must have.
public struct StageReference: Sendable, Equatable {
    /// A ``Name`` that the client chose.
    public let id: [UInt8]
    public let count: UInt64

    public init(id: [UInt8], count: UInt64) {
        self.id = id
        self.count = count
    }
}

// The bytes of a reference: id (length, bytes), count u64.
extension StageReference: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(id)
        writer.append(count)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(id: try reader.readName(), count: try reader.readUInt64())
    }
}

// The bytes of a batch: reference; first index u64; count and entries.
extension StageBatch: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        stage.encode(into: &writer)
        writer.append(firstIndex)
        Counted(entries).encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let stage = try StageReference(reading: &reader)
        let firstIndex = try reader.readUInt64()
        var entries: [Entry] = []
        for _ in 0..<(try reader.readCount(minimumSize: 10)) { entries.append(try Entry(reading: &reader)) }
        guard firstIndex <= Self.maximumFirstIndex, entries.count <= SessionWrite.maximumMessages else {
            throw .malformed("a staged batch has an invalid first index or too many entries")
        }
        self.init(to: stage, firstIndex: firstIndex, entries: entries)
    }
}

// The bytes of an entry: u8 (0: its timestamp is unused, and 0), length, the entry as a log stores it.
extension StageBatch.Entry: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(flag: timestamp != nil)
        writer.appendLengthPrefixed(entry.encode(timestamp: timestamp ?? 0))
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let hasTimestamp = try reader.readFlag()
        let logged = try LoggedSessionEntry(index: 0, try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
        guard hasTimestamp || logged.timestamp == 0 else { throw .malformed("a staged entry has an unused timestamp") }
        self.init(logged.entry, timestamp: hasTimestamp ? logged.timestamp : nil)
    }
}
