public import Raft
public import StateMachine

/// A request that moves the bytes of a heap.
public enum ContentsRequest: Sendable {
    /// Names an upload or a download that takes several requests. The owner chooses it, and says when it is over.
    public typealias Transfer = UInt64

    /// A whole upload of at most one chunk; answered by its outcome.
    /// - Parameter 1: a put of contents, without its chunks.
    case store([UInt8], Operation, key: IdempotencyKey?)
    /// The next chunk of an upload; answered by `Answer.done` once a majority holds it.
    case add([UInt8], to: Transfer)
    /// Logs an upload all of whose chunks were answered so; answered by its outcome.
    case finish(Transfer, digest: ContentDigest, Operation, key: IdempotencyKey?)
    /// Spares these chunks from sweeps until the transfer is over.
    case keep([Chunk], for: Transfer)
    /// Answered by `Answer.bytes`, checked against the digest, from this disk or another member's.
    case read(Chunk.ID)
    case end(Transfer)
}

/// Work on the bytes of a chunk that takes too long for the replica's thread.
public enum ChunkJob: Sendable {
    case digest([UInt8])
    /// `ChunkFile.read`, and the digest if it `isChecked`.
    case read(Chunk.ID, isChecked: Bool)

    public enum Result: Sendable {
        case bytes([UInt8], ContentDigest?)
        case unreadable(reason: String)
    }

    /// Does the work, on any thread.
    public func perform(in image: some DirectoryImage, digest: ([UInt8]) -> ContentDigest) -> Result {
        switch self {
        case .digest(let bytes): return .bytes(bytes, digest(bytes))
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
