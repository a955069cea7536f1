import Bytes

/// An entry of a conversation: any JSON value.
public struct SessionMessage: Sendable, Equatable {
    /// The first byte of its encoding. That of a step is 0 or 1.
    static let mark: UInt8 = 2

    /// A ``Name`` that the client chose. It need not be unique.
    public let id: [UInt8]?
    /// UTF-8: strict JSON, unless `isOpaque`.
    public let data: ArraySlice<UInt8>
    /// True if the client sent `data` inside a string (`data_text`). It is never parsed, and is returned the same way.
    public let isOpaque: Bool

    public init(id: [UInt8]? = nil, data: [UInt8], isOpaque: Bool = false) {
        invariant(id?.isEmpty != true, "the id of a message is empty")
        self.id = id
        self.data = data[...]
        self.isOpaque = isOpaque
    }

    public var byteCount: Int { (id?.count ?? 0) + data.count }
}

// The bytes of a message: u8 2, opaque u8 (0 or 1), u8 (0: no id), id (length, bytes) if it is 1, data (length, bytes).
extension SessionMessage: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        let (name, isOpaque) = (id ?? [], isOpaque)
        let id = name.span
        let data = data.span
        writer.bytes.append(atMost: storedCount - 8) { Self.write(id: id, data: data, isOpaque: isOpaque, to: &$0) }
    }

    /// It takes the parts, because a closure would copy a message that it captures.
    /// - Parameter id: empty if there is none.
    @inline(__always)
    static func write(id: Span<UInt8>, data: Span<UInt8>, isOpaque: Bool, to output: inout ByteOutput) {
        output.append(mark)
        output.append(isOpaque ? 1 : 0)
        output.append(id.isEmpty ? 0 : 1)
        if !id.isEmpty { output.appendLengthPrefixed(id) }
        output.appendLengthPrefixed(data)
    }

    /// The size of ``encode(timestamp:)``.
    @inline(__always)
    var storedCount: Int {
        func prefixed(_ count: Int) -> Int { count + UInt64(count).varintByteCount }
        return 11 + (id.map { prefixed($0.count) } ?? 0) + prefixed(data.count)
    }

    /// The message as a log keeps it.
    func encode(timestamp: UInt64) -> [UInt8] {
        var writer = ByteWriter(reserving: storedCount)
        writer.append(timestamp)
        encode(into: &writer)
        return writer.bytes
    }

    /// The data shares the reader's bytes.
    /// - Parameter validates: false for a stored message, so that reading it takes O(1).
    @inline(__always)
    init(reading reader: inout ByteReader, validates: Bool = true) throws(ByteReader.Failure) {
        guard try reader.readUInt8() == Self.mark else { throw .malformed("a message has the wrong first byte") }
        isOpaque = try reader.readFlag()
        id = try reader.readOptionalName()
        data = try reader.readText("a message", validates: validates)
    }
}

extension ByteReader {
    @inline(__always)
    mutating func readText(_ subject: StaticString, validates: Bool) throws(Failure) -> ArraySlice<UInt8> {
        let text = try readLengthPrefixedSlice(maxCount: remaining)
        guard !validates || UTF8Text.isValid(text) else { throw .malformed("\(subject) is not valid UTF-8") }
        return text
    }

    /// True if the next entry of a session log is a message, not a step.
    var isAtMessage: Bool {
        var ahead: ByteReader = self
        // discarded: at the end there is no message
        return (try? ahead.readUInt8()) == SessionMessage.mark
    }
}
