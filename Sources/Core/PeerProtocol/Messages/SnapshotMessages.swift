public import Raft

/// A chunk of a snapshot for a follower that needs entries which the log no longer holds (thesis 5.2). `position`, `size` and `checksum`
/// identify the snapshot: an interrupted transfer continues with the same one at the follower's offset.
public struct InstallSnapshot: Sendable, Equatable {
    /// The last entry that the snapshot covers.
    public let position: LogPosition
    /// Bytes of the whole stream.
    public let size: UInt64
    /// CRC-32C of the whole stream.
    public let checksum: UInt32
    /// The position of `bytes` in the stream.
    public let offset: UInt64
    /// At most 1 MiB.
    public let bytes: [UInt8]

    public init(position: LogPosition, size: UInt64, checksum: UInt32, offset: UInt64, bytes: [UInt8]) {
        self.position = position
        self.size = size
        self.checksum = checksum
        self.offset = offset
        self.bytes = bytes
    }
}

public enum InstallSnapshotResponse: Sendable, Equatable {
    /// Everything before `offset` is durable: the piece wanted next.
    case received(offset: UInt64)
    /// The follower's log is durable up to this index or beyond.
    case installed(LogIndex)
    /// The request's term is over; the header tells the new one.
    case staleTerm
    /// The recipient's disk is full: the piece was not kept.
    case noSpace
}
