public import Raft

/// The files in `contents/`: one for each chunk, named by its digest. A file gets that name once it is whole and synced.
public enum ChunkFile {
    public static let directory = "contents"
    private static let unfinishedPrefix = "new-"

    /// Relative to the data directory.
    public static func path(of id: Chunk.ID) -> String { "\(directory)/\(id)" }

    /// The chunk that has this name in ``directory``; `nil` for any other file.
    public static func parse(_ name: String) -> Chunk.ID? {
        Chunk.ID(hex: name).flatMap { $0.description == name ? $0 : nil }
    }

    /// True for the name of a file that was being written.
    public static func isUnfinished(_ name: String) -> Bool { name.hasPrefix(unfinishedPrefix) }

    /// The buffer of a slow upload. It counts as unfinished, so the next start removes it.
    public static func spoolPath(number: UInt64) -> String { "\(directory)/\(unfinishedPrefix)spool-\(number)" }

    /// Writes a chunk. Its name is durable after the next sync of ``directory``.
    /// - Parameter number: tells the unfinished file from all others.
    public static func operations(writing bytes: [UInt8], as id: Chunk.ID, number: UInt64) -> [DiskOperation] {
        let unfinished = "\(directory)/\(unfinishedPrefix)\(number)"
        return [
            .create(path: unfinished), .write(path: unfinished, offset: 0, bytes: bytes),
            .sync(path: unfinished),
            .rename(from: unfinished, to: path(of: id)),
        ]
    }

    /// The bytes of a chunk's file, unchecked.
    /// - Throws: also if there is no such file.
    public static func read(_ id: Chunk.ID, from image: some DirectoryImage) throws(DiskReadFailure) -> [UInt8] {
        let path = path(of: id)
        guard let size = try image.size(of: path) else { throw DiskReadFailure(path: path, reason: "it is missing") }
        return try image.read(path, offset: 0, count: min(Int(clamping: size), Chunk.sizes.upperBound))
    }
}
