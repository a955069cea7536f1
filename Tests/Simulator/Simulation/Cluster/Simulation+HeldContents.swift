import Chunks
public import DataFiles
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine

// Contents are not in the log, so five sentences stand for "the log has it". They are checked against the durable bytes of the disks.
//
// 1. Acknowledged is held: when a put is applied, a majority of the voters has every chunk.
// 2. Promised is kept: who says "held" under sweep S has the chunk, and keeps it until it has applied S + 2.
// 3. Copies vanish only with disks: that majority stays, through sweeps and changes of the members.
// 4. Read is written: see `ContentsLoad`.
// 5. In the end all is equal: every member has the chunks of the state, and no other file.

/// The checks' view of one machine's `contents/`.
struct ObservedChunks {
    /// The requests to hold that wait for their answers, by token. Looked up.
    var asked: [UInt64: Hold] = [:]
    /// The chunks that a fault has taken and that were not written since.
    var spoilt: Set<Chunk.ID> = []
    /// Those of the downloads that run in this process. Searched.
    var beingRead: [ContentsRequest.Transfer: [Chunk]] = [:]
}

extension Simulation {
    /// Sentences 1 and 3.
    func checkCopies(_ owed: [Chunk.ID: Int]) throws(Violation) {
        let contents = model.contents
        for (id, owed) in owed.sorted(by: { $0.key < $1.key }) {
            let copies = contents.configuration.voters.compactMap(\.instance).count { instance in
                guard let node = nodes.first(where: { $0.instance == instance }) else { return true }
                return node.disk.holds(id) || node.observedChunks.spoilt.contains(id)
            }
            guard copies >= owed else {
                throw Violation(
                    "at index \(model.lastApplied) \(copies) voters have chunk \(id) or lost it by a fault, where \(owed) must"
                )
            }
        }
    }

    /// Sentence 2, its beginning.
    func noteChunkAnswer(_ response: ChunkResponse, token: UInt64, of node: SimulatedNode) {
        guard let hold = node.observedChunks.asked.removeValue(forKey: token), response == .held else { return }
        let id = hold.chunk.id
        guard node.disk.holds(id) || node.observedChunks.spoilt.contains(id) else {
            return fail(Violation("\(node.nodeID) says that it holds chunk \(id), which a crash would take"))
        }
        node.promises.chunks[id] = max(node.promises.chunks[id] ?? 0, hold.sweep)
    }

    /// Sentence 2, its end.
    func checkRemovals(of job: DiskJob, at node: SimulatedNode) {
        guard job.jobClass == .contents, let sweep = node.replica?.stateMachine.contents.sweep else { return }
        for case .remove(let path) in job.operations {
            guard let id = SimulatedDisk.chunk(at: path) else { continue }
            counters.add(.chunkSwept)
            if let promised = node.promises.chunks.removeValue(forKey: id), sweep < promised + 2 {
                fail(
                    Violation(
                        "\(node.nodeID) removes chunk \(id) at sweep \(sweep), and has promised it at \(promised)"))
            }
            if node.disk.holds(id), node.observedChunks.beingRead.values.joined().contains(where: { $0.id == id }) {
                fail(Violation("\(node.nodeID) removes chunk \(id) while it is read"))
            }
        }
    }

    func checkChunkStore(_ node: SimulatedNode, _ replica: Replica) throws(Violation) {
        if let broken = replica.chunks.brokenInvariant() { throw Violation("on \(node.nodeID), \(broken)") }
    }

    func compareContents(_ node: SimulatedNode, _ state: HeapContents) throws(Violation) {
        let isSame = model.contents.versions.allSatisfy { state.heaps.get($0)?.manifest.chunks == $1.last?.chunks }
        guard isSame, state.sweep == model.contents.sweep else {
            throw Violation("\(node.nodeID) holds other contents at index \(model.lastApplied) than belong there")
        }
    }

    /// Sentence 5. Lets time pass for repair, scrub and sweeps.
    public func awaitEqualContents(withinMilliseconds limit: UInt64 = 60_000) throws(Violation) {
        var difference = ""
        for _ in 0...limit / 200 {
            let named = observedPacks.current.union(model.contents.owed.keys)
            let odd = members.first { $0.disk.chunkPaths.count != named.count || !named.allSatisfy($0.disk.holds) }
            if odd == nil, leader != nil { return }
            difference =
                "\(odd?.nodeID ?? "nobody") has \(odd?.disk.chunkPaths ?? []), and heaps have \(named.sorted())"
            run(forMilliseconds: 200)
            if let violation { throw violation }
        }
        throw Violation("\(limit) ms after all faults \(difference): \(states)")
    }

    // MARK: Faults

    /// Takes chunks from a disk behind the back of its process.
    /// - Parameter byRot: true if a bit of each flips, false if their files go.
    public func spoil(_ chunks: [Chunk.ID], at place: Int, byRot: Bool) {
        let node = nodes[place]
        for id in chunks {
            let path = ChunkFile.path(of: id)
            if !byRot {
                node.disk.perform([.remove(path: path), .syncDirectory(path: ChunkFile.directory)])
            } else if node.disk.holds(id) {
                node.disk.flipBit(of: path, at: 0, bit: 0)
            }
            node.observedChunks.spoilt.insert(id)
            node.promises.chunks[id] = nil
        }
    }
}
