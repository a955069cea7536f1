import Bytes
import CLinux
import DataFiles
import Glibc
public import Raft
public import StateMachine

/// A new cluster of one node that continues with the state of another cluster: for restoring a backup, and for recovery without a majority.
public struct SuccessorCluster {
    /// The distance from the last known revision if the clock is of no use. It covers 11 days at 1,000 writes a second.
    public static let defaultRevisionBump: LogIndex = 1_000_000_000
    /// 2026-01-01T00:00:00Z in Unix seconds.
    private static let epoch: Int = 1_767_225_600
    /// Keeps revisions below 2^53, which JavaScript clients need, whatever the clock shows.
    private static let maximumClock: LogIndex = 1 << 52

    public let clusterID: ClusterID
    /// The position after which its log goes on.
    public let position: LogPosition
    private let identity: Identity
    private let state: StateMachine

    /// - Parameters:
    ///   - address: the node's cluster address, `host:port`.
    ///   - last: the last entry, and the highest term, that is known of the old cluster; `state` is not behind it.
    ///   - revisionBump: the least distance of the new log from `last`.
    ///   - keepsEtcdHistory: true for a state that was imported from etcd, whose revision and history stay as they are.
    public init(
        of nodeID: String, at address: String, continuing state: StateMachine, after last: LogPosition,
        revisionBump: LogIndex? = nil, keepsEtcdHistory: Bool = false
    ) {
        identity = Identity(nodeID: nodeID, instance: .random())
        clusterID = .random()
        let configuration = Configuration(
            clusterID: clusterID,
            members: [Member(number: 1, nodeID: nodeID, address: address, instance: identity.instance)])
        let index: LogIndex = keepsEtcdHistory ? last.index + 1 : Self.index(after: last.index, bump: revisionBump)
        position = LogPosition(index: index, term: last.term + 1)
        self.state =
            keepsEtcdHistory
            ? state.rebasedKeepingEtcdHistory(to: position, configuration: configuration)
            : state.rebased(to: position, configuration: configuration)
    }

    /// The microseconds since 2026. No cluster commits entries that fast, so this exceeds the revisions and fencing
    /// tokens of the old cluster, and of every earlier successor. A default bump on top of it would repeat them.
    private static func index(after last: LogIndex, bump: LogIndex?) -> LogIndex {
        var time: timespec = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        let clock: LogIndex = min(
            LogIndex(clamping: (time.tv_sec - epoch) * 1_000_000 + time.tv_nsec / 1000), maximumClock)
        return max(clock, last + (bump ?? (clock > last ? 1 : defaultRevisionBump)))
    }

    /// Writes the node's directory, durably, in place of one that an earlier attempt left there. Use a temporary name: no node may start on
    /// the directory before this has returned.
    /// - Parameter fill: puts the chunks of heaps into its `contents/`.
    /// - Throws: if it cannot be written whole; then nothing is left of it.
    public func write(into directory: String, fill: (ChunkFolder) throws(DiskFailure) -> Void = { _ in })
        throws(DiskFailure)
    {
        do throws(DiskFailure) {
            try fill(SuccessorCluster.prepare(directory))
            try finish(directory)
        } catch {
            // discarded: that it could not be written says more
            try? PrivateFolder.remove(directory)
            throw error
        }
    }

    /// The first step of ``write(into:fill:)``: creates the directory, or empties it.
    public static func prepare(_ directory: String) throws(DiskFailure) -> ChunkFolder {
        try PrivateFolder.makeAll(directory)
        try PrivateFolder.clear(directory)
        try PrivateFolder.make("\(directory)/\(ChunkFile.directory)")
        return try ChunkFolder("\(directory)/\(ChunkFile.directory)")
    }

    /// The last step of ``write(into:fill:)``.
    public func finish(_ directory: String) throws(DiskFailure) {
        try DirectoryRewrite.write(state, identity: identity, term: position.term, into: directory)
        try PrivateFolder.giveToOwnerOfParent(directory)
    }
}

/// Makes a data directory out of a state: a restore from a backup, or a recovery of what one survivor has.
///
/// The new directory holds the state as a snapshot, and a log that goes on behind it.
public enum DirectoryRewrite {
    /// Writes a new data directory, durably. A crash in the middle leaves one without `FORMAT`, which no node starts on: give it its
    /// final name only when this has returned.
    /// - Parameters:
    ///   - state: rebased to the position and the configuration that the node shall begin with.
    ///   - identity: a member of that configuration; its instance must be new, or its other directory would count as the same node.
    ///   - term: the node's current term; at least that of the state's position.
    ///   - directory: made here, of mode 0700. Its parent must be there.
    /// - Throws: what the disk refuses, also when the directory holds something.
    /// - Complexity: O(bytes of the state); memory for a MiB
    public static func write(
        _ state: StateMachine, identity: Identity, term: Term, into directory: String
    ) throws(DiskFailure) {
        invariant(state.position.term <= term, "term \(term) is before the state, which is at \(state.position)")
        invariant(
            state.configuration.member(of: identity.instance)?.nodeID == identity.nodeID,
            "\(identity.nodeID) is not a member of the new cluster's initial configuration")
        try PrivateFolder.make(directory)
        for name in [SegmentedLog.directory, SnapshotFile.directory] { try PrivateFolder.make("\(directory)/\(name)") }
        let executor = try DiskExecutor(directory: directory, keepsFilesOpen: false)
        try write(SnapshotEncoder(state), of: state.position, in: directory, with: executor)
        var operations = emptyLog(behind: state.position, of: state.configuration.clusterID)
        operations += MetaFile.operations(for: HardState(currentTerm: term, votedFor: nil))
        operations += PeersFile.operations(for: state.configuration.members)
        let format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: state.configuration.clusterID,
            diskFormat: max(state.diskFormat, .oldestWritable))
        try perform(operations + format.operations(), with: executor)
    }

    private static func write(
        _ encoder: SnapshotEncoder, of position: LogPosition, in directory: String, with executor: DiskExecutor
    ) throws(DiskFailure) {
        var encoder = encoder
        let path = SnapshotFile.path(of: position, isReceived: false)
        try perform([.create(path: path)], with: executor)
        let file: OpenFile = try OpenFile("\(directory)/\(path)", fullPath: "\(directory)/\(path)", flags: O_RDONLY)
        defer { withExtendedLifetime(file) {} }
        var offset: UInt64 = 0
        while let bytes = encoder.next() {
            try perform([.write(path: path, offset: offset, bytes: bytes)], with: executor)
            // The disk works while the next frame is encoded, so little is left for the fsync.
            writeback_start(file.descriptor, Int64(offset), Int64(bytes.count))
            offset += UInt64(bytes.count)
        }
        try perform([.sync(path: path), .syncDirectory(path: SnapshotFile.directory)], with: executor)
    }

    /// A log that holds nothing and goes on after `position`.
    private static func emptyLog(behind position: LogPosition, of cluster: ClusterID) -> [DiskOperation] {
        var log = SegmentedLog(clusterID: cluster, settings: SegmentedLog.Settings())
        return log.reset(to: position, commitIndex: position.index)
    }

    private static func perform(_ operations: [DiskOperation], with executor: DiskExecutor) throws(DiskFailure) {
        _ = try executor.perform(operations).get()
    }
}
