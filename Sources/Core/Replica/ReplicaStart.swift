import Bytes
import Chunks
import Compaction
import DataFiles
public import Formation
public import Raft
public import StateMachine

/// The state from which a replica starts, as recovery found it.
public struct ReplicaStart: Sendable {
    public let identity: Identity
    public let formation: Formation
    public let hardState: HardState
    public let log: SegmentedLog
    public let stateMachine: StateMachine
    public let commitIndex: LogIndex
    public let recordedCluster: ClusterID
    /// The cluster in which this node was a member with another disk, which is lost.
    public let formerCluster: ClusterID
    /// The address of the node that has invited this one to `formerCluster`.
    let inviter: String?
    /// See ``Takeover/hasData``.
    let hasData: Bool
    /// See ``SuspensionFile``.
    let isSuspended: Bool
    /// See ``RemovalFile``.
    let wasRemoved: Bool
    /// See ``ConflictsFile``.
    let conflicts: [PeerConflict]
    /// The format in `FORMAT` once the repairs are done.
    let diskFormat: DiskFormat
    /// Operations to be performed before the replica starts: they cut a torn tail and remove leftovers of a crash.
    public let repairs: [DiskOperation]
    /// The place where a torn tail is cut, for the log messages.
    public let tornTail: Recovery.TornTail?
    let snapshot: Snapshots.Stored?
    let chunks: ChunkLedger
    let engineLog: RaftLog
    let configurations: [(index: LogIndex, configuration: Configuration)]

    /// Reads a data directory: loads the newest snapshot, verifies the whole log, applies what is known to be committed, keeps the tail
    /// for the engine.
    ///
    /// Entries beyond the highest commit index on disk are not applied: they may be truncated yet, and a state machine cannot undo.
    /// - Parameters:
    ///   - cluster: as `FORMAT` tells it
    ///   - formerCluster: the same
    ///   - inviter: the same
    ///   - diskFormat: the same
    /// - Throws: `RecoveryFailure` when something is damaged or cannot be read.
    public static func recover(
        identity: Identity, formation: Formation, cluster: ClusterID, formerCluster: ClusterID = .none,
        inviter: String? = nil,
        diskFormat: DiskFormat = .oldestWritable,
        image: some DirectoryImage, settings: SegmentedLog.Settings
    ) throws(RecoveryFailure) -> ReplicaStart {
        var found = try FoundSnapshot.find(in: image, cluster: cluster)
        var replay = Replay(found.takeState())
        let recovery = try SegmentedLog.recover(
            from: image, clusterID: cluster, settings: settings, snapshot: found.newest?.forLog
        ) { entries, commitIndex in
            replay.add(entries, commitIndex: commitIndex)
        }
        // `FORMAT` names a cluster only once the entry that made it, the log's first, is committed and durable.
        let founding = cluster == .none ? 0 : min(1, recovery.lastPosition.index)
        let commitIndex = max(recovery.commitIndex, founding, found.newest?.stored.position.index ?? 0)
        replay.finish(commitIndex: commitIndex)
        if let unreadable = replay.unreadable { throw corruption(unreadable, in: recovery.log) }
        if let unknown = replay.stateMachine.unknownEntry { throw .newer("\(unknown)") }
        let hardState = try readHardState(image, last: recovery.lastPosition)
        // Before the node sends anything: the earliest releases skip entries that they do not know, and must be locked out.
        let raised = max(diskFormat, .oldestWritable)
        let format = FormatFile(
            nodeID: identity.nodeID, instance: identity.instance, clusterID: cluster, diskFormat: raised)
        let closing = raised > diskFormat ? format.operations() : []
        let (chunks, chunkRepairs) = try Result { [state = replay.stateMachine] () throws(DiskReadFailure) in
            try ChunkLedger.recover(from: image, state)
        }.mapError(RecoveryFailure.disk).get()
        let isSuspended = try Result { () throws(DiskReadFailure) in try SuspensionFile.exists(in: image) }
            .mapError(RecoveryFailure.disk).get()
        let wasRemoved = try Result { () throws(DiskReadFailure) in try image.size(of: RemovalFile.path) != nil }
            .mapError(RecoveryFailure.disk).get()
        return ReplicaStart(
            identity: identity, formation: formation, hardState: hardState, log: recovery.log,
            stateMachine: replay.stateMachine, commitIndex: commitIndex, recordedCluster: cluster,
            formerCluster: formerCluster, inviter: inviter, hasData: replay.hasData, isSuspended: isSuspended,
            wasRemoved: wasRemoved, conflicts: try ConflictsFile.read(from: image), diskFormat: raised,
            repairs: found.repairs + recovery.repairs + (try MetaFile.repairs(in: image)) + chunkRepairs + closing,
            tornTail: recovery.tornTail,
            snapshot: found.newest?.stored, chunks: chunks,
            engineLog: replay.engineLog, configurations: replay.configurations)
    }

