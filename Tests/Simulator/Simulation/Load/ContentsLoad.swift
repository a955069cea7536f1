import Bytes
import DataFiles
import Replica
import ReplicaTypes
import StateMachine

/// Agents that upload, copy, read and delete the same few heaps, some of them slowly, out of few chunks: so chunks are shared, stand twice in a heap,
/// and come back when they were garbage.
///
/// The check, "read is written": a read finds what the heap had at some moment between its question and its answer, and bytes that have
/// the digests of the manifest; an acknowledged upload is what its entry wrote.
final class ContentsLoad {
    /// The steps of an upload or a download go to one process.
    private struct Transfer {
        let number: ContentsRequest.Transfer
        let node: SimulatedNode
        let boot: UInt64
    }

    private static let agents = 3
    private static let heaps = (0..<3).map { Array("contents \($0)".utf8) }
    private static let pieces = (0..<24).map { [UInt8](repeating: UInt8($0), count: 1 + 8 * $0) }

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var lastTransfer: ContentsRequest.Transfer = 0
    private var isRunning = false
    private var busy = 0

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
    }

    var isIdle: Bool { busy == 0 }

    func start() {
        (isRunning, busy) = (true, ContentsLoad.agents)
        for _ in 0..<busy { later { $0.begin() } }
        deleteLostHeaps()
    }

    func stop() { isRunning = false }

    private func later(_ step: @escaping (ContentsLoad) -> Void) {
        let longest: UInt64 = isRunning ? random.pick([1, 1, 50, 50, 900]) : 1
        simulation.after(milliseconds: UInt64.random(in: 1...longest, using: &random)) { [weak self] _ in self.map(step)
        }
    }

    private func begin() {
        guard isRunning else { return busy -= 1 }
        let (node, heap) = (random.pick(simulation.nodes), random.pick(ContentsLoad.heaps))
        lastTransfer += 1
        let transfer = Transfer(number: lastTransfer, node: node, boot: node.boot)
        switch Int.random(in: 0..<10, using: &random) {
        case 0..<5:
            let first = random.pick(ContentsLoad.pieces)
            let pieces = (0..<random.pick([0, 1, 1, 2, 4])).map { _ in
                random.chance(40) ? first : random.pick(ContentsLoad.pieces)
            }
            upload(pieces, from: 0, as: heap, transfer)
        case 5: ask(.write(.contents(.delete(heap: heap, .none))), transfer) { _ in self.end(transfer) }
        case 6:
            let parts = (0..<random.pick([1, 2])).map { _ in random.pick(ContentsLoad.heaps) }
            ask(.write(.contents(.compose(heap: heap, parts: parts, .none, maxSize: 800))), transfer) { _ in
                self.end(transfer)
            }
        case 7: readExcerpt(of: heap, transfer)
        default: download(heap, transfer)
        }
    }

    private func ask(_ body: ClientRequest.Body, _ transfer: Transfer, then receive: @escaping (Answer?) -> Void) {
        guard transfer.node.boot == transfer.boot else { return receive(nil) }
        simulation.ask(body, at: transfer.node.place, then: receive)
    }

    private func end(_ transfer: Transfer) {
        transfer.node.observedChunks.beingRead[transfer.number] = nil
        ask(.contents(.end(transfer.number)), transfer) { _ in self.later { $0.begin() } }
    }

    // MARK: Uploads

    private func upload(_ pieces: [[UInt8]], from place: Int, as heap: [UInt8], _ transfer: Transfer) {
        guard random.chance(97) else { return end(transfer) }
        if pieces.count > 1, place < pieces.count {
            return ask(.contents(.add(pieces[place], to: transfer.number)), transfer) { [self] answer in
                guard case .done = answer else { return end(transfer) }
                later { $0.upload(pieces, from: place + 1, as: heap, transfer) }
            }
        }
        let (put, whole) = (Operation.contents(.put(heap: heap, Manifest(), .none)), Array(pieces.joined()))
        let request: ContentsRequest =
            pieces.count > 1
            ? .finish(transfer.number, digest: .simulated(whole), put, key: nil) : .store(whole, put, key: nil)
        ask(.contents(request), transfer) { [self] answer in
            defer { end(transfer) }
            guard case .outcome(.contents(let outcome)) = answer else { return }
            simulation.counters.add(.heapWritten)
            guard case .written(let revision, _, UInt64(whole.count), .simulated(whole)) = outcome,
                simulation.model.contents.chunks(of: heap, at: revision)?.map(\.id)
                    == pieces.map(ContentDigest.simulated)
            else {
                return simulation.fail(Violation("an upload of \(pieces.count) chunks is answered with \(outcome)"))
            }
        }
    }

    // MARK: Downloads

    private func download(_ heap: [UInt8], _ transfer: Transfer) {
        let floor = simulation.acknowledgedIndex
        ask(.read(.heap(.heap(heap)), .linearizable), transfer) { [self] answer in
            guard case .heap(.heap(let found)) = answer else { return end(transfer) }
            let (model, chunks) = (simulation.model.contents, found.contents?.manifest.chunks)
            let isLater = model.versions[heap]?.contains { $0.index > floor && $0.chunks == chunks }
            guard model.chunks(of: heap, at: floor) == chunks || isLater == true else {
                return simulation.fail(
                    Violation("a heap is read with contents that it has not had since index \(floor)"))
            }
            ask(.contents(.keep(chunks ?? [], for: transfer.number)), transfer) { [self] answer in
                guard case .done = answer else { return end(transfer) }
                // A process that was paused may have swept them before it heard of that.
                if transfer.node.replica?.stateMachine.heap(heap) == found {
                    transfer.node.observedChunks.beingRead[transfer.number] = chunks?.filter {
                        transfer.node.disk.holds($0.id)
                    }
                }
                read(chunks?[...] ?? [], transfer)
            }
        }
    }

    private func read(_ chunks: ArraySlice<Chunk>, _ transfer: Transfer) {
        guard let chunk = chunks.first else { return end(transfer) }
        ask(.contents(.read(chunk.id)), transfer) { [self] answer in
            guard case .bytes(let bytes) = answer else { return end(transfer) }
            simulation.counters.add(.chunkRead)
            guard .simulated(bytes) == chunk.id else {
                return simulation.fail(Violation("\(transfer.node.nodeID) serves other bytes as chunk \(chunk.id)"))
            }
            later { $0.read(chunks.dropFirst(), transfer) }
        }
    }

    /// Reads a range in one request, as MCP does.
    private func readExcerpt(of heap: [UInt8], _ transfer: Transfer) {
        let start = Int.random(in: 0..<200, using: &random)
        let count = Int.random(in: 1..<400, using: &random)
        let query = ExcerptQuery(heap: heap, range: UInt64(start)..<UInt64(start + count))
        ask(.read(.excerpt(query), .linearizable), transfer) { [self] answer in
            defer { end(transfer) }
            guard case .excerpt(let bytes, let found) = answer else { return }
            let whole = (found.contents?.manifest.chunks ?? []).flatMap { chunk in
                ContentsLoad.pieces.first { .simulated($0) == chunk.id } ?? []
            }
            guard !bytes.elementsEqual(whole.dropFirst(start).prefix(count)) else { return }
            simulation.fail(Violation("\(transfer.node.nodeID) serves an excerpt that differs from its manifest"))
        }
    }

    /// Faults may take the last copy of a chunk. Then the operator follows the verdict.
    private func deleteLostHeaps() {
        let (model, members) = (simulation.model.contents, simulation.members)
        for heap in model.heaps {
            let isLost = model.chunks(of: heap)?.contains { chunk in !members.contains { $0.disk.holds(chunk.id) } }
            guard isLost == true, let leader = simulation.leader else { continue }
            simulation.ask(.write(.contents(.delete(heap: heap, .none))), at: leader.place) { _ in }
        }
        simulation.after(milliseconds: 1000) { [weak self] _ in self?.deleteLostHeaps() }
    }
}
