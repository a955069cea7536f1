import DataFiles
import Raft
public import StateMachine

// The models know nothing of archiving, so all comparisons with them check that it is transparent. In addition:
//
// 1. Held: every pack is durable on a majority of the current voters, counting copies that a fault destroyed.
// 2. Counted: the use of blocks and packs equals what a snapshot of the state gives.

/// The packs of the newest state.
struct ObservedPacks {
    fileprivate(set) var current: Set<Chunk.ID> = []
    /// The bytes of every pack that was built. A durable file with its digest has the same. Looked up.
    fileprivate var bytes: [Chunk.ID: [UInt8]] = [:]
    /// Those whose last copy a fault has destroyed. A promotion does not wait for them.
    fileprivate(set) var lost: Set<Chunk.ID> = []
    /// The size of all packs that were built, whether they were logged or not.
    private(set) var builtBytes: Int = 0
    fileprivate var checkedAt: LogIndex = 0

    mutating func note(_ batch: ArchiveBatch) {
        builtBytes += batch.packs.reduce(0) { $0 + $1.count }
        for (pack, contents) in zip(batch.command.packs, batch.packs) { bytes[pack.id] = contents }
    }
}

extension Simulation {
    /// Answers a query from a state and its packs.
    public func resolve(_ query: SessionQuery, in state: StateMachine) -> SessionAnswer {
        let answer = state.answer(query)
        guard case .archived(let blocks) = answer else { return answer }
        var loaded: LoadedBlocks = [:]
        for block in blocks {
            loaded[block.id] = LoadedBlock(block) { extent in
                state.contents.hasPack(extent.pack)
                    ? observedPacks.bytes[extent.pack].map { Array($0[extent.range]) } : nil
            }
        }
        return state.answer(query, loaded: loaded)
    }

    /// Copies back the packs of which faults have destroyed every copy, as an operator would from a backup.
    func restoreLostPacks() {
        let members = nodes.filter { !$0.hasLostDisk && $0.instance.map(model.contents.configuration.isVoter) == true }
        for pack in observedPacks.current.sorted() where !members.contains(where: { $0.disk.holds(pack) }) {
            for node in members {
                if node.isRunning { kill(node.place) }
                let write = ChunkFile.operations(writing: observedPacks.bytes[pack] ?? [], as: pack, number: 0)
                node.disk.perform(write + [.syncDirectory(path: ChunkFile.directory)])
            }
        }
    }

    /// - Parameter state: at the model's index, after a change of contents or members.
    func checkArchive(_ node: SimulatedNode, _ state: StateMachine) throws(Violation) {
        guard observedPacks.checkedAt < model.contents.lastChange else { return }
        observedPacks.checkedAt = state.lastApplied
        let packs = Set(state.contents.packs().map(\.id))
        let members = nodes.filter { $0.instance.map(state.configuration.isMember) == true }
        for pack in packs where !members.contains(where: { $0.disk.holds(pack) }) {
            if members.contains(where: { $0.observedChunks.spoilt.contains(pack) }) { observedPacks.lost.insert(pack) }
        }
        try checkCopies(
            Dictionary(
                uniqueKeysWithValues: packs.subtracting(observedPacks.lost).map { ($0, state.configuration.quorum) }))
        guard packs != observedPacks.current else { return }
        counters.add(.packAdded, packs.subtracting(observedPacks.current).count)
        counters.add(.packRemoved, observedPacks.current.subtracting(packs).count)
        observedPacks.current = packs
        try compareResources(node, state)
        guard state.lastApplied.isMultiple(of: 8), Self.counts(of: state) != Self.reloaded(state).map(Self.counts)
        else { return }
        throw Violation("at index \(state.lastApplied), \(node.nodeID) counts other archived entries than its snapshot")
    }

    private static func counts(of state: StateMachine) -> [Int] {
        [state.residentSessionBytes, state.archivableBytes, state.archivedBytes, state.contents.packCount]
    }

    private static func reloaded(_ state: StateMachine) -> StateMachine? {
        var (encoder, decoder) = (SnapshotEncoder(state), SnapshotDecoder())
        do {
            while let frame = encoder.next() { try decoder.add(frame[...]) }
            return try decoder.finish().0
        } catch {
            return nil
        }
    }
}
