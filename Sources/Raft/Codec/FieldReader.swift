public import Bytes

/// Reads the fields of a message or a configuration; every failure names the field.
public struct FieldReader {
    private var reader: ByteReader

    public init(_ bytes: ArraySlice<UInt8>) { reader = ByteReader(bytes) }

    public mutating func byte(_ field: String) throws(CodecFailure) -> UInt8 {
        do { return try reader.readUInt8() } catch { throw .malformed("\(field): \(error)") }
    }

    public mutating func uint32(_ field: String) throws(CodecFailure) -> UInt32 {
        do { return try reader.readUInt32() } catch { throw .malformed("\(field): \(error)") }
    }

    public mutating func uint64(_ field: String) throws(CodecFailure) -> UInt64 {
        do { return try reader.readUInt64() } catch { throw .malformed("\(field): \(error)") }
    }

    public mutating func randomID(_ field: String) throws(CodecFailure) -> RandomID {
        RandomID(high: try uint64(field), low: try uint64(field))
    }

    /// A field that its own type decodes.
    public mutating func value<Value, Failure>(
        _ field: String, _ decode: (inout ByteReader) throws(Failure) -> Value
    ) throws(CodecFailure) -> Value {
        do { return try decode(&reader) } catch { throw .malformed("\(field): \(error)") }
    }

    /// An id that must be one: all zeros are refused.
    public mutating func presentID(_ field: String) throws(CodecFailure) -> RandomID {
        let id = try randomID(field)
        guard id != .none else { throw .malformed("\(field): missing") }
        return id
    }

    /// A byte of which only the bits in `known` may be set.
    public mutating func flags(_ field: String, known: UInt8) throws(CodecFailure) -> UInt8 {
        let flags = try byte(field)
        guard flags & ~known == 0 else { throw .malformed("\(field): unknown bits in \(flags)") }
        return flags
    }

    public mutating func boolean(_ field: String) throws(CodecFailure) -> Bool { try flags(field, known: 1) == 1 }

    /// The number of elements that follow, each of at least `minimumSize` bytes. A count that the remaining bytes cannot hold is refused
    /// before anything is allocated for it.
    public mutating func count(_ field: String, maximum: Int, minimumSize: Int) throws(CodecFailure) -> Int {
        let count: UInt64
        do { count = try reader.readVarint() } catch { throw .malformed("\(field): \(error)") }
        guard count <= UInt64(maximum) else { throw .malformed("\(field): \(count) exceed the limit of \(maximum)") }
        guard Int(count) <= reader.remaining / minimumSize else {
            throw .malformed("\(field): \(count) do not fit into the \(reader.remaining) bytes that follow")
        }
        return Int(count)
    }

    /// Bytes behind their length. Only the bytes that are there limit it.
    public mutating func bytes(_ field: String) throws(CodecFailure) -> [UInt8] {
        do { return try reader.readLengthPrefixedBytes(maxCount: reader.remaining) } catch {
            throw .malformed("\(field): \(error)")
        }
    }

    /// 1 to `maximum` bytes of UTF-8 behind their length.
    public mutating func text(_ field: String, maximum: Int) throws(CodecFailure) -> String {
        let text: String
        do { text = try reader.readLengthPrefixedString(maxCount: maximum) } catch {
            throw .malformed("\(field): \(error)")
        }
        guard !text.isEmpty else { throw .malformed("\(field): empty") }
        return text
    }

    public func expectEnd() throws(CodecFailure) {
        do { try reader.expectEnd() } catch { throw .malformed("\(error)") }
    }
}

/// The fields that ``FieldReader`` reads and that ``ByteWriter`` alone does not write.
extension ByteWriter {
    public mutating func append(_ id: RandomID) {
        append(id.high)
        append(id.low)
    }

    public mutating func append(_ flag: Bool) { append(flag ? 1 as UInt8 : 0) }

    /// - Precondition: 1 to `maximum` bytes of UTF-8; whoever took the text from outside has seen to it.
    public mutating func append(text: String, maximum: Int) {
        let count = text.utf8.count
        invariant(1...maximum ~= count, "a text of \(count) bytes where 1 to \(maximum) belong: \(text)")
        appendLengthPrefixed(text)
    }

    /// - Precondition: at most `maximum`: whoever made the batch has kept to the limit.
    public mutating func append(count: Int, maximum: Int) {
        invariant(count <= maximum, "\(count) elements exceed the limit of \(maximum)")
        appendVarint(UInt64(count))
    }
}

/// The reason why bytes cannot be decoded.
public enum CodecFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The frame is too short or too long, or lacks the magic number.
    case notAFrame(String)
    /// Written by a version of the format that this program does not know.
    case unsupportedVersion(UInt8)
    /// The checksum is wrong: the frame was damaged in transit.
    case damaged
    /// A kind of message that does not exist, or a response where a request belongs.
    case unknownKind(UInt8)
    /// The checksum is right, but a field is invalid. The text names the field and the error.
    case malformed(String)

    public var description: String {
        switch self {
        case .notAFrame(let reason): "not a message between raftd nodes: \(reason)"
        case .unsupportedVersion(let version): "unknown format version \(version); upgrade this node"
        case .damaged: "checksum mismatch: the message was corrupted in transit"
        case .unknownKind(let kind): "unexpected message kind \(kind)"
        case .malformed(let reason): reason
        }
    }
}
