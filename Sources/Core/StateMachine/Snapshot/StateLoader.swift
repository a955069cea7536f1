import Bytes
import Raft

/// Puts a state together from the frames of a snapshot, and refuses what no state can be.
struct StateLoader: Sendable {
    private var state: StateMachine
    /// The numbers of items of all parts, as the head tells them.
    private var counts: [Int] = []
    /// The part of the frame before.
    private var part: StateMachine.Part?

    /// True once only the head, the tokens and the lists of chunks are kept.
    private(set) var isOutline: Bool = false

    private var keys = KeyValueStore.Loader()
    private var revisions = KeyRevisions.Loader()
    private var retries = RetryTable.Loader()
    private var sessionLogs = SessionLogs.Loader()
    private var sessionStages: SessionLogs.Loader = SessionLogs.Loader()
    private var heapTags = HeapTags.Loader()

    /// - Parameter state: an empty one, whose limits hold.
    init(_ state: StateMachine) { self.state = state }

    mutating func restoreHead(from reader: inout ByteReader) throws(ByteReader.Failure) {
        counts = try state.restoreHead(from: &reader)
    }

    /// Takes all items of a frame.
    mutating func restore(
        _ part: StateMachine.Part, from reader: inout ByteReader
    ) throws(ByteReader.Failure) {
        guard self.part.map({ $0.rawValue <= part.rawValue }) ?? true else {
            throw .malformed("a frame of kind \(part.rawValue) is out of order")
        }
        if isOutline, ![.tokens, .heapContents, .backups].contains(part) { return try reader.skip(reader.remaining) }
        if part != self.part { finishKeys() }
        self.part = part
        while !reader.isAtEnd { try restoreItem(of: part, from: &reader) }
    }

    private mutating func restoreItem(
        of part: StateMachine.Part, from reader: inout ByteReader
    ) throws(ByteReader.Failure) {
        let (now, end) = (state.clock.now, state.position.index)
        switch part {
        case .members: try state.members.restore(from: &reader)
        case .keys: try keys.restore(from: &reader, end: end)
        case .retrySessions: try retries.restoreSession(from: &reader, now: now)
        case .retryOutcomes: try retries.restoreOutcome(from: &reader)
        case .idempotencyTable: try state.idempotencyTable.restore(from: &reader, now: now)
        case .keyEvents: try state.history.restoreKeyEvent(from: &reader, state.keys, end: end)
        case .sessionLogs: try sessionLogs.restore(from: &reader, end: end)
        case .sessionStages: try sessionStages.restore(from: &reader, end: end, isStage: true)
        case .heapTags: try heapTags.restore(from: &reader)
        case .resourceChanges: try state.history.restoreResourceChange(from: &reader, end: end)
        case .mcpSessions: try state.mcpSessions.restore(from: &reader, now: now, end: end)
        case .tokens: try state.tokens.restore(from: &reader, end: end)
        case .leases: try state.leases.restore(from: &reader, end: end)
        case .heapContents: try state.contents.restore(from: &reader, end: end)
        case .keyLives: try state.keys.restoreLife(from: &reader)
        case .keyRevisions: try revisions.restore(from: &reader)
        case .alarms: try state.alarms.restore(from: &reader)
        case .backups: try state.backups.restore(from: &reader)
        case .settings: try state.settings.restore(from: &reader)
        case .purges: state.purges = try PurgeState(reading: &reader, end: end)
        case .changeOrder: state.changeOrder.advance(to: try reader.readUInt64())
        case .removedDisks: try state.removedDisks.restore(from: &reader)
        case .keyTicks: try state.leases.keyClock.restoreTick(from: &reader, end: end)
        case .keyRenewals: try state.leases.keyClock.restoreRenewal(from: &reader, end: end)
        case .diskFormat: state.diskFormat = try DiskFormat(reading: &reader)
        }
    }

    /// The number of keys according to the head.
    var keyCount: Int { counts[1] }
    var sessionCount: Int { counts[6] }

    /// Drops everything but what ``SnapshotOutline`` needs, and skips it from here on.
    mutating func reduceToOutline() {
        var reduced = StateLoader(StateMachine())
        reduced.state.position = state.position
        reduced.state.lastTimestamp = state.lastTimestamp
        reduced.state.configuration = state.configuration
        reduced.state.contents = state.contents
        reduced.state.backups = state.backups
        reduced.state.tokens = state.tokens
        reduced.counts = counts
        reduced.isOutline = true
        self = reduced
    }

    /// The changes of keys are read with the help of the keys, which must be there by then.
    private mutating func finishKeys() {
        if part == .keys { state.keys = keys.finish() }
    }

    /// The whole state; the loader is empty then, so that the state is shared with nobody.
    /// - Parameter hash: the one that the writer of the snapshot has kept while it applied entries.
    mutating func finish(hash: StateHash) throws(ByteReader.Failure) -> StateMachine {
        guard !isOutline else { return state }
        finishKeys()
        state.history.revisions = revisions.finish(state.keys.map)
        state.retries = retries.finish()
        state.sessionLogs = try sessionLogs.finish()
        state.sessionStages = SessionStages(logs: try sessionStages.finish())
        state.sessionStages.handOverBlocks(to: &state.sessionLogs.archive)
        state.heapTags = heapTags.finish()
        state.leases.finishRestoring()
        state.mcpSessions.news = RecentChanges(after: state.position.index)
        state.changedSessionLogs = RecentChanges(after: state.position.index)
        guard state.itemCounts == counts else {
            throw .malformed("the snapshot has \(state.itemCounts) items of its parts, its head says \(counts)")
        }
        guard hash == state.hash else {
            throw .malformed(
                """
                the state has hash \(state.hash), but its writer recorded \(hash): it was corrupted in memory before \
                it was written. Test the memory of that machine, remove the node from the cluster, and add it again \
                with an empty data directory
                """)
        }
        defer { self = StateLoader(StateMachine()) }
        return state
    }
}
