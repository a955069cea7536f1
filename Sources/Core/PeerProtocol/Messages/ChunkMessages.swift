public import DataFiles
public import Raft

/// A question about the chunks of heaps. The engine has no part in these.
public enum ChunkRequest: Sendable, Equatable {
    case hold(Hold)
    /// Asks for the bytes of a chunk, if the recipient has them itself.
    case fetch(Chunk.ID)
    /// Asks how much the recipient lacks.
    case inventory
}

/// Asks a member to have a chunk durably, and to keep it until it has applied sweep number `sweep + 2`.
public struct Hold: Sendable, Equatable {
    public let chunk: Chunk
    /// The number of a sweep that is committed; 0 before the first.
    public let sweep: UInt64
    /// True if the member has held the chunk for this upload before, and neither reads nor fetches it again.
    public let isRenewal: Bool
    /// True for a new pack that frees more space than it takes, so that a full member accepts it. It needs disk format 9.
    public let isRewrite: Bool
    /// The bytes of a small chunk; empty if the member is to fetch them.
    public let bytes: [UInt8]

    public init(_ chunk: Chunk, sweep: UInt64, isRenewal: Bool, isRewrite: Bool = false, bytes: [UInt8]) {
        self.chunk = chunk
        self.sweep = sweep
        self.isRenewal = isRenewal
        self.isRewrite = isRewrite && !isRenewal
        self.bytes = bytes
    }
}

/// The answer to a ``ChunkRequest``.
public enum ChunkResponse: Sendable, Equatable {
    /// File, name and folder are synced, and the promise is given.
    case held
    /// The chunk cannot be stored.
    case noRoom(reason: String)
    /// The node does not have what was asked for.
    case missing
    case bytes([UInt8])
    /// The node lacks so many bytes of the chunks that the state at `applied` names.
    case inventory(applied: LogIndex, missingBytes: UInt64)
}