    private static func corruption(_ unreadable: Replay.Unreadable, in log: SegmentedLog) -> RecoveryFailure {
        let place = log.read(from: unreadable.position.index, maxBytes: 0)
        return .corruption(
            CorruptionError(
                path: place?.path ?? SegmentedLog.directory, offset: place?.offset ?? 0,
                reason: "the configuration \(unreadable.position) cannot be read: \(unreadable.reason)"))
    }

    private static func readHardState(
        _ image: some DirectoryImage, last: LogPosition
    ) throws(RecoveryFailure) -> HardState {
        let state = try MetaFile.read(from: image)
        do throws(CorruptionError) {
            return try MetaFile.verify(state, against: last)
        } catch {
            throw .corruption(error)
        }
    }
}

extension ReplicaStart {
    /// True if this node may follow `--join`: not one that was a member before, so that a removed node does not add itself again. A log that
    /// begins with a snapshot counts as a member's.
    var mayJoin: Bool {
        engineLog.base.index == 0
            && !configurations.contains { $0.configuration.isMember(identity.instance) }
    }

    /// The state with every entry of the log applied, committed or not: only for recovery without a majority.
    public func stateOfWholeLog() -> StateMachine {
        var state = stateMachine
        while let entry = engineLog.entry(at: state.lastApplied + 1) { state.apply(entry) }
        return state
    }
}

/// The state and the log during recovery: committed entries are applied as they are read, the others are kept for the engine.
private struct Replay {
    /// A configuration whose checksum is right and which cannot be decoded.
    struct Unreadable {
        let position: LogPosition
        let reason: CodecFailure
    }

    var stateMachine: StateMachine
    var engineLog: RaftLog
    var configurations: [(index: LogIndex, configuration: Configuration)] = []
    /// The first one.
    private(set) var unreadable: Unreadable?
    /// True unless the log is complete and has only housekeeping entries.
    private(set) var hasData: Bool
    /// The entries that were read and are not known to be committed.
    private var tail = Deque<LogEntry>()

    init(_ snapshot: StateMachine?) {
        hasData = snapshot != nil
        stateMachine = snapshot ?? StateMachine()
        engineLog = RaftLog(base: snapshot?.position ?? .zero)
        if snapshot != nil { configurations = [(stateMachine.configurationIndex, stateMachine.configuration)] }
    }

    mutating func add(_ entries: [LogEntry], commitIndex: LogIndex) {
        for entry in entries {
            tail.append(entry)
            hasData = hasData || !entry.isHousekeeping
            if entry.kind == .configuration { note(entry) }
        }
        apply(through: commitIndex)
    }

    mutating func finish(commitIndex: LogIndex) {
        apply(through: commitIndex)
        for entry in exchange(&tail, with: []) { engineLog.append(entry) }
    }

    private mutating func apply(through commitIndex: LogIndex) {
        while let entry = tail.first, entry.index <= commitIndex {
            stateMachine.apply(entry)
            engineLog.noteOnDisk(entry.position)
            tail.removeFirst()
        }
        // discarded: no watch reads the evicted changes yet, so they are freed here
        if stateMachine.historyStatus.evictedBytes > 1 << 20 { _ = stateMachine.releaseHistory(before: .max) }
    }

    private mutating func note(_ entry: LogEntry) {
        do throws(CodecFailure) {
            configurations.append((entry.index, try ConfigurationCodec.decode(entry.payload)))
        } catch {
            unreadable = unreadable ?? Unreadable(position: entry.position, reason: error)
        }
    }
}
