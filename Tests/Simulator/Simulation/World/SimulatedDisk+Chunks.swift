import Bytes
public import DataFiles

extension ContentDigest {
    /// Stands in for SHA-256, which the simulator does not link.
    public static func simulated(_ bytes: [UInt8]) -> ContentDigest {
        var (digest, writer) = (Digest(), ByteWriter())
        digest.add(bytes)
        writer.append(digest.value, UInt64(bytes.count), 0, 0)
        guard let whole = ContentDigest(bytes: writer.bytes) else { invariantFailure("four words are 32 bytes") }
        return whole
    }
}

extension SimulatedDisk {
    /// The paths of all files in `contents/`, sorted.
    public var chunkPaths: [String] { names.keys.filter { $0.hasPrefix(ChunkFile.directory) }.sorted() }

    /// The chunks that have a file, good or not, sorted.
    public var chunks: [Chunk.ID] { chunkPaths.compactMap(SimulatedDisk.chunk) }

    static func chunk(at path: String) -> Chunk.ID? {
        ChunkFile.parse(String(path.dropFirst(ChunkFile.directory.count + 1)))
    }

    /// True if the right bytes are there under the chunk's name after any crash.
    public func holds(_ id: Chunk.ID) -> Bool {
        durableNames[ChunkFile.path(of: id)].map { ContentDigest.simulated(files[$0].durable) == id } ?? false
    }
}
