public import DataFiles
import Formation
public import Raft
public import Replica
import StateMachine

/// A node's start on a disk, as the daemon does it: leftovers, `FORMAT`, recovery, repairs.
public struct DirectoryStart {
    /// The reason why a node would not start.
    public struct Refusal: Error, CustomStringConvertible {
        public let message: String
        /// The damage, if that is the reason.
        public let corruption: CorruptionError?

        public var description: String { message }
    }

    let format: FormatFile
    public let start: ReplicaStart
    /// The disk operations of the start, in order.
    let operations: [DiskOperation]
    /// The disk after that.
    public let disk: SimulatedDisk

    /// - Parameter newcomer: who an empty directory belongs to.
    public init(on disk: SimulatedDisk, newcomer: FormatFile, settings: SegmentedLog.Settings) throws(Refusal) {
        var disk = disk
        disk.recording = []
        do {
            try DirectoryStart.perform(try ReplacedFile.repairs(in: disk), on: &disk)
            format = try DirectoryStart.format(on: &disk, newcomer: newcomer)
            start = try ReplicaStart.recover(
                identity: Identity(nodeID: format.nodeID, instance: format.instance),
                formation: Formation(
                    identity: Identity(nodeID: format.nodeID, instance: format.instance), address: "n1:7000",
                    isAddressExplicit: false, peers: []),
                cluster: format.clusterID, formerCluster: format.formerClusterID,
                diskFormat: format.diskFormat, image: disk, settings: settings)
            try DirectoryStart.perform(start.repairs, on: &disk)
        } catch let refusal as Refusal {
            throw refusal
        } catch let failure as RecoveryFailure {
            if case .corruption(let corruption) = failure {
                throw Refusal(message: corruption.description, corruption: corruption)
            }
            throw Refusal(message: failure.description, corruption: nil)
        } catch {
            throw Refusal(message: "\(error)", corruption: nil)
        }
        operations = disk.recording ?? []
        disk.recording = nil
        self.disk = disk
    }

    private static func format(
        on disk: inout SimulatedDisk, newcomer: FormatFile
    ) throws -> FormatFile {
        if let contents = try ReplacedFile.contents(of: FormatFile.path, in: disk) {
            let format: FormatFile
            do throws(FormatFile.Failure) {
                format = try FormatFile.decode(contents)
            } catch {
                guard case .corruption(let corruption) = error else {
                    throw Refusal(message: error.description, corruption: nil)
                }
                throw Refusal(message: error.description, corruption: corruption)
            }
            guard let reset = try format.discardingLog(in: disk, instance: newcomer.instance) else {
                return format
            }
            try perform(reset.operations, on: &disk)
            return reset.format
        }
        guard let data = disk.paths.first(where: { $0 != FormatFile.path }) else {
            try perform(newcomer.operations(), on: &disk)
            return newcomer
        }
        throw Refusal(message: "there is no FORMAT, but \(data)", corruption: nil)
    }

    /// Performs operations that make sense.
    /// - Throws: what is wrong with one, where the daemon would stop or worse.
    static func perform(_ operations: [DiskOperation], on disk: inout SimulatedDisk) throws(Refusal) {
        for operation in operations {
            if let objection = disk.objection(to: operation) {
                throw Refusal(message: "\(operation.summary) is asked for, but \(objection)", corruption: nil)
            }
            disk.perform(operation)
        }
    }
}

extension DiskOperation {
    /// The operation, its file and its size in words.
    var summary: String {
        switch self {
        case .create(let path): "create \(path)"
        case .write(let path, let offset, let bytes): "write \(bytes.count) bytes at \(offset) of \(path)"
        case .writeZeros(let path, let offset, let count): "write \(count) zeros at \(offset) of \(path)"
        case .sync(let path): "sync \(path)"
        case .truncate(let path, let size): "truncate \(path) to \(size)"
        case .link(let from, let to): "link \(from) to \(to)"
        case .rename(let from, let to): "rename \(from) to \(to)"
        case .remove(let path): "remove \(path)"
        case .syncDirectory(let path): "sync the directory \(path.isEmpty ? "." : path)"
        }
    }
}

