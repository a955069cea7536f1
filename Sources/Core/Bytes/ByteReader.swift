/// A cursor over bytes that may come from anywhere: it never reads past the end and never traps on what it reads.
///
/// The encodings are those of ``ByteWriter``. A read that fails leaves the cursor where it was, except that a failed
/// length-prefixed read may have passed the length.
public struct ByteReader: Sendable {
    /// The reason why bytes could not be read.
    public enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
        /// The bytes end before the value does.
        case truncated
        /// The bytes are there but are not an encoding of the value; the text says what is wrong.
        case malformed(String)
        /// The bytes name a kind that this release does not know; the text says which. A later release may have written them.
        case unknown(String)

        public var description: String {
            switch self {
            case .truncated: "the bytes end too early"
            case .malformed(let reason), .unknown(let reason): reason
            }
        }
    }

    @usableFromInline
    let bytes: ArraySlice<UInt8>

    /// The index of the next byte in `bytes`.
    /// - Invariant: `bytes.startIndex <= position <= bytes.endIndex`
    @usableFromInline
    var position: Int

    /// A reader at the start of `bytes`.
    @inlinable
    public init(_ bytes: [UInt8]) {
        self.init(bytes[...])
    }

    /// A reader at the start of `bytes`; offsets count from the start of the slice.
    @inlinable
    public init(_ bytes: ArraySlice<UInt8>) {
        self.bytes = bytes
        position = bytes.startIndex
    }

    /// The number of bytes read.
    @inlinable
    public var offset: Int { position - bytes.startIndex }

    /// The number of bytes left.
    @inlinable
    public var remaining: Int { bytes.endIndex - position }

    /// True when all has been read.
    @inlinable
    public var isAtEnd: Bool { position == bytes.endIndex }

    /// Reads one byte.
    @inlinable
    public mutating func readUInt8() throws(Failure) -> UInt8 {
        guard position < bytes.endIndex else { throw .truncated }
        defer { position += 1 }
        return bytes[position]
    }

    /// Reads two bytes, little-endian.
    @inlinable
    public mutating func readUInt16() throws(Failure) -> UInt16 { try readInteger() }

    /// Reads four bytes, little-endian.
    @inlinable
    public mutating func readUInt32() throws(Failure) -> UInt32 { try readInteger() }

    /// Reads eight bytes, little-endian.
    @inlinable
    public mutating func readUInt64() throws(Failure) -> UInt64 { try readInteger() }

    @inlinable
    mutating func readInteger<Value: FixedWidthInteger & UnsignedInteger & BitwiseCopyable>() throws(Failure) -> Value {
        let width = MemoryLayout<Value>.size
        guard remaining >= width else { throw .truncated }
        let start = offset
        position += width
        // Safe: the guard proved that `width` bytes follow `start`, and any bits are an integer.
        let value = unsafe bytes.withUnsafeBytes { raw in
            unsafe raw.loadUnaligned(fromByteOffset: start, as: Value.self)
        }
        return Value(littleEndian: value)
    }

    /// Reads an unsigned LEB128 integer.
    /// - Throws: ``Failure/malformed(_:)`` if it is longer than its shortest form or exceeds 64 bits.
    @inlinable @inline(__always)
    public mutating func readVarint() throws(Failure) -> UInt64 {
        guard position < bytes.endIndex, bytes[position] < 0x80 else { return try readLongVarint() }
        defer { position &+= 1 }
        return UInt64(bytes[position])
    }

    @usableFromInline
    mutating func readLongVarint() throws(Failure) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        var next = position
        while true {
            guard next < bytes.endIndex else { throw .truncated }
            let byte = bytes[next]
            next += 1
            // The tenth byte holds bit 63 alone.
            if shift == 63 && byte > 1 { throw .malformed("a varint exceeds 64 bits") }
            value |= UInt64(byte & 0x7F) &<< shift
            if byte < 0x80 {
                if byte == 0 && shift > 0 { throw .malformed("a varint is longer than its shortest form") }
                position = next
                return value
            }
            shift += 7
        }
    }

    /// Reads `count` bytes into an array of their own.
    @inlinable
    public mutating func readBytes(_ count: Int) throws(Failure) -> [UInt8] {
        Array(try readSlice(count))
    }

    /// Reads `count` bytes without copying; the slice keeps the whole buffer alive.
    @inlinable
    public mutating func readSlice(_ count: Int) throws(Failure) -> ArraySlice<UInt8> {
        invariant(count >= 0, "cannot read \(count) bytes")
        guard count <= remaining else { throw .truncated }
        defer { position += count }
        return bytes[position..<position + count]
    }

    /// Passes over `count` bytes.
    @inlinable
    public mutating func skip(_ count: Int) throws(Failure) {
        invariant(count >= 0, "cannot skip \(count) bytes")
        guard count <= remaining else { throw .truncated }
        position += count
    }

    /// Demands that nothing is left.
    /// - Throws: ``Failure/malformed(_:)`` naming how many bytes are left.
    @inlinable
    public func expectEnd() throws(Failure) {
        guard isAtEnd else { throw .malformed("\(remaining) bytes follow the end") }
    }
}

/// Byte strings and text that carry their length as a varint in front.
extension ByteReader {
    /// Reads a length, then as many bytes.
    /// - Parameter maxCount: the most bytes to accept.
    /// - Throws: ``Failure/malformed(_:)`` if the length exceeds `maxCount`, before anything is allocated.
    @inlinable
    public mutating func readLengthPrefixedBytes(maxCount: Int) throws(Failure) -> [UInt8] {
        Array(try readLengthPrefixedSlice(maxCount: maxCount))
    }

    /// Reads a length, then as many bytes without copying; the slice keeps the whole buffer alive.
    /// - Parameter maxCount: the most bytes to accept.
    /// - Throws: ``Failure/malformed(_:)`` if the length exceeds `maxCount`.
    @inlinable
    public mutating func readLengthPrefixedSlice(maxCount: Int) throws(Failure) -> ArraySlice<UInt8> {
        invariant(maxCount >= 0, "a limit of \(maxCount) bytes accepts nothing")
        let count = try readVarint()
        guard count <= UInt64(maxCount) else {
            throw .malformed("a length of \(count) bytes exceeds the limit of \(maxCount)")
        }
        return try readSlice(Int(count))
    }

    /// Reads a length, then text in as many bytes of UTF-8.
    /// - Parameter maxCount: the most bytes to accept.
    /// - Throws: ``Failure/malformed(_:)`` if the length exceeds `maxCount` or the bytes are not strict UTF-8.
    @inlinable
    public mutating func readLengthPrefixedString(maxCount: Int) throws(Failure) -> String {
        let slice = try readLengthPrefixedSlice(maxCount: maxCount)
        guard let text = UTF8Text.string(slice) else { throw .malformed("text is not UTF-8") }
        return text
    }
}
