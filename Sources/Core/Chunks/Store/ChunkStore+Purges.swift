public import DataFiles

// The store's part in a purge (docs/internals/session-logs.md#purges): the chunks in flight land, and then all garbage
// is deleted.
extension ChunkStore {
    /// The chunks that may still reach the disk, in any order.
    public var chunksInFlight: [Chunk.ID] { fetches.ids + writer.ids }

    public func isInFlight(_ id: Chunk.ID) -> Bool { fetches.isRunning(id) || writer.bytes(of: id) != nil }

    /// Collects all present garbage as soon as possible.
    public func purgeGarbage() {
        ledger.noteGarbageToPurge()
        wake()
    }

    /// The reason why some of that garbage remains; `nil` once its deletion is durable.
    public func purgeObstacle(hasBackupPins: Bool) -> String? {
        guard ledger.hasGarbageToPurge || writer.isRemoving else { return nil }
        if let failure = writer.removalFailure { return "it cannot remove heap contents: \(failure)" }
        if hasBackupPins || !collector.pinnedRevisions.isEmpty { return "a running backup holds deleted heap contents" }
        return "it is removing deleted heap contents, which waits for running uploads and downloads"
    }
}
