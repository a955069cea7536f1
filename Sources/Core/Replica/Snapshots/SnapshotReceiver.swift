import Bytes
import Compaction
import PeerProtocol
import Raft
import StateMachine

/// Receives a snapshot from the leader (thesis 5.2).
///
/// Chunks go to a file of their own, and each is synced before it is acknowledged. A worker then verifies the file and
/// builds the state. Nothing of it counts until it is installed.
struct SnapshotReceiver {
    /// A chunk, and the request to which the leader expects a response.
    struct Request {
        let chunk: InstallSnapshot
        let header: PeerHeader
        let token: UInt64
    }

    enum Output {
        case reply(PeerResponse.Body, to: PeerHeader, token: UInt64)
        /// A disk job of the class `bulk`, of which one runs at a time. Its end goes to `jobDone` or `jobStalled`.
        case disk([DiskOperation])
        /// Load the complete file on a worker. The result goes to `loaded`.
        case load(id: UInt64)
        /// Handle this request again, as if it had just arrived.
        case redeliver(Request)
        case warning(String)
    }

    /// The identity of a snapshot.
    private struct Key: Equatable {
        let position: LogPosition
        let size: UInt64
        let checksum: UInt32
    }

    private enum Phase {
        /// The receiver waits for the next chunk.
        case idle
        /// The chunk is being written, and its sender waits.
        case writing(count: Int, header: PeerHeader, token: UInt64)
        /// A worker verifies the file and builds the state.
        case loading(id: UInt64)
        /// The snapshot replaces this node's state as soon as no log job is running.
        indirect case ready(PreparedSnapshot)
        /// The state has been replaced, and the disk is making the snapshot durable.
        case installing
        /// The file of an abandoned snapshot is being removed.
        case removing
    }

    /// The number of bytes of the snapshot that are durable here.
    private(set) var offset: UInt64 = 0
    /// True while the file for the chunks exists.
    private(set) var hasFile = false
    private var key: Key?
    private var phase = Phase.idle
    /// The chunks that have arrived while another is being written.
    private var queued: [Request] = []
    private var lastLoad: UInt64 = 0
    /// The reason why the last snapshot could not be received, and the last applied index at that time.
    private var failure: (reason: String, lacksSpace: Bool, lastApplied: LogIndex)?
    private var outputs: [Output] = []

    /// The last index that the snapshot covers; 0 if there is none.
    var index: LogIndex { key?.position.index ?? 0 }
    /// True while the receiver waits for a chunk.
    var isIdle: Bool { if case .idle = phase { true } else { false } }
    var isLoading: Bool { if case .loading = phase { true } else { false } }
    /// True if a snapshot waits to be installed.
    var isReady: Bool { if case .ready = phase { true } else { false } }
    var isInstalling: Bool { if case .installing = phase { true } else { false } }
    /// True if the last failure was a lack of disk space.
    var lacksSpace: Bool { failure?.lacksSpace == true }

    /// The reason why this node cannot receive the leader's snapshot. It no longer holds once the node applies entries
    /// again, since another leader may have the log that it lacks.
    func obstacle(lastApplied: LogIndex) -> String? {
        failure.flatMap { lastApplied > $0.lastApplied ? nil : $0.reason }
    }

    mutating func takeOutputs() -> [Output] { exchange(&outputs, with: []) }

    // MARK: Chunks

    /// - Parameter hasSpace: false while the node's own snapshot or log waits for disk space, which they get first.
    mutating func receive(_ request: Request, _ raft: borrowing Raft, hasSpace: Bool) {
        let (chunk, header) = (request.chunk, request.header)
        func reply(_ response: InstallSnapshotResponse) { respond(response, to: header, token: request.token) }
        guard header.term >= raft.currentTerm else { return reply(.staleTerm) }
        // If the state or the log holds the snapshot's last entry, installing it would add nothing, and would remove
        // later entries that may have been acknowledged.
        if chunk.position.index <= raft.commitIndex || raft.log.matches(chunk.position) {
            let isDurable = raft.persistedIndex >= chunk.position.index && !isInstalling
            return reply(isDurable ? .installed(chunk.position.index) : .received(offset: chunk.offset))
        }
        let announced = Key(position: chunk.position, size: chunk.size, checksum: chunk.checksum)
        // A leader that this node does not know yet will ask again.
        let isFromLeader = header.term == raft.currentTerm && raft.leader?.instance == header.sender.instance
        if isFromLeader, case .writing = phase, !chunk.bytes.isEmpty, queued.count < SnapshotSender.window {
            return queued.append(request)
        }
        guard isFromLeader, isIdle else { return reply(.received(offset: key == announced ? offset : 0)) }
        guard hasSpace else { return reply(.noSpace) }
        if key != announced { (key, offset) = (announced, 0) }
        guard chunk.offset == offset, !chunk.bytes.isEmpty, UInt64(chunk.bytes.count) <= chunk.size - offset else {
            return reply(.received(offset: offset))
        }
        write(chunk.bytes)
        phase = .writing(count: chunk.bytes.count, header: header, token: request.token)
    }

