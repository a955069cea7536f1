public import DataFiles
public import Raft

/// Work on the bytes of a chunk that takes too long for the event loop.
public enum ChunkJob: Sendable {
    case digest([UInt8])
    /// `ChunkFile.read`, and the digest if it `isChecked`.
    case read(Chunk.ID, isChecked: Bool)
    indirect case archive(ArchiveJob)

    public enum Result: Sendable {
        case bytes([UInt8], ContentDigest?)
        case unreadable(reason: String)
        indirect case archive(ArchiveJob.Result)
    }

    /// Does the work, on any thread.
    public func perform(in image: some DirectoryImage, digest: ([UInt8]) -> ContentDigest) -> Result {
        switch self {
        case .digest(let bytes): return .bytes(bytes, digest(bytes))
        case .archive(let job): return .archive(job.perform(in: image, digest: digest))
        case .read(let id, let isChecked):
            do {
                let bytes = try ChunkFile.read(id, from: image)
                return .bytes(bytes, isChecked ? digest(bytes) : nil)
            } catch {
                return .unreadable(reason: error.reason)
            }
        }
    }
}

extension ChunkJob.Result {
    /// The bytes, unless their digest is known to differ from the chunk's.
    func bytes(of id: Chunk.ID) -> [UInt8]? {
        if case .bytes(let bytes, let digest) = self, digest ?? id == id { bytes } else { nil }
    }
}
