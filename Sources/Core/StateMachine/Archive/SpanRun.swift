import Bytes

/// Consecutive spans of a log that are to become one block. Each visit of a conversation leaves a small block, whose
/// descriptor would otherwise stay in memory for good.
public struct SpanRun: Sendable, Equatable {
    struct Part: Sendable, Equatable {
        let id: ArchivedBlock.ID
        let indexes: Range<UInt64>
    }

    let session: [UInt8]
    /// Not empty.
    let parts: [Part]

    public var blocks: [ArchivedBlock.ID] { parts.map(\.id) }
    var indexes: Range<UInt64> { parts[0].indexes.lowerBound..<parts[parts.count - 1].indexes.upperBound }
}

// The bytes of a run: the name (length, bytes), count, and for each span its block's id 16, first index and count.
extension SpanRun: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(session)
        writer.appendVarint(UInt64(parts.count))
        for part in parts {
            part.id.encode(into: &writer)
            writer.append(blockIndexes: part.indexes)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        session = try reader.readName()
        parts = try reader.readList(minimumSize: 18) { reader throws(ByteReader.Failure) in
            Part(id: try ArchivedBlock.ID(reading: &reader), indexes: try reader.readBlockIndexes())
        }
        guard !parts.isEmpty,
            zip(parts, parts.dropFirst()).allSatisfy({ $0.indexes.upperBound == $1.indexes.lowerBound })
        else { throw .malformed("the spans of a merge are not consecutive") }
    }
}
