/// A growing buffer of bytes with the encodings that the log, the wire and the snapshots share.
///
/// Integers are little-endian; varints are unsigned LEB128; a length prefix is a varint.
/// ``ByteReader`` reads what this writes.
public struct ByteWriter: Sendable {
    /// The bytes written so far.
    public var bytes: [UInt8]

    /// An empty writer.
    /// - Parameter capacity: how many bytes to make room for ahead.
    @inlinable
    public init(reserving capacity: Int = 0) {
        bytes = []
        if capacity > 0 { bytes.reserveCapacity(capacity) }
    }

    /// The number of bytes written.
    @inlinable
    public var count: Int { bytes.count }

    /// Appends an integer in little-endian order, as many bytes as its type is wide.
    @inlinable
    public mutating func append(_ value: some FixedWidthInteger & BitwiseCopyable) {
        bytes.append(atMost: value.bitWidth / 8) { $0.append(integer: value) }
    }

    @inlinable
    public mutating func append(_ byte: UInt8) { bytes.append(byte) }

    /// Appends four integers at once, which takes little longer than one.
    @inlinable
    public mutating func append(_ first: UInt64, _ second: UInt64, _ third: UInt64, _ fourth: UInt64) {
        bytes.append(atMost: 32) { output in
            output.append(word: first)
            output.append(word: second)
            output.append(word: third)
            output.append(word: fourth)
        }
    }

    /// Appends the shortest LEB128 encoding of `value`: 1 to 10 bytes.
    @inlinable
    public mutating func appendVarint(_ value: UInt64) {
        guard value >= 0x80 else { return bytes.append(UInt8(truncatingIfNeeded: value)) }
        bytes.append(atMost: value.varintByteCount) { $0.appendVarint(value) }
    }

    /// Appends the bytes as they are.
    @inlinable
    public mutating func append(bytes more: [UInt8]) {
        bytes.append(contentsOf: more)
    }

    /// Appends the bytes as they are.
    @inlinable
    public mutating func append(bytes more: ArraySlice<UInt8>) {
        bytes.append(contentsOf: more)
    }

    /// Appends the bytes as they are.
    @inlinable
    public mutating func append(bytes more: some Collection<UInt8>) {
        bytes.append(contentsOf: more)
    }

    /// Appends the UTF-8 of `text` without a length.
    @inlinable
    public mutating func append(utf8 text: String) {
        bytes.append(contentsOf: text.utf8)
    }

    /// Appends the count as a varint, then the bytes.
    @inlinable
    public mutating func appendLengthPrefixed(_ more: [UInt8]) { appendLengthPrefixed(more.span) }

    /// Appends the count as a varint, then the bytes.
    @inlinable
    public mutating func appendLengthPrefixed(_ more: ArraySlice<UInt8>) { appendLengthPrefixed(more.span) }

    @usableFromInline
    mutating func appendLengthPrefixed(_ more: Span<UInt8>) {
        bytes.append(atMost: UInt64(more.count).varintByteCount + more.count) { $0.appendLengthPrefixed(more) }
    }

    /// Appends the count of UTF-8 bytes as a varint, then the UTF-8.
    @inlinable
    public mutating func appendLengthPrefixed(_ text: String) {
        text.withUTF8Span { appendLengthPrefixed($0) }
    }

    /// Replaces the bytes from `offset` on by `value`, little-endian: for a length or checksum known only later.
    /// - Precondition: the bytes replaced have been written.
    @inlinable
    public mutating func overwrite(_ value: some FixedWidthInteger, at offset: Int) {
        let width = value.bitWidth / 8
        invariant(
            offset >= 0 && width <= bytes.count && offset <= bytes.count - width,
            "overwriting \(width) bytes at \(offset) of \(bytes.count)"
        )
        for index in 0..<width {
            bytes[offset + index] = UInt8(truncatingIfNeeded: value >> (8 * index))
        }
    }
}
