public import Raft

/// The free space that a new log segment must leave, since only a snapshot can shorten the log
/// (docs/internals/storage.md#space-for-the-next-snapshot). It is checked on the disk's thread, just before the segment
/// is made. Sizes are in bytes.
public struct SnapshotReserve: Sendable {
    /// The amounts of free space at which the segment is withheld. With less, no snapshot fits anyway.
    private let withheld: Range<UInt64>

    /// `nil` if withholding the segment gains nothing.
    /// - Parameters:
    ///   - stateBytes: the size of the state in memory, which is more than that of its snapshot.
    ///   - queuedBytes: of the entries that are not applied or not written yet.
    ///   - isFreeing: true if files are being removed, or can be without a snapshot.
    ///   - hasQuota: true if a write has failed although the file system reports enough space.
    public init?(
        _ log: SegmentedLog, _ snapshots: Snapshots, stateBytes: UInt64, queuedBytes: UInt64, isFreeing: Bool,
        hasQuota: Bool
    ) {
        guard !snapshots.isFutile, log.isWorthCompacting || isFreeing else { return nil }
        // The free space is unknown, so all that the node frees after a failed snapshot is kept for the next attempt.
        if hasQuota, snapshots.isRetrying {
            withheld = 0..<UInt64.max
            return
        }
        let segment = log.settings.segmentSize
        let last = snapshots.newest?.size ?? 0
        // An entry may add its bytes to the state, and again to the history.
        let snapshot = min(stateBytes, last + 2 * log.bytes(after: snapshots.newestIndex))
        // The state may grow by what the current and the new segment take.
        let growth = 2 * segment + queuedBytes
        // A snapshot starts early, so that the log can grow while it is written.
        let lead = snapshots.isWriting ? 0 : snapshot / 4
        withheld = (isFreeing ? 0 : min(last, stateBytes))..<segment + snapshot + growth + lead
    }

    /// - Parameter freeBytes: includes the part of a snapshot that has been written.
    public func admitsSegment(freeBytes: UInt64) -> Bool { !withheld.contains(freeBytes) }
}

extension SegmentedLog {
    /// The least ``room`` that a node needs to accept entries without a next segment.
    public var minimumRoom: UInt64 { min(1 << 20, settings.segmentSize / 8) }

    /// True if entries that wait for a slow disk would grow the log beyond its prepared space, into the reserve.
    /// - Parameter spareBytes: the space that the node does not need otherwise. Only a part counts, since it was
    ///   measured before the batch in flight.
    public func isOverrun(byQueuedBytes queued: Int, spareBytes: UInt64) -> Bool {
        UInt64(queued) > max(room, minimumRoom) + spareBytes / 4
    }

    /// False if the closed segments are tiny, like the first one of a new node.
    public var isWorthCompacting: Bool { closedBytes >= minimumRoom }
}
