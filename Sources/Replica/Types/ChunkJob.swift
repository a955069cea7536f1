public import Raft
import StateMachine

/// Work on the bytes of a chunk that takes too long for the replica's thread.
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

/// The settings for the contents of heaps. Times are in milliseconds, sizes in bytes.
public struct ContentsSettings: Sendable {
    /// The most that the files of chunks may take on this node.
    public var maxSize = UInt64.max
    /// The time between two sweeps while there is garbage, and the same while room is short.
    public var sweepMilliseconds: UInt64 = 600_000
    public var urgentSweepMilliseconds: UInt64 = 5_000
    /// The time without a renewal after which a backup's hold expires.
    public var backupHoldMilliseconds: UInt64 = 240_000
    /// The time without progress after which an upload fails, and the same if the members are known to be out of reach.
    public var uploadTimeoutMilliseconds: UInt64 = 30_000
    public var unreachableMilliseconds: UInt64 = 3_000
    /// The size up to which a chunk travels with the request to hold it.
    public var inlineBytes = 64 << 10
    /// The longest pause of the scrub between two chunks.
    public var scrubPauseMilliseconds: UInt64 = 5_000
}
