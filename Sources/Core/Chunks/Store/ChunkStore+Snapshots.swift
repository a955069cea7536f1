public import StateMachine

// The ledger of a received snapshot is derived on a worker, while files keep changing.
extension ChunkStore {
    /// A copy for ``ChunkLedger/rebased(on:)``. From now on, changes are recorded for ``install(_:rebasedOn:)``.
    public func beginRebase() -> ChunkLedger {
        ledger.trackChanges(true)
        return ledger
    }

    public func cancelRebase() { ledger.trackChanges(false) }

    public func install(_ rebased: ChunkLedger, rebasedOn state: StateMachine) {
        ledger.replace(by: rebased, rebasedOn: state)
        wake()
    }
}
