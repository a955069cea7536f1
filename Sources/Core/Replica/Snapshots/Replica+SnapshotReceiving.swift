import Chunks
import Compaction
import Diagnostics
import PeerProtocol
import Raft
import StateMachine

/// A snapshot that this node is receiving from the leader.
struct SnapshotReceiver {
    /// The identity of a snapshot.
    struct Key: Equatable {
        let position: LogPosition
        let size: UInt64
        let checksum: UInt32
    }

    enum Phase {
        /// Chunks are awaited.
        case taking
        /// A chunk of so many bytes is being written; its sender waits.
        case writing(job: DiskJob.ID, count: Int, header: PeerHeader, token: UInt64)
        /// A worker verifies the file and builds the state.
        case loading(id: UInt64)
        /// The snapshot replaces this node's state as soon as no log job is under way.
        indirect case ready(PreparedSnapshot)
        /// The disk is making it durable; the state has been replaced.
        case installing
        /// The file of one that was given up is being removed.
        case removing(job: DiskJob.ID)
    }

    var key: Key?
    /// The number of bytes that are durable here.
    var offset: UInt64 = 0
    var phase = Phase.taking
    /// The chunks that have arrived while another is being written.
    var queued: [(chunk: InstallSnapshot, header: PeerHeader, token: UInt64)] = []
    /// True while the file for the chunks exists.
    var hasFile = false
    var nextLoad: UInt64 = 1
    /// The reason why the last one could not be taken, and the last index applied at that time.
    var trouble: (reason: String, lacksSpace: Bool, lastApplied: LogIndex)?

    var isInstalling: Bool { if case .installing = phase { true } else { false } }

    /// True while no job uses the file.
    var isDiscardable: Bool {
        switch phase {
        case .taking, .ready: true
        case .writing, .loading, .installing, .removing: false
        }
    }

    /// The number of bytes of the snapshot `key` that are durable here.
    func offset(of key: Key) -> UInt64 { self.key == key ? offset : 0 }

    /// Drops the snapshot. The file is removed when the next one begins.
    /// True from the start of a snapshot's load until it is installed or discarded.
    var isPreparing: Bool {
        switch phase {
        case .loading, .ready: true
        default: false
        }
    }

    mutating func reset() {
        key = nil
        offset = 0
        phase = .taking
    }

    /// The operations that add a chunk to the file, which the first one makes.
    mutating func write(_ bytes: [UInt8]) -> [DiskOperation] {
        var operations: [DiskOperation] = []
        if offset == 0 {
            if hasFile { operations.append(.remove(path: SnapshotFile.receivingPath)) }
            operations.append(.create(path: SnapshotFile.receivingPath))
            hasFile = true
        }
        operations.append(.write(path: SnapshotFile.receivingPath, offset: offset, bytes: bytes))
        operations.append(.sync(path: SnapshotFile.receivingPath))
        return operations
    }

    /// The disk had no space for operation number `completed` of those that `write` returned.
    mutating func writeFailed(_ operations: [DiskOperation], completed: Int) {
        phase = .taking
        let made = operations.firstIndex { if case .create = $0 { true } else { false } }
        // An earlier file may still be there: some file systems need space to remove one.
        if let made, completed <= made { hasFile = completed < made }
    }
}

// MARK: Receiving
//
// Chunks go to a file of their own, each synced before it is acknowledged. A worker verifies the whole and builds the state. Nothing of
// it counts until it is installed.

extension Replica {
    func handleInstallSnapshot(_ chunk: InstallSnapshot, header: PeerHeader, token: UInt64, now: Instant) {
        guard header.recipient == identity.instance else {
            return reply(.refused(.otherInstance), to: header, token: token)
        }
        guard header.term >= raft.currentTerm else { return answer(.staleTerm, to: header, token: token) }
        // Only the engine's own messages begin a new term.
        if header.term == raft.currentTerm { raft.step(.leaderHeard(header), now: now) }
        if isCovered(chunk.position) {
            // The log holds these entries. Once they are durable the leader may continue behind them.
            let isDurable = raft.persistedIndex >= chunk.position.index && !receiver.isInstalling
            return answer(
                isDurable ? .installed(chunk.position.index) : .received(offset: chunk.offset), to: header, token: token
            )
        }
        let key = SnapshotReceiver.Key(position: chunk.position, size: chunk.size, checksum: chunk.checksum)
        // A leader that this node does not know yet asks again.
        let isLed = header.term == raft.currentTerm && raft.leader?.instance == header.sender.instance
        if isLed, case .writing = receiver.phase, !chunk.bytes.isEmpty, receiver.queued.count < SnapshotTransfer.window
        {
            return receiver.queued.append((chunk, header, token))
        }
        guard isLed, case .taking = receiver.phase else {
            return answer(.received(offset: receiver.offset(of: key)), to: header, token: token)
        }
        take(chunk, key, header: header, token: token)
    }

