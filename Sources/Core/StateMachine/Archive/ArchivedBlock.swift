import Bytes
public import DataFiles

/// The descriptor of a run of entries whose bytes are in packs on disk (docs/internals/heaps.md#archiving).
public struct ArchivedBlock: Sendable, Equatable {
    /// The first half of the digest of the block as it was first archived. Forks arrive at the same one.
    public struct ID: Sendable, Hashable {
        let high: UInt64
        let low: UInt64

        var key: [UInt8] {
            var writer = ByteWriter(reserving: 16)
            encode(into: &writer)
            return writer.bytes
        }
    }

    /// A range of the bytes of a pack.
    public struct Extent: Sendable, Equatable {
        public let pack: Chunk.ID
        public let range: Range<Int>
    }

    /// The facts about an entry that commands and paging need without the disk.
    struct Entry: Equatable {
        static let erased: Entry = Entry(byteCount: 0, timestamp: 0, outputHeap: [])

        let byteCount: Int
        let timestamp: UInt64
        /// Empty for a message.
        let outputHeap: [UInt8]
    }

    static let maximumEntries: UInt64 = 256

    public let id: ID
    /// Erased entries keep their places.
    let indexes: Range<UInt64>
    /// The sum over the entries that are not erased.
    let hash: StateHash
    /// The CRC-32C of its bytes.
    let checksum: UInt32
    /// Several only if the block is larger than a pack.
    public let extents: [Extent]
    /// The encoding of ``entries``.
    let outline: [UInt8]

    /// The size on disk.
    public var byteCount: Int { extents.reduce(0) { $0 + $1.range.count } }

    /// - Complexity: O(entries).
    var entries: [Entry] {
        do { return try readOutline() } catch { invariantFailure("the outline of a block is corrupt: \(error)") }
    }

    func entries(in range: Range<UInt64>) -> ArraySlice<Entry> {
        entries.dropFirst(Int(range.lowerBound - indexes.lowerBound)).prefix(range.count)
    }

    /// True if it has all these entries, and none is erased.
    func has(_ range: Range<UInt64>) -> Bool {
        !range.isEmpty && range.clamped(to: indexes) == range && !entries(in: range).contains(.erased)
    }
}

// The bytes of a descriptor, with numbers as varints: id 16, first index, entry count, hash 16, checksum 4; count, and
// for each extent the pack's digest 32, offset and length; the outline (length, bytes).
//
// The outline has for each entry twice its size, plus 1 for a step; 0 for an erased entry. Others continue with the
// zigzag difference from the previous timestamp, and a step with its output heap (length, bytes).
extension ArchivedBlock: ByteEncodable {
    static func outline(of entries: [Entry]) -> [UInt8] {
        var writer = ByteWriter()
        var previous: UInt64 = 0
        for entry in entries {
            writer.appendVarint(UInt64(2 * entry.byteCount + (entry.outputHeap.isEmpty ? 0 : 1)))
            guard entry != .erased else { continue }
            let difference = Int64(bitPattern: entry.timestamp &- previous)
            writer.appendVarint(UInt64(bitPattern: difference << 1 ^ difference >> 63))
            if !entry.outputHeap.isEmpty { writer.appendLengthPrefixed(entry.outputHeap) }
            previous = entry.timestamp
        }
        return writer.bytes
    }

    private func readOutline() throws(ByteReader.Failure) -> [Entry] {
        var reader = ByteReader(outline)
        var timestamp: UInt64 = 0
        return try indexes.map { _ throws(ByteReader.Failure) in
            let word = try reader.readVarint()
            guard word > 0 else { return .erased }
            guard word > 1, word < 1 << 31 else { throw .malformed("an archived entry has an invalid size") }
            let zigzag = try reader.readVarint()
            timestamp &+= zigzag >> 1 ^ (0 &- (zigzag & 1))
            let heap = word & 1 == 0 ? [] : try reader.readName()
            return Entry(byteCount: Int(word >> 1), timestamp: timestamp, outputHeap: heap)
        }
    }

    func encode(into writer: inout ByteWriter) {
        id.encode(into: &writer)
        writer.append(blockIndexes: indexes)
        writer.append(hash.high)
        writer.append(hash.low)
        writer.append(checksum)
        writer.appendVarint(UInt64(extents.count))
        for extent in extents {
            extent.pack.encode(into: &writer)
            writer.appendVarint(UInt64(extent.range.lowerBound))
            writer.appendVarint(UInt64(extent.range.count))
        }
        writer.appendLengthPrefixed(outline)
    }

    /// - Parameter validates: false for a stored descriptor, whose outline is not parsed.
    init(reading reader: inout ByteReader, validates: Bool = true) throws(ByteReader.Failure) {
        id = try ID(reading: &reader)
        indexes = try reader.readBlockIndexes()
        hash = StateHash(high: try reader.readUInt64(), low: try reader.readUInt64())
        checksum = try reader.readUInt32()
        extents = try reader.readList(minimumSize: 34) { reader throws(ByteReader.Failure) in
            let (pack, offset, count) = (
                try Chunk.ID(reading: &reader), try reader.readVarint(), try reader.readVarint()
            )
            guard count > 0, max(offset, count) <= Chunk.sizes.upperBound else {
                throw .malformed("an archived block lies outside its pack")
            }
            return Extent(pack: pack, range: Int(offset)..<Int(offset + count))
        }
        outline = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
        guard validates else { return }
        guard try readOutline().reduce(0, { $0 + $1.byteCount }) < byteCount else {
            throw .malformed("an archived block is smaller than its entries")
        }
    }
}

extension ArchivedBlock.ID: ByteEncodable {
    init(_ digest: ContentDigest) {
        self.init(high: KeyOrder.head(of: digest.bytes, from: 0), low: KeyOrder.head(of: digest.bytes, from: 8))
    }

    func encode(into writer: inout ByteWriter) {
        writer.append(high)
        writer.append(low)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(high: try reader.readUInt64(), low: try reader.readUInt64())
    }
}

extension ByteWriter {
    mutating func append(blockIndexes indexes: Range<UInt64>) {
        appendVarint(indexes.lowerBound)
        appendVarint(UInt64(indexes.count))
    }
}

extension ByteReader {
    mutating func readBlockIndexes() throws(Failure) -> Range<UInt64> {
        let (first, count) = (try readVarint(), try readVarint())
        guard first < 1 << 63, (1...ArchivedBlock.maximumEntries).contains(count) else {
            throw .malformed("an archived block has invalid indexes")
        }
        return first..<first + count
    }
}