    /// The first chunk replaces the file of an earlier snapshot.
    private mutating func write(_ bytes: [UInt8]) {
        let path = SnapshotFile.receivingPath
        var operations: [DiskOperation] = []
        if offset == 0 {
            if hasFile { operations.append(.remove(path: path)) }
            operations.append(.create(path: path))
            hasFile = true
        }
        outputs.append(.disk(operations + [.write(path: path, offset: offset, bytes: bytes), .sync(path: path)]))
    }

    /// Acknowledges a chunk that is durable, or continues after the file was removed.
    mutating func jobDone() {
        if case .removing = phase { (hasFile, phase) = (false, .idle) }
        guard case .writing(let count, let header, let token) = phase, let key else { return }
        offset += UInt64(count)
        phase = .idle
        failure = nil
        if offset == key.size {
            lastLoad += 1
            phase = .loading(id: lastLoad)
            outputs.append(.load(id: lastLoad))
        }
        respond(.received(offset: offset), to: header, token: token)
        outputs += exchange(&queued, with: []).map(Output.redeliver)
    }

    /// The disk had no space for the operation at index `completed`. The leader sends the chunk again.
    mutating func jobStalled(_ operations: [DiskOperation], completed: Int, reason: String, lastApplied: LogIndex) {
        // The file stays until the next snapshot begins.
        if case .removing = phase { phase = .idle }
        guard case .writing(_, let header, let token) = phase else { return }
        phase = .idle
        let creation = operations.firstIndex { if case .create = $0 { true } else { false } }
        // An earlier file may still exist, since some file systems need space to remove one.
        if let creation, completed <= creation { hasFile = completed < creation }
        fail(reason, lacksSpace: true, lastApplied: lastApplied)
        respond(.noSpace, to: header, token: token)
        outputs += exchange(&queued, with: []).map(Output.redeliver)
    }

    /// Drops what was received, and removes the file.
    /// - Precondition: no job uses the file, unless it is already being removed.
    mutating func discard() {
        if case .removing = phase { return }
        (key, offset, phase) = (nil, 0, hasFile ? .removing : .idle)
        guard hasFile else { return }
        outputs.append(
            .disk([.remove(path: SnapshotFile.receivingPath), .syncDirectory(path: SnapshotFile.directory)]))
    }

    // MARK: The complete snapshot

    /// - Parameter cluster: this node's; `.none` if it has none yet.
    mutating func loaded(
        _ id: UInt64, _ result: Result<PreparedSnapshot, RecoveryFailure>, cluster: ClusterID, lastApplied: LogIndex
    ) {
        guard case .loading(id) = phase, let key else { return }
        let reason: String
        switch result {
        case .failure(let failure): reason = "\(failure)"
        case .success(let prepared):
            guard let mismatch = Self.mismatch(prepared.loaded, key, cluster) else { return phase = .ready(prepared) }
            reason = mismatch
        }
        discard()
        fail(reason, lacksSpace: false, lastApplied: lastApplied)
    }

    /// The reason why a complete snapshot is not the one that was announced; `nil` if it is.
    private static func mismatch(_ loaded: LoadedSnapshot, _ key: Key, _ cluster: ClusterID) -> String? {
        let state = loaded.stateMachine
        if state.position != key.position { return "it was announced as \(key.position), but is at \(state.position)" }
        if loaded.size != key.size || loaded.checksum != key.checksum { return "it is not the file that was announced" }
        let other = state.configuration.clusterID
        return cluster != .none && other != cluster ? "it belongs to cluster \(other)" : nil
    }

    /// Returns the snapshot that is ready, which the caller must install. One that is no longer needed is discarded.
    mutating func beginInstall(_ raft: borrowing Raft) -> PreparedSnapshot? {
        guard case .ready(let prepared) = phase else { return nil }
        guard raft.needsSnapshot(at: prepared.loaded.stateMachine.position) else {
            discard()
            return nil
        }
        phase = .installing
        return prepared
    }

    /// The snapshot and the log behind it are durable.
    mutating func finishInstall() -> Snapshots.Stored {
        guard let installed = key.take() else { invariantFailure("a snapshot was installed that nobody sent") }
        (offset, phase, hasFile, failure) = (0, .idle, false, nil)
        return Snapshots.Stored(
            position: installed.position, path: SnapshotFile.path(of: installed.position, isReceived: true),
            size: installed.size, checksum: installed.checksum)
    }

    /// Records why the snapshot cannot be received, and warns unless an earlier reason still holds.
    mutating func fail(_ cause: String, lacksSpace: Bool, lastApplied: LogIndex) {
        let reason = "cannot install the leader's snapshot: \(cause)"
        if obstacle(lastApplied: lastApplied) == nil {
            outputs.append(.warning("\(reason). Retrying until it succeeds"))
        }
        failure = (reason, lacksSpace, lastApplied)
    }

    private mutating func respond(_ response: InstallSnapshotResponse, to header: PeerHeader, token: UInt64) {
        outputs.append(.reply(.installSnapshot(response), to: header, token: token))
    }
}
