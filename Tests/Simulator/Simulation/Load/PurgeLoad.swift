import Bytes
import Diagnostics
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Stores unique markers in each kind of data, deletes them, and requests purges.
///
/// When a member completes a purge, none of its files has a marker that was deleted before, with or without a crash.
/// After the faults end, every member completes one.
final class PurgeLoad {
    private static let prefix: [UInt8] = Array("erase-me-".utf8)

    private unowned let simulation: Simulation
    private var random: SeededRandom
    /// False leaves the histories whole until the end, so that the watchers check automatic purges.
    private let requestsPurges: Bool
    private var isRunning: Bool = false
    private var markerCount: Int = 0
    /// Those whose writes and deletes were all acknowledged.
    private var deleted: [[UInt8]] = []
    /// The last purge that was checked at each place.
    private var checked: [PurgeProgress?]

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
        requestsPurges = random.chance(50)
        checked = simulation.nodes.map { _ in nil }
        simulation.onTurnEnd.append { [weak self] in self?.checkFiles(of: $0) }
    }

    func start() {
        isRunning = true
        perform([], of: nil)
    }

    func stop() { isRunning = false }

    /// Purges the healed cluster.
    func check() throws(Violation) {
        let index = simulation.model.lastApplied
        for _ in 0..<60 {
            guard let leader = simulation.leader, let state = leader.replica?.stateMachine else {
                simulation.run(forMilliseconds: 500)
                continue
            }
            let isDefault =
                simulation.settings.replica.purge.deadlineMilliseconds == PurgeSettings().deadlineMilliseconds
            guard requestsPurges || !isDefault || state.purges.requested > 0 || state.purges.evictedThrough == 0 else {
                throw Violation("a purge has shortened the histories before its time")
            }
            if state.purges.pendingMembers(of: state.configuration, through: index).isEmpty { return }
            if state.purges.requested < index { simulation.ask(.write(.purge(.request)), at: leader.place) { _ in } }
            simulation.run(forMilliseconds: 500)
            if let violation = simulation.violation { throw violation }
        }
        let obstacles = simulation.members.map {
            $0.replica?.status(now: $0.clock.local(simulation.now)).purge.obstacle
        }
        throw Violation("a purge does not complete after the faults ended: \(obstacles); \(simulation.states)")
    }

    private func perform(_ steps: ArraySlice<ClientRequest.Body>, of marker: [UInt8]?) {
        simulation.after(milliseconds: UInt64.random(in: 10...200, using: &random)) { [weak self] simulation in
            guard let self, isRunning else { return }
            let node = random.pick(simulation.nodes).place
            guard let step = steps.first else { return finish(marker, at: node) }
            simulation.ask(step, at: node) { [weak self] answer in
                switch answer {
                case .outcome: self?.perform(steps.dropFirst(), of: marker)
                case .failed(let failure) where !failure.mayHaveTakenEffect: self?.perform(steps, of: marker)
                default: self?.perform([], of: nil)
                }
            }
        }
    }

    private func finish(_ marker: [UInt8]?, at node: Int) {
        if let marker { deleted.append(marker) }
        if requestsPurges, random.chance(20) { simulation.ask(.write(.purge(.request)), at: node) { _ in } }
        markerCount += 1
        let next = Self.prefix + "\(markerCount);".utf8
        perform(steps(for: next)[...], of: next)
    }

    private func steps(for marker: [UInt8]) -> [ClientRequest.Body] {
        let key = IdempotencyKey(scope: marker, fingerprint: 1)
        switch Int.random(in: 0..<5, using: &random) {
        case 0:
            return [
                .write(.put(key: marker, value: marker, condition: .none)),
                .write(.transaction(Transaction(compare: [], then: [.get(key: marker)], otherwise: [])), key: key),
                .write(.delete(key: marker, condition: .none)),
            ]
        case 1:
            let step = SessionEntry(inputHeap: nil, outputHeap: marker, outputFS: nil, code: marker)
            return [
                .write(.session(SessionCommand(marker, .append(step, expecting: .anything))), key: key),
                .write(.session(SessionCommand(marker, .delete))),
            ]
        case 2:
            return [
                .write(.heap(HeapCommand(marker, .merge([TagChange(key: marker, value: marker)]))), key: key),
                .write(.heap(HeapCommand(marker, .clear))),
            ]
        case 3:
            // The second entry keeps their block alive.
            let name = Array("trimmed".utf8)
            let end = simulation.model.resources.entries(of: name).last.map { $0.index + 1 } ?? 0
            let step = { (text: [UInt8]) in SessionEntry(inputHeap: nil, outputHeap: text, outputFS: nil, code: text) }
            let actions: [SessionCommand.Action] = [
                .append(step(marker), expecting: .anything, at: end), .append(step(name), expecting: .anything),
                .trim(before: end + 1),
            ]
            // The last entry with the marker dates its deletion.
            return actions.map { .write(.session(SessionCommand(name, $0))) } + [
                .write(.delete(key: marker, condition: .none))
            ]
        default:
            return [
                .contents(.store(marker, .contents(.put(heap: marker, Manifest(), .none)), key: nil)),
                .write(.contents(.delete(heap: marker, .none))),
            ]
        }
    }

    private func checkFiles(of node: SimulatedNode) {
        guard let purge = node.replica?.completedPurge, purge != checked[node.place] else { return }
        checked[node.place] = purge
        simulation.counters.add(.purgeCompleted)
        guard purge.erasedThrough > 0 else { return }
        let anyMarker = BytePattern(Self.prefix)
        let names = (Array(node.disk.names) + Array(node.disk.durableNames)).sorted { $0.key < $1.key }
        var scanned: Set<Int> = []
        for (path, number) in names where scanned.insert(number).inserted {
            let bytes = node.disk.files[number].contents[...]
            guard anyMarker.isIn(bytes) else { continue }
            for marker in deleted {
                let pattern = BytePattern(marker)
                // A later entry deletes it, or is a late copy of a write.
                guard pattern.isIn(bytes),
                    !simulation.clusterLog.hasEntry(
                        after: purge.erasedThrough, where: { pattern.isIn($0.payload[...]) })
                else { continue }
                let text = String(decoding: marker, as: UTF8.self)
                simulation.fail(Violation("\(node.nodeID) has completed \(purge), but \(path) has \(text)"))
            }
        }
    }
}
