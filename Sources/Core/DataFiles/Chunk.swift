public import Bytes

/// A digest of 32 bytes. A node makes it with SHA-256; the core only compares.
public struct ContentDigest: Sendable, Hashable, Comparable, CustomStringConvertible {
    public static let byteCount = 32

    private let first, second, third, fourth: UInt64

    public init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        (first, second) = (try reader.readUInt64(), try reader.readUInt64())
        (third, fourth) = (try reader.readUInt64(), try reader.readUInt64())
    }

    /// - Returns: `nil` unless there are 32 bytes.
    public init?(bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        var reader = ByteReader(bytes)
        // discarded: any 32 bytes are a digest
        try? self.init(reading: &reader)
    }

    /// - Returns: `nil` unless there are 64 hexadecimal digits.
    public init?(hex: String) { self.init(bytes: Hex.decode(hex) ?? []) }

    public func encode(into writer: inout ByteWriter) { writer.append(first, second, third, fourth) }

    /// One byte of the digest, for spreading digests over buckets.
    public var bucket: UInt8 { UInt8(truncatingIfNeeded: first) }

    public var bytes: [UInt8] {
        var writer = ByteWriter(reserving: Self.byteCount)
        encode(into: &writer)
        return writer.bytes
    }

    /// 64 hexadecimal digits in lower case, as `sha256sum` prints them.
    public var description: String { Hex.encode(bytes) }

    /// One word of a digest is as good as all of it.
    public func hash(into hasher: inout Hasher) { hasher.combine(first) }

    public static func < (left: ContentDigest, right: ContentDigest) -> Bool {
        (left.first, left.second, left.third, left.fourth) < (right.first, right.second, right.third, right.fourth)
    }
}

/// A piece of a heap's contents. Every member keeps it as a file, beside the log.
public struct Chunk: Sendable, Hashable {
    /// The digest of its bytes.
    public typealias ID = ContentDigest

    /// The sizes that log, snapshots and messages permit, in bytes.
    public static let sizes = 1...(4 << 20)

    public let id: ID
    /// In bytes.
    public let size: Int

    public init(id: ID, size: Int) {
        self.id = id
        self.size = size
    }
}