/// The state that a start recovers from a disk, in a form that is cheap to compare. Because logs match (thesis 3.5), the last position
/// stands for the entries, provided that they are what was written: hence the digest.
public struct RecoveredState: Hashable {
    let format: [UInt8]
    let term: Term
    let votedFor: InstanceID?
    /// The end of the snapshot that was loaded; `.zero` without one.
    let snapshot: LogPosition
    /// The first entry that can be read, and the last one there is.
    let firstIndex: LogIndex
    let last: LogPosition
    /// The digest of the entries that can be read.
    let entries: UInt64
    let commitIndex: LogIndex
    /// The last entry applied, and the state that it led to.
    let applied: LogIndex
    let state: UInt64
    /// The chunks of heaps, each of them whole.
    let chunks: [Chunk.ID]

    /// - Throws: what was found cannot be read back.
    public init(_ found: DirectoryStart) throws(DirectoryStart.Refusal) {
        let start = found.start
        chunks = found.disk.chunks
        guard chunks.count == found.disk.chunkPaths.count, chunks.allSatisfy(found.disk.holds) else {
            throw DirectoryStart.Refusal(
                message: "not all of \(found.disk.chunkPaths) are whole and durable", corruption: nil)
        }
        var raised = found.format
        raised.diskFormat = max(raised.diskFormat, .oldestWritable)
        format = raised.encode()
        term = start.hardState.currentTerm
        votedFor = start.hardState.votedFor?.instance
        snapshot = RecoveredState.snapshot(on: found.disk)
        firstIndex = start.log.firstIndex
        last = start.log.lastPosition
        commitIndex = start.commitIndex
        applied = start.stateMachine.lastApplied
        entries = EntryDigest.of(try RecoveredState.readEntries(of: start.log, on: found.disk)[...])
        state = EntryDigest.of(start.stateMachine)
    }

    /// The state in a few words, for messages.
    var summary: String {
        "term \(term), snapshot \(snapshot), log \(firstIndex)...\(last), committed \(commitIndex), applied \(applied)"
    }

    private static func snapshot(on disk: SimulatedDisk) -> LogPosition {
        let prefix = SnapshotFile.directory + "/"
        let positions = disk.paths.filter { $0.hasPrefix(prefix) }
            .compactMap { SnapshotFile.parse(String($0.dropFirst(prefix.count)))?.position }
        return positions.max { $0.index < $1.index } ?? .zero
    }

    /// All entries, read as a leader does for a follower that lags behind.
    public static func readEntries(
        of log: SegmentedLog, on disk: SimulatedDisk
    ) throws(DirectoryStart.Refusal) -> [LogEntry] {
        var entries: [LogEntry] = []
        do {
            while let read = log.read(from: log.firstIndex + LogIndex(entries.count), maxBytes: 1 << 20) {
                let bytes = try disk.read(read.path, offset: read.offset, count: read.count)
                let news = try log.entries(of: read, bytes: bytes)
                guard !news.isEmpty else { break }
                entries += news
            }
        } catch {
            throw DirectoryStart.Refusal(message: "what was recovered cannot be read: \(error)", corruption: nil)
        }
        guard log.firstIndex + LogIndex(entries.count) == log.lastPosition.index + 1 else {
            throw DirectoryStart.Refusal(
                message: "the log is said to end at \(log.lastPosition), and \(entries.count) entries can be read",
                corruption: nil)
        }
        return entries
    }
}

/// The 64 bits by which entries and states are compared.
enum EntryDigest {
    static func of(_ entries: ArraySlice<LogEntry>) -> UInt64 {
        var digest = Digest()
        for entry in entries {
            digest.add(entry.index)
            digest.add(entry.term)
            digest.add(UInt64(entry.kind.rawValue))
            digest.add(entry.payload)
        }
        return digest.value
    }

    static func of(_ stateMachine: StateMachine) -> UInt64 {
        var digest = Digest()
        var encoder = SnapshotEncoder(stateMachine)
        while let bytes = encoder.next() { digest.add(bytes) }
        return digest.value
    }
}
