public import Diagnostics
public import PeerProtocol
public import Raft
public import ReplicaTypes
public import StateMachine

/// Work that the chunk store requests. Its owner executes it in order, after the call that produced it has returned.
public enum ChunkOutput {
    case send(ChunkRequest, to: Member, id: UInt64)
    case reply(ChunkResponse, to: PeerHeader, token: UInt64)
    case job(ChunkJob, id: UInt64)
    /// At most one is in flight. One that `usesReserve` may take a part of the disk space that is kept for the log.
    case disk([DiskOperation], usesReserve: Bool)
    /// Logs an upload through the leader. The owner answers the request, and calls ``ChunkStore/writeEnded(of:)``.
    case write(Operation, key: IdempotencyKey?, for: ClientRequest.ID)
    /// Logs a command of the node's own. It is requested again if it does not take effect.
    case maintain(Operation)
    case answer(Answer, to: ClientRequest.ID)
    /// The query's blocks are loaded: the owner runs it again with ``ChunkStore/takeBlocks(for:)``.
    case retryQuery(Query, ClientRequest.ID)
    case report(Report)
}
