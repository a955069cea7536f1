import Bytes
public import DataFiles

/// The contents of a heap as the state knows them: a list of chunks. Their bytes lie beside the log.
public struct Manifest: Sendable, Equatable {
    /// The most chunks of one heap: an entry that names them all is applied at once.
    public static let maximumChunks = 32_768
    /// The longest media type, in bytes.
    public static let maximumTypeCount = 255
    /// The memory that a node spends on each chunk of a list, in bytes: here, and in the books of its folder.
    public static let chunkOverhead = 192

    /// In their order; one may stand many times.
    public let chunks: [Chunk]
    /// Of all bytes; `nil` for contents that were joined of several heaps.
    public let digest: ContentDigest?
    /// The media type: printable ASCII, empty if none was given.
    public let type: [UInt8]
    /// In bytes.
    public let size: UInt64

    public init(chunks: [Chunk] = [], digest: ContentDigest? = nil, type: [UInt8] = []) {
        self.chunks = chunks
        self.digest = digest
        self.type = type
        size = chunks.reduce(0) { $0 + UInt64($1.size) }
    }

    public static func isType(_ text: [UInt8]) -> Bool {
        text.count <= maximumTypeCount && text.allSatisfy { (0x20...0x7E).contains($0) }
    }

    /// The media type to tell a client.
    public var mediaType: String { type.isEmpty ? "application/octet-stream" : String(decoding: type, as: UTF8.self) }

    /// About how many bytes of memory it takes.
    var byteCount: Int { type.count + chunks.count * Manifest.chunkOverhead }

    /// Some of the bytes of a chunk.
    public struct Extent: Sendable, Equatable {
        public let chunk: Chunk
        public let range: Range<Int>
    }

    /// The extents that make up a range of the bytes, as far as there are any.
    /// - Complexity: O(chunks).
    public func extents(of range: Range<UInt64>) -> [Extent] {
        var end: UInt64 = 0
        return chunks.compactMap { chunk in
            let start = end
            end += UInt64(chunk.size)
            let shared = range.clamped(to: start..<end)
            guard !shared.isEmpty else { return nil }
            return Extent(chunk: chunk, range: Int(shared.lowerBound - start)..<Int(shared.upperBound - start))
        }
    }
}

// The bytes of a manifest: count, each chunk as digest 32 and size (varint); u8 (0: no digest), digest 32 if it is 1; type (length, bytes).
extension Manifest: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        Counted(chunks).encode(into: &writer)
        digest.encode(into: &writer)
        type.encode(into: &writer)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let count = try reader.readCount(minimumSize: ContentDigest.byteCount + 1)
        guard count <= Manifest.maximumChunks else { throw .malformed("a heap of \(count) chunks") }
        var chunks: [Chunk] = []
        for _ in 0..<count { chunks.append(try Chunk(reading: &reader)) }
        let digest = try reader.readFlag() ? try ContentDigest(reading: &reader) : nil
        let type = try reader.readLengthPrefixedBytes(maxCount: Manifest.maximumTypeCount)
        guard Manifest.isType(type) else { throw .malformed("a media type is not printable ASCII") }
        self.init(chunks: chunks, digest: digest, type: type)
    }
}