    /// True if the state or the log holds the last entry of the snapshot. Then it brings nothing new, and installing it would remove
    /// entries behind it that may have been acknowledged.
    private func isCovered(_ position: LogPosition) -> Bool {
        position.index <= raft.commitIndex || raft.log.matches(position)
    }

    private func take(_ chunk: InstallSnapshot, _ key: SnapshotReceiver.Key, header: PeerHeader, token: UInt64) {
        // The node's own snapshot and log get the space first.
        guard !snapshots.isRetrying, storage.stalledLogJob == nil else {
            return answer(.noSpace, to: header, token: token)
        }
        if receiver.key != key {
            receiver.reset()
            receiver.key = key
        }
        guard chunk.offset == receiver.offset, !chunk.bytes.isEmpty,
            UInt64(chunk.bytes.count) <= key.size - receiver.offset
        else { return answer(.received(offset: receiver.offset), to: header, token: token) }
        let job = emitJob(.bulk, receiver.write(chunk.bytes))
        receiver.phase = .writing(job: job, count: chunk.bytes.count, header: header, token: token)
    }

    private func answer(_ response: InstallSnapshotResponse, to header: PeerHeader, token: UInt64) {
        reply(.installSnapshot(response), to: header, token: token)
    }

    /// Acknowledges a chunk that is durable, or goes on after the file was removed.
    func chunkWritten(_ job: DiskJob.ID, now: Instant) {
        if case .removing(job) = receiver.phase { (receiver.hasFile, receiver.phase) = (false, .taking) }
        guard case .writing(job, let count, let header, let token) = receiver.phase, let key = receiver.key else {
            return
        }
        receiver.offset += UInt64(count)
        receiver.phase = .taking
        receiver.trouble = nil
        if receiver.offset == key.size {
            receiver.phase = .loading(id: receiver.nextLoad)
            effects.append(
                .loadSnapshot(
                    SnapshotLoad(id: receiver.nextLoad, path: SnapshotFile.receivingPath, ledger: chunks.beginRebase()))
            )
            receiver.nextLoad += 1
        }
        answer(.received(offset: receiver.offset), to: header, token: token)
        takeQueuedChunks(now: now)
    }

    private func takeQueuedChunks(now: Instant) {
        let queued = receiver.queued
        receiver.queued = []
        for (chunk, header, token) in queued { handleInstallSnapshot(chunk, header: header, token: token, now: now) }
    }

    /// There was no space for a chunk. The leader sends it again.
    func chunkStalled(_ job: DiskJob, completed: Int, reason: String, now: Instant) {
        // The file stays, until the next one begins.
        if case .removing(job.id) = receiver.phase { receiver.phase = .taking }
        guard case .writing(job.id, _, let header, let token) = receiver.phase else { return }
        receiver.writeFailed(job.operations, completed: completed)
        refuseSnapshot(reason, lacksSpace: true)
        answer(.noSpace, to: header, token: token)
        takeQueuedChunks(now: now)
    }

    /// Drops what was received, and removes the file.
    func discardReceived() {
        if case .removing = receiver.phase { return }
        receiver.reset()
        guard receiver.hasFile else { return }
        receiver.phase = .removing(
            job: emitJob(
                .bulk, [.remove(path: SnapshotFile.receivingPath), .syncDirectory(path: SnapshotFile.directory)]))
    }

    func refuseSnapshot(_ reason: String, lacksSpace: Bool = false) {
        if receiverTrouble == nil {
            report(.warning, "cannot install the leader's snapshot: \(reason). Retrying until it succeeds")
        }
        receiver.trouble = ("cannot install the leader's snapshot: \(reason)", lacksSpace, stateMachine.lastApplied)
    }

    // MARK: The whole

    func snapshotLoaded(_ id: UInt64, _ result: Result<PreparedSnapshot, RecoveryFailure>) {
        guard case .loading(id) = receiver.phase, let key = receiver.key else { return }
        switch result {
        case .failure(let failure):
            discardReceived()
            refuseSnapshot("\(failure)")
        case .success(let prepared):
            if let reason = mismatch(prepared.loaded, key) {
                discardReceived()
                return refuseSnapshot(reason)
            }
            receiver.phase = .ready(prepared)
        }
    }

    /// The reason why a complete snapshot is not the one that was announced; `nil` if it is.
    private func mismatch(_ loaded: LoadedSnapshot, _ key: SnapshotReceiver.Key) -> String? {
        let state = loaded.stateMachine
        if state.position != key.position { return "it was announced as \(key.position), but is at \(state.position)" }
        if loaded.size != key.size || loaded.checksum != key.checksum { return "it is not the file that was announced" }
        let cluster = state.configuration.clusterID
        if raft.clusterID != .none, cluster != raft.clusterID { return "it belongs to cluster \(cluster)" }
        return nil
    }
}
