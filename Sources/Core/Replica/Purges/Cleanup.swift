import Compaction
import Raft
import StateMachine

/// Removes log segments and snapshots ahead of schedule, for a purge or after the state has shrunk.
struct Cleanup {
    typealias View = PurgeCoordinator.View
    typealias Output = PurgeCoordinator.Output

    /// A log that grows by less than this between two checks is quiet.
    private static let quietBytes: UInt64 = 1 << 20

    /// While space is being reclaimed, no segment may keep this entry and every snapshot must cover it.
    private(set) var target: LogIndex?
    /// The index that the next snapshot must cover.
    private(set) var snapshotIndex: LogIndex = 0
    /// Followers that need the log before this index have stalled, and get a snapshot instead.
    private(set) var releasedIndex: LogIndex = 0
    /// The index from which the log is kept for followers, and the time since which it has not advanced.
    private var retained: (index: LogIndex, since: Instant)?
    /// The largest size of the state since the last cleanup, in bytes.
    private var peakBytes: UInt64?
    /// The last applied index at the previous check of the sizes, and the time of that check.
    private var lastCheck: (index: LogIndex, at: Instant)?

    /// Starts a cleanup if memory or disk hold more than twice the state, and continues one that is running.
    mutating func reclaimSpace(_ view: View, outputs: inout [Output]) {
        let size = UInt64(view.state.approximateBytes)
        let stored = view.snapshots.newest?.size ?? 0
        let peak = max(size, peakBytes ?? stored)
        let last = lastCheck ?? (view.state.lastApplied, view.now)
        peakBytes = peak
        lastCheck = last
        if view.now.milliseconds(since: last.at) >= view.settings.purge.spaceCheckMilliseconds, target == nil {
            lastCheck = (view.state.lastApplied, view.now)
            let isQuiet = view.log.bytes(after: last.index) < Self.quietBytes
            // Before disk format 8, a snapshot with forks is always larger than its state.
            let held = isQuiet ? max(peak, min(peak, stored) + view.log.bytes(after: 0)) : peak
            if held > 2 * size + view.settings.purge.slackBytes {
                target = view.state.lastApplied
                peakBytes = size
            }
        }
        guard let index = target, removeFiles(through: index, view, outputs: &outputs) == nil else { return }
        target = nil
        outputs.append(.returnMemory)
    }

    /// Takes the next step towards removing all segments with entries up to `index`, and all snapshots before it. The
    /// step follows from the files, so a restarted node continues.
    /// - Returns: the reason why some remain; `nil` once their removal is durable.
    mutating func removeFiles(through index: LogIndex, _ view: View, outputs: inout [Output]) -> String? {
        guard !view.receiver.isInstalling, view.persistedIndex >= index else { return "it is writing its log" }
        if view.log.hasFiles(through: index) { return removeSegments(through: index, view, outputs: &outputs) }
        retained = nil
        if view.snapshots.hasFile(before: index) { return "it is sending or writing an older snapshot" }
        if view.receiver.hasFile, view.receiver.offset == 0 || view.receiver.index < index {
            if view.receiver.isIdle { outputs.append(.discardReceivedSnapshot) }
            return "it is removing a partly received snapshot"
        }
        let jobs = view.storage.running.values + view.storage.stalls.map(\.job)
        return jobs.contains { $0.jobClass == .side } ? "it is removing old files" : nil
    }

    /// The segment ends before the snapshot begins, which must also cover the entries that share it.
    private mutating func removeSegments(through index: LogIndex, _ view: View, outputs: inout [Output]) -> String {
        guard let end = view.log.endOfClosedSegment(containing: index) else {
            outputs.append(.closeSegment)
            guard view.storage.lacksNextSegment else { return "it is starting a new log segment" }
            // A snapshot may free the space.
            snapshotIndex = max(snapshotIndex, index)
            return "its disk has no space for a new log segment"
        }
        guard view.snapshots.newestIndex >= end, view.snapshots.newest != nil else {
            if view.state.lastApplied >= end { snapshotIndex = max(snapshotIndex, end) }
            return view.snapshots.trouble.map { "it \($0)" } ?? "it is writing a snapshot"
        }
        if view.shippedIndex < end { return "it keeps its log for continuous backup" }
        if retained?.index != view.retainedIndex { retained = (view.retainedIndex, view.now) }
        if view.now.milliseconds(since: retained?.since ?? view.now) >= view.settings.snapshotTimeoutMilliseconds {
            releasedIndex = max(releasedIndex, end)
        }
        return view.retainedIndex < end
            ? "it keeps its log for a member that is catching up" : "it is removing old log segments"
    }
}
