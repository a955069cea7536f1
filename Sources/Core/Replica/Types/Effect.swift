public import Chunks
public import Compaction
public import Diagnostics
public import Links
public import PeerProtocol
public import Raft
public import ReplicaTypes
public import StateMachine

/// The work that a replica hands out. The owner performs effects in order and decides nothing itself.
public enum Effect: Sendable {
    case disk(DiskJob)
    /// Read a stretch of the log for a follower that lags behind memory; answered by `Input.logRead`.
    case readLog(LogRead, for: Member.Number)
    /// Perform what the writer hands out, a list at a time, on the bulk worker, paced; answered by `Input.snapshotWritten`, or, when
    /// there is no space, by `Input.snapshotNotWritten` after `SnapshotWriter.abandon`. Any other failure ends the node.
    indirect case writeSnapshot(SnapshotWriter)
    /// `SnapshotLoad.perform` on a worker; answered by `Input.snapshotLoaded`.
    indirect case loadSnapshot(SnapshotLoad)
    /// Read a chunk of a snapshot for a follower; answered by `Input.snapshotRead`.
    case readSnapshot(SnapshotRead)
    /// `ChunkJob.perform` on a worker; answered by `Input.chunkJobDone`.
    case chunkJob(ChunkJob, id: UInt64)
    /// `ApplyJob.perform` on a worker; answered by `Input.entryApplied`.
    indirect case apply(ApplyJob)
    /// Release a value on a worker, since it may be large.
    /// - Parameter returnsMemory: true to give free memory back to the system afterwards.
    indirect case free(any Sendable, returnsMemory: Bool = false)
    /// Give free memory back to the system.
    case returnMemory
    /// List the copies of data that recoveries and restores have left; answered by `Input.leftoversFound`.
    case findLeftovers
    case send(PeerRequest, to: String, Channel, SendContext)
    case reply(PeerResponse, token: UInt64)
    case answer(Answer, to: ClientRequest.ID)
    /// Answer with `Replica.result(of:for:)`, when there is time for it. Answers that wait for their clients must not all be in memory at once.
    case answerLater(Query, to: ClientRequest.ID)
    /// `POST /raft/join` there, as an operator would; answered by `Input.joinAnswered`.
    case requestJoin(to: String, nodeID: String, address: String, asLearner: Bool)
    /// Open a TCP connection to the address and close it again; answered by `Input.probed`.
    case probe(address: String, ProbeContext)
    /// Ask that node for its release (`/raft/report`); answered by `Input.releaseTold`.
    case askRelease(of: InstanceID, at: String)
    /// Answers `Input.administer`.
    case administered(AdminResponse, to: UInt64)
    case report(Report)
    /// The node cannot go on; the message tells the operator why and what to do.
    case stop(message: String)
    /// End the process at once, and start it again with the same settings.
    case restart
}

/// Operations to be performed in order, by one worker, as one job.
public struct DiskJob: Sendable {
    public typealias ID = UInt64

    /// Jobs of one class run one at a time, in order; classes run beside each other.
    public enum Class: Sendable {
        /// `raft_meta` and the log: what acknowledgements wait for.
        case log
        /// The next segment, made ahead.
        case preparation
        /// `raft_peers` and `FORMAT`: for people and for the next start. Files that are not needed any more.
        case side
        /// Chunks of a snapshot that come from the leader.
        case bulk
        /// Chunks of heaps. Whatever fails but a sync is told as a stall.
        case contents
    }

    public let id: ID
    public let jobClass: Class
    public let operations: [DiskOperation]
    /// True for contents that may take half of the log's reserve, since they free more.
    public var usesReserve: Bool = false
    /// For a new segment. If it does not admit that, the job is answered by `Input.segmentWithheld`.
    public var snapshotReserve: SnapshotReserve?
}

/// A chunk of a snapshot file to be read for a follower.
public struct SnapshotRead: Sendable, Equatable {
    /// Relative to the data directory.
    public let path: String
    public let offset: UInt64
    /// Fewer bytes are only there at the end of the file.
    public let count: Int
    public let member: Member.Number
    /// The transfer that needs it; the answer is dropped if that is over.
    let transfer: UInt64
}
