import Bytes

/// An entry at its place in a session log. It shares the stored bytes, and each property decodes its part in O(1).
public struct LoggedSessionEntry: Sendable, Equatable {
    /// Counts the entries of the log from 0 on, without gaps.
    public let index: UInt64
    /// A result of ``SessionEntry/encode(timestamp:)``.
    let encoded: ArraySlice<UInt8>
    /// The archived block whose bytes it shares, which counts as in use meanwhile.
    private let block: LoadedBlock?

    public init(index: UInt64, timestamp: UInt64, entry: SessionEntry) {
        self.init(index: index, stored: entry.encode(timestamp: timestamp)[...])
    }

    /// - Precondition: the bytes were validated when they were stored.
    init(index: UInt64, stored: ArraySlice<UInt8>, in block: LoadedBlock? = nil) {
        (self.index, encoded, self.block) = (index, stored, block)
    }

    /// Validates the bytes.
    init(index: UInt64, _ bytes: ArraySlice<UInt8>) throws(ByteReader.Failure) {
        var reader = ByteReader(bytes.dropFirst(Self.timestampBytes))
        _ = try Self.entry(from: &reader, validates: true)  // discarded: it is decoded on demand
        self.init(index: index, stored: bytes)
    }

    public static func == (left: Self, right: Self) -> Bool {
        left.index == right.index && left.encoded == right.encoded
    }

    private static let timestampBytes: Int = 8

    /// The stored size.
    public var byteCount: Int { encoded.count }

    /// Unix time in milliseconds: the leader's, or the one that a staged entry was given.
    public var timestamp: UInt64 { decode(from: 0) { try $0.readUInt64() } }

    public var entry: SessionEntry { decode(from: Self.timestampBytes) { try Self.entry(from: &$0, validates: false) } }

    /// `nil` for a step.
    public var message: SessionMessage? {
        guard encoded[encoded.startIndex + Self.timestampBytes] == SessionMessage.mark else { return nil }
        return decode(from: Self.timestampBytes) { try SessionMessage(reading: &$0, validates: false) }
    }

    private static func entry(from reader: inout ByteReader, validates: Bool) throws(ByteReader.Failure) -> SessionEntry
    {
        var entry =
            try reader.isAtMessage
            ? SessionEntry(SessionMessage(reading: &reader, validates: validates))
            : SessionEntry(reading: &reader, validates: validates)
        if entry.message == nil, !reader.isAtEnd { try entry.readMeta(from: &reader, validates: validates) }
        try reader.expectEnd()
        return entry
    }

    @inline(__always)
    private func decode<Value>(from offset: Int, _ read: (inout ByteReader) throws -> Value) -> Value {
        var reader = ByteReader(encoded[(encoded.startIndex + offset)...])
        do {
            return try read(&reader)
        } catch {
            invariantFailure("stored entry \(index) of a session log is malformed: \(error)")
        }
    }
}
