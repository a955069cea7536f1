public import DataFiles
import Glibc
import Raft

/// A folder of chunk files that no node runs on: that of a backup, or `contents/` of a directory in the making.
public struct ChunkFolder {
    public let path: String
    private let executor: DiskExecutor

    /// - Throws: if there is no such folder.
    public init(_ path: String) throws(DiskFailure) {
        self.path = path
        executor = try DiskExecutor(directory: path, keepsFilesOpen: false)
    }

    /// True if there is a file of the chunk's name and size.
    public func has(_ chunk: Chunk) -> Bool {
        var status = stat()
        return stat(path(of: chunk), &status) == 0 && status.st_size == chunk.size
    }

    /// The bytes of a chunk's file, unchecked.
    public func read(_ chunk: Chunk) throws(DiskFailure) -> [UInt8] {
        let file = try OpenFile(path(of: chunk), fullPath: path(of: chunk), flags: O_RDONLY)
        return try FileReader.bytes(of: file, offset: 0, count: chunk.size, path: path(of: chunk))
    }

    /// Writes a chunk, which has its name only when it is whole. That is durable after ``sync()``.
    public func write(_ bytes: [UInt8], as chunk: Chunk) throws(DiskFailure) {
        let unfinished = "new-\(UInt64.random(in: 0 ... .max))"
        defer { unlink("\(path)/\(unfinished)") }
        try executor.perform([
            .create(path: unfinished), .write(path: unfinished, offset: 0, bytes: bytes),
            .rename(from: unfinished, to: "\(chunk.id)"),
        ]).get()
    }

    /// Takes over the file of another folder: by a second name where the file system allows, so that it needs no space.
    public func link(_ chunk: Chunk, from other: ChunkFolder) throws(DiskFailure) {
        if Glibc.link(other.path(of: chunk), path(of: chunk)) != 0 { try write(try other.read(chunk), as: chunk) }
    }

    public func sync() throws(DiskFailure) { try PrivateFolder.syncFileSystem(of: path) }

    private func path(of chunk: Chunk) -> String { "\(path)/\(chunk.id)" }
}
