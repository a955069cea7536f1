public import DataFiles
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
    /// Answered by `Answer.blocks`.
    case load([ArchivedBlock])
    /// Spares all chunks of the state at this revision from this node's sweeps, until it is unpinned.
    case pin(revision: UInt64)
    case unpin(revision: UInt64)
}
