import Chunks
public import Raft
import StateMachine

/// The part of installing a received snapshot that takes time in proportion to the state.
public struct SnapshotLoad: Sendable {
    public let id: UInt64
    /// Relative to the data directory.
    let path: String
    let ledger: ChunkLedger

    /// Reads and verifies the file, and derives the ledger of its chunks.
    public func perform(on image: some DirectoryImage) -> Result<PreparedSnapshot, RecoveryFailure> {
        Result { () throws(RecoveryFailure) in
            let loaded: LoadedSnapshot = try LoadedSnapshot.read(path, from: image)
            return PreparedSnapshot(loaded: loaded, ledger: ledger.rebased(on: loaded.stateMachine))
        }
    }
}

/// A received snapshot that can be installed in one short step.
public struct PreparedSnapshot: Sendable {
    let loaded: LoadedSnapshot
    let ledger: ChunkLedger
}
