public import PeerProtocol
public import Raft
public import ReplicaTypes

/// An event for ``ChunkStore/step(_:view:)``.
public enum ChunkInput {
    /// The store's deadline has come.
    case tick
    case client(ContentsRequest, ClientRequest.ID)
    case request(ChunkRequest, from: PeerHeader, token: UInt64)
    /// Ends a ``ChunkOutput/send(_:to:id:)``; `nil` if there was no response.
    case response(ChunkResponse?, id: UInt64)
    /// Ends a ``ChunkOutput/job(_:id:)``.
    case jobDone(ChunkJob.Result, id: UInt64)
    /// Ends a ``ChunkOutput/disk(_:usesReserve:)``.
    case diskCompleted
    /// The disk has performed only the first `completed` operations, and has rejected the next one.
    case diskStalled([DiskOperation], completed: Int, reason: String)
}
