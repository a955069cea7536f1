import Bytes
import DataFiles
import Raft

// Fields that commands, outcomes and snapshots have in common.

/// A command, an outcome or a field of one, which knows its own bytes.
protocol ByteEncodable {
    func encode(into writer: inout ByteWriter)
}

/// Little-endian.
extension UInt64: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.append(self) }
}

extension Bool: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.append(flag: self) }
}

extension RandomID: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.append(self) }
}

extension ContentDigest: ByteEncodable {}

/// The digest, and the size as a varint.
extension Chunk: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        id.encode(into: &writer)
        writer.appendVarint(UInt64(size))
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(id: try Chunk.ID(reading: &reader), size: Int(clamping: try reader.readVarint()))
        guard Chunk.sizes.contains(size) else { throw .malformed("a chunk of \(size) bytes") }
    }
}

/// Behind their length.
extension [UInt8]: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.appendLengthPrefixed(self) }
}

extension ArraySlice<UInt8>: ByteEncodable {
    func encode(into writer: inout ByteWriter) { writer.appendLengthPrefixed(self) }
}

/// A flag, and the value if there is one.
extension Optional: ByteEncodable where Wrapped: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(flag: self != nil)
        self?.encode(into: &writer)
    }
}

/// Elements behind their count.
struct Counted<Element: ByteEncodable>: ByteEncodable {
    let elements: [Element]

    init(_ elements: [Element]) { self.elements = elements }

    func encode(into writer: inout ByteWriter) {
        writer.appendVarint(UInt64(elements.count))
        for element in elements { element.encode(into: &writer) }
    }
}

extension ByteReader {
    /// Reads a byte that is 0 or 1.
    @inline(__always)
    mutating func readFlag() throws(Failure) -> Bool {
        let byte = try readUInt8()
        guard byte <= 1 else { throw Self.failure(ofFlag: byte) }
        return byte == 1
    }

    @inline(never)
    private static func failure(ofFlag byte: UInt8) -> Failure { .malformed("a flag is \(byte), not 0 or 1") }

    /// Reads how many elements of at least `minimumSize` bytes follow: a count that the remaining bytes cannot hold is refused before
    /// anything is allocated for it.
    @inline(__always)
    mutating func readCount(minimumSize: Int) throws(Failure) -> Int {
        let count = try readVarint()
        guard count <= UInt64(remaining / minimumSize) else { throw .truncated }
        return Int(count)
    }

    /// Reads what ``Counted`` wrote.
    mutating func readList<Element>(
        minimumSize: Int, _ read: (inout ByteReader) throws(Failure) -> Element
    ) throws(Failure) -> [Element] {
        try (0..<readCount(minimumSize: minimumSize)).map { _ throws(Failure) in try read(&self) }
    }

    mutating func readRandomID() throws(Failure) -> RandomID {
        RandomID(high: try readUInt64(), low: try readUInt64())
    }
}

extension ByteWriter {
    /// Appends one case of a command or an outcome: its number, then its fields.
    @inline(__always)
    mutating func append<each Field: ByteEncodable>(kind: UInt8, _ field: repeat each Field) {
        append(kind)
        repeat (each field).encode(into: &self)
    }

    /// Appends 0 or 1.
    mutating func append(flag: Bool) { append((flag ? 1 : 0) as UInt8) }

    mutating func append(_ id: RandomID) {
        append(id.high)
        append(id.low)
    }
}
