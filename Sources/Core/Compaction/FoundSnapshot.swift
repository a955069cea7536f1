public import Raft
public import StateMachine

/// The newest snapshot in a data directory, and the cleaning up around it.
public struct FoundSnapshot {
    public struct Newest {
        public let stored: Snapshots.Stored
        /// True if it came from a leader. Then a crash may have come after it got its name and before the log continued behind it.
        let isReceived: Bool
        let cluster: ClusterID

        public var forLog: Recovery.Snapshot {
            Recovery.Snapshot(position: stored.position, isReceived: isReceived, clusterID: cluster)
        }
    }

    public let newest: Newest?
    /// Operations that make durable what was found and remove what a crash left, to be performed before anything relies on it.
    public let repairs: [DiskOperation]
    private var state: StateMachine?

    /// Returns the state of `newest` once. A copy that stayed here would retain every value that a replay replaces.
    public mutating func takeState() -> StateMachine? { state.take() }

    /// Loads the newest snapshot. An older one never takes its place, since the log behind that one is gone.
    /// - Throws: `RecoveryFailure` if the snapshot is damaged, does not hold what its name says, or belongs to another cluster than
    ///   `FORMAT` says
    public static func find(in image: some DirectoryImage, cluster: ClusterID) throws(RecoveryFailure) -> FoundSnapshot
    {
        let names = try RecoveryFailure.reading(try image.names(in: SnapshotFile.directory))
        let snapshots = names.compactMap(SnapshotFile.parse)
        // Of two at one index the received one is newer.
        let newest = snapshots.max {
            ($0.position.index, $0.isReceived ? 1 : 0) < ($1.position.index, $1.isReceived ? 1 : 0)
        }
        let unfinished = [SnapshotFile.writingPath, SnapshotFile.receivingPath].filter {
            names.contains(String($0.dropFirst(SnapshotFile.directory.utf8.count + 1)))
        }
        let leftovers = snapshots.map(\.path).filter { $0 != newest?.path } + unfinished
        let sync = [DiskOperation.syncDirectory(path: SnapshotFile.directory)]
        // What is found may not be durable yet, and the log's repairs may rely on it.
        let repairs =
            (newest == nil ? [] : sync) + (leftovers.isEmpty ? [] : leftovers.map { .remove(path: $0) } + sync)
        let loaded = try newest.map { file throws(RecoveryFailure) in try load(file, image, cluster) }
        return FoundSnapshot(newest: loaded?.snapshot, repairs: repairs, state: loaded?.state)
    }

    private static func load(
        _ file: SnapshotFile, _ image: some DirectoryImage, _ cluster: ClusterID
    ) throws(RecoveryFailure) -> (snapshot: Newest, state: StateMachine) {
        let loaded = try LoadedSnapshot.read(file.path, from: image)
        let state = loaded.stateMachine
        let owner = state.configuration.clusterID
        guard owner != .none else {
            throw .corruption(CorruptionError(path: file.path, offset: 0, reason: "it belongs to no cluster"))
        }
        guard state.position == file.position else {
            throw .corruption(
                CorruptionError(path: file.path, offset: 0, reason: "it is a snapshot at \(state.position)"))
        }
        guard cluster == .none || owner == cluster else {
            throw .corruption(
                CorruptionError(path: file.path, offset: 0, reason: "it belongs to cluster \(owner), not \(cluster)"))
        }
        let snapshot = Newest(
            stored: Snapshots.Stored(
                position: file.position, path: file.path, size: loaded.size, checksum: loaded.checksum),
            isReceived: file.isReceived, cluster: owner)
        return (snapshot, state)
    }
}
