import Chunks
import Compaction
import Raft
import StateMachine

/// The removal of log segments and snapshots ahead of schedule, for a purge or after the state has shrunk.
struct Cleanup {
    /// A log that grows by less between two checks is quiet.
    fileprivate static let quietBytes: UInt64 = 1 << 20

    /// The entry that no segment may contain, and that every snapshot must cover; `nil` if there is nothing to do.
    fileprivate(set) var target: LogIndex?
    /// The index that the next snapshot must cover.
    fileprivate(set) var snapshotIndex: LogIndex = 0
    /// Followers that need the log before this index have stalled, and get a snapshot instead.
    fileprivate(set) var releasedIndex: LogIndex = 0
    /// The index from which the log is kept for followers, and the time since which it has not advanced.
    fileprivate var retained: (index: LogIndex, since: Instant)?
    /// The largest size of the state since the last cleanup.
    fileprivate var peakBytes: UInt64?
    fileprivate var lastCheck: (index: LogIndex, at: Instant)?
    var hold: ShippingHold = ShippingHold()
}

extension Replica {
    /// Starts a cleanup if memory or disk hold more than twice the state, and continues one that is running.
    /// - Returns: true while one is running.
    func reclaimSpace(now: Instant) -> Bool {
        let size = UInt64(stateMachine.approximateBytes)
        let stored = snapshots.newest?.size ?? 0
        let peak = max(size, cleanup.peakBytes ?? stored)
        let last = cleanup.lastCheck ?? (stateMachine.lastApplied, now)
        cleanup.peakBytes = peak
        cleanup.lastCheck = last
        if now.milliseconds(since: last.at) >= settings.purge.spaceCheckMilliseconds, cleanup.target == nil {
            cleanup.lastCheck = (stateMachine.lastApplied, now)
            let isQuiet = log.bytes(after: last.index) < Cleanup.quietBytes
            // Before disk format 8, a snapshot with forks is always larger than its state.
            let held = isQuiet ? max(peak, min(peak, stored) + log.bytes(after: 0)) : peak
            if held > 2 * size + settings.purge.slackBytes {
                cleanup.target = stateMachine.lastApplied
                cleanup.peakBytes = size
            }
        }
        guard let target = cleanup.target else { return false }
        guard removeFiles(through: target, now: now) == nil else { return true }
        cleanup.target = nil
        effects.append(.returnMemory)
        return false
    }

    /// Takes the next step towards removing all segments with entries up to `index`, and all snapshots before it. The
    /// step follows from the files, so a restart continues.
    /// - Returns: the reason why some remain; `nil` once their removal is durable.
    func removeFiles(through index: LogIndex, now: Instant) -> String? {
        guard !receiver.isInstalling, raft.persistedIndex >= index else { return "it is writing its log" }
        if log.hasFiles(through: index) { return removeSegments(through: index, now: now) }
        cleanup.retained = nil
        if snapshots.hasFile(before: index) { return "it is sending or writing an older snapshot" }
        if receiver.hasFile, receiver.offset == 0 || receiver.key?.position.index ?? 0 < index {
            if case .taking = receiver.phase { discardReceived() }
            return "it is removing a partly received snapshot"
        }
        let jobs = storage.running.values + storage.stalls.map(\.job)
        return jobs.contains { $0.jobClass == .side } ? "it is removing old files" : nil
    }

    /// The segment ends before the snapshot begins, which must also cover the entries that share it.
    private func removeSegments(through index: LogIndex, now: Instant) -> String {
        guard let end = log.endOfClosedSegment(containing: index) else {
            if log.closeSegment() { wantsSeal = true }
            guard storage.lacksNextSegment else { return "it is starting a new log segment" }
            // A snapshot may free the space.
            cleanup.snapshotIndex = max(cleanup.snapshotIndex, index)
            return "its disk has no space for a new log segment"
        }
        guard let newest = snapshots.newest, newest.position.index >= end else {
            if stateMachine.lastApplied >= end { cleanup.snapshotIndex = max(cleanup.snapshotIndex, end) }
            return snapshots.trouble.map { "it \($0)" } ?? "it is writing a snapshot"
        }
        if chunks.shippedThrough ?? .max < end { return "it keeps its log for continuous backup" }
        let retained = retainedIndex(newest, now: now)
        if cleanup.retained?.index != retained { cleanup.retained = (retained, now) }
        if now.milliseconds(since: cleanup.retained?.since ?? now) >= settings.snapshotTimeoutMilliseconds {
            cleanup.releasedIndex = max(cleanup.releasedIndex, end)
        }
        return retained < end ? "it keeps its log for a member that is catching up" : "it is removing old log segments"
    }
}
