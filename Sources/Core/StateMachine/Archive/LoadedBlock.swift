import Bytes

/// The blocks that one reader has in memory. Looked up; iterated only where the order does not show.
public typealias LoadedBlocks = [ArchivedBlock.ID: LoadedBlock]

/// The verified bytes of an archived block: first index and entry count as varints, then each entry after its length.
public final class LoadedBlock: Sendable {
    let indexes: Range<UInt64>
    /// As a log stores them; empty if erased.
    let entries: [ArraySlice<UInt8>]
    private let checksum: UInt32
    /// The approximate size in memory.
    public let byteCount: Int

    static func encode(_ entries: [ArraySlice<UInt8>], first: UInt64) -> [UInt8] {
        var writer = ByteWriter(reserving: entries.reduce(16) { $0 + $1.count + 4 })
        writer.append(blockIndexes: first..<first + UInt64(entries.count))
        for entry in entries { writer.appendLengthPrefixed(entry) }
        return writer.bytes
    }

    /// - Parameter read: returns the bytes of an extent, or `nil` if they are unavailable.
    /// - Returns: `nil` if the block is missing or corrupt.
    public convenience init?(_ block: ArchivedBlock, read: (ArchivedBlock.Extent) throws -> [UInt8]?) rethrows {
        try self.init(block.extents, checksum: block.checksum, read: read)
    }

    init?(
        _ extents: [ArchivedBlock.Extent], checksum: UInt32, read: (ArchivedBlock.Extent) throws -> [UInt8]?
    ) rethrows {
        var bytes: [UInt8] = []
        if extents.count > 1 { bytes.reserveCapacity(extents.reduce(0) { $0 + $1.range.count }) }
        for extent in extents {
            guard let part = try read(extent), part.count == extent.range.count else { return nil }
            if extents.count == 1 { bytes = part } else { bytes += part }
        }
        var reader = ByteReader(bytes)
        // discarded: the caller reports the block as corrupt
        guard CRC32C.checksum(bytes) == checksum, let indexes = try? reader.readBlockIndexes(),
            // discarded: likewise
            let entries = try? indexes.map({ _ in try reader.readLengthPrefixedSlice(maxCount: reader.remaining) })
        else { return nil }
        self.indexes = indexes
        self.entries = entries
        self.checksum = checksum
        byteCount = bytes.count + entries.count * MemoryLayout<ArraySlice<UInt8>>.stride
    }

    /// False if entries of the block were erased or restored since it was loaded.
    public func isCurrent(for block: ArchivedBlock) -> Bool { checksum == block.checksum }

    /// True if it has all these entries, and none is erased.
    func has(_ range: Range<UInt64>) -> Bool {
        range.clamped(to: indexes) == range && range.allSatisfy { !self[$0].isEmpty }
    }

    subscript(index: UInt64) -> ArraySlice<UInt8> { entries[Int(index - indexes.lowerBound)] }
}
