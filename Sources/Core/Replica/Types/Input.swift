public import Chunks
public import Links
public import Members
public import PeerProtocol
public import Raft
public import ReplicaTypes
public import StateMachine

/// Everything that reaches a replica from outside.
public enum Input: Sendable {
    /// The replica's deadline has passed, or may have.
    case tick
    case client(ClientRequest)
    /// A request from another node; the answer leaves as `Effect.reply` with the same token.
    case peerRequest(PeerRequest, token: UInt64)
    /// The answer to an `Effect.send`.
    case peerResponse(PeerResponse, SendContext)
    /// An `Effect.send` that will not be answered.
    case sendFailed(SendContext, SendFailure)
    /// A large transfer to or from a member is slow, but advancing. The channel is `nil` on a connection that the member made.
    /// `isCongested` if the link is known to be the cause, and not a busy process.
    case slowTransfer(InstanceID, Channel?, isCongested: Bool)
    /// The result of an `Effect.apply`.
    indirect case entryApplied(ApplyJob.Result)

    // MARK: The disk

    /// An `Effect.disk` is done: all its operations, in order.
    case diskCompleted(DiskJob.ID)
    /// The job's `snapshotReserve` does not admit the segment, so nothing was done.
    case segmentWithheld(DiskJob.ID)
    /// An `Effect.disk` met a disk without space (ENOSPC, EDQUOT) at operation number `completed`, counted from 0: the ones before are
    /// done, of this one nothing counts, and none after it was tried. The file system reported `freeBytes` at that moment.
    case diskStalled(DiskJob.ID, completed: Int, reason: String, freeBytes: UInt64)
    /// The result of an `Effect.readLog`: empty if the file is gone, `nil` if the disk could not read it.
    case logRead(LogRead, [UInt8]?, for: Member.Number)
    /// The result of an `Effect.chunkJob`.
    case chunkJobDone(id: UInt64, ChunkJob.Result)
    /// The result of an `Effect.findLeftovers`.
    case leftoversFound([String])

    // MARK: Snapshots

    /// An `Effect.writeSnapshot` is done: the file is durable.
    case snapshotWritten(SnapshotWriter.Result)
    /// An `Effect.writeSnapshot` was given up for want of space; what it had written is removed.
    case snapshotNotWritten(id: UInt64, reason: String, freeBytes: UInt64)
    /// The result of an `Effect.loadSnapshot`.
    indirect case snapshotLoaded(id: UInt64, Result<PreparedSnapshot, RecoveryFailure>)
    /// The result of an `Effect.readSnapshot`; `nil` if the disk could not read it.
    case snapshotRead(SnapshotRead, [UInt8]?)

    // MARK: Membership

    /// An operator asks for a change; answered by `Effect.administered` with the same id.
    /// `arrival` is the time at which the request reached this machine.
    case administer(AdminRequest, id: UInt64, arrival: Instant)
    /// That operator has closed at least the sending side of the connection. The request is answered in any case.
    case adminDisconnected(id: UInt64)
    /// The process has not run for ``Members/PauseRecord/stallMilliseconds`` or longer. Precedes all that has waited.
    case resumed
    /// The answer to an `Effect.requestJoin`.
    case joinAnswered(JoinAnswer)
    /// The answer to an `Effect.probe`.
    case probed(ProbeContext, ProbeResult)
    /// The answer to an `Effect.askRelease`; `nil` if there was none.
    case releaseTold(InstanceID, String?)
    /// A connection that this instance's process held to this node's cluster port has closed.
    case connectionClosed(InstanceID)
}

/// The purpose of a message: given with `Effect.send`, and returned with its answer or its failure.
public enum SendContext: Sendable, Equatable {
    case consensus(Member.Number)
    /// Entries for the log of a member.
    case append(Member.Number)
    case forward(batch: UInt64)
    case readIndex(round: UInt64)
    case discovery(Discovery.Purpose)
    indirect case query(Discovery.Query)
    /// The hello to an address at which a missing member may be.
    case search(address: String)
    /// A chunk of the snapshot transfer with this number.
    case snapshot(Member.Number, transfer: UInt64)
    case membership(MembershipCoordinator.Purpose)
    /// An invitation, a request to suspend or a withdrawal, to the node at a member's address. The result is ignored.
    case reminder
    /// The question about chunks with this number.
    case chunks(UInt64)
    /// The question for the time of a lease, for this request.
    case leaseTime(ClientRequest.ID)
    /// A ping, and this node's member number in it.
    case ping(InstanceID, from: Member.Number, sentAt: Instant)
    case linkCheck(InstanceID)
}

/// The leader whose port is probed, in its term.
public struct ProbeContext: Sendable, Equatable {
    public let leader: InstanceID
    public let term: Term

    public init(leader: InstanceID, term: Term) {
        self.leader = leader
        self.term = term
    }
}

/// The result of a connection attempt to a TCP port.
public enum ProbeResult: Sendable, Equatable {
    /// The machine has answered that no process listens there.
    case refused
    case connected
    /// No answer, or no route: tells nothing about the process.
    case failed
}
