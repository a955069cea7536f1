import Bytes
import Etcd
import Replica
import ReplicaTypes
import StateMachine

/// Clients of etcd's API on a few keys: ranges of the present and the past, puts, deletes, nested transactions, and leases that end.
/// ``EtcdHistory`` judges their answers.
final class EtcdLoad {
    private static let clients = 2

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var history = EtcdHistory()
    private var events: EtcdEvents
    private var (lastValue, lastLease): (Int, Int64) = (0, 0)
    private var isRunning = false
    private var busy = 0

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
        events = EtcdEvents(lowestLimit: Int(clamping: simulation.settings.replica.maxHistorySize ?? 2 << 30))
        simulation.stateCheck = { [weak self] (state, place) throws(Violation) in
            if let self, try events.observe(state, at: place) { self.simulation.counters.add(.historyEvicted) }
        }
    }

    var isIdle: Bool { busy == 0 }

    /// Begins at some moment in the first half, so that revisions are not counted before.
    func start(within milliseconds: UInt64) {
        (isRunning, busy) = (true, EtcdLoad.clients)
        for _ in 0..<busy { askNext(within: 1 + milliseconds / 2) }
    }

    func stop() { isRunning = false }

    /// The events that the members have reported must explain every answer.
    func check() throws(Violation) { try history.check(against: events.all) }

    private func askNext(within milliseconds: UInt64 = 80) {
        simulation.after(milliseconds: UInt64.random(in: 1...milliseconds, using: &random)) { [weak self] _ in
            self?.ask()
        }
    }

    private func ask() {
        guard isRunning else { return busy -= 1 }
        let (command, floor) = (nextCommand(), history.toldRevision)
        var question = ClientRequest.Body.write(.etcd(command))
        if let operation = command.operation, !operation.mayWrite { question = .read(.etcd(operation), .linearizable) }
        simulation.ask(question, at: random.pick(simulation.nodes).place) { [self] answer in
            defer { askNext() }
            guard let operation = command.operation else { return }
            switch answer {
            case .outcome(.etcd(let result)): note(operation, result, floor)
            case .keyspace(let keyspace): note(operation, keyspace.read(operation), floor)
            case .failed(let failure) where !failure.mayHaveTakenEffect: break
            default: history.unknown.append(operation)
            }
        }
    }

    private func note(_ operation: RequestOp, _ result: EtcdResult, _ floor: Int64) {
        guard let response = result.response else { return }
        simulation.counters.add(.etcdAnswer)
        history.add(
            EtcdHistory.Exchange(request: operation, floor: floor, response: response, revision: result.revision))
    }

    // MARK: Requests

    private func nextCommand() -> EtcdCommand {
        switch Int.random(in: 0..<24, using: &random) {
        case 0:
            lastLease += 1
            return .grant(.with { ($0.id, $0.ttl) = (lastLease, 1) })
        case 1: return .revoke(.with { $0.id = lastLease - 1 })
        case 2:
            let revision: Int64 = history.toldRevision - random.pick([0, 40, 400, 400])
            events.requestedCompaction = max(events.requestedCompaction, revision)
            return .compaction(.with { $0.revision = revision })
        default: return .operation(operation(depth: 0))
        }
    }

    private func operation(depth: Int) -> RequestOp {
        let key = random.pick(EtcdHistory.keys)
        let range = KeyRange(key, random.pick([[], Array("etcd0".utf8)]))
        switch Int.random(in: 0..<(depth < 2 ? 10 : 7), using: &random) {
        case 0..<3:
            lastValue += 1
            let lease = random.chance(25) ? lastLease : 0
            return .put(
                .with { ($0.key, $0.value, $0.lease, $0.prevKV) = (key, Array("\(lastValue)".utf8), lease, true) })
        case 3: return .deleteRange(.with { ($0.keys, $0.prevKV) = (range, true) })
        case 4..<7:
            let revision: Int64 = random.chance(40) ? history.toldRevision - random.pick([1, 5, 50]) : 0
            return .range(.with { ($0.keys, $0.revision) = (range, revision) })
        default:
            var txn = TxnRequest()
            txn.compare = [.with { ($0.keys, $0.result, $0.version) = (range, .greater, random.pick([0, 1])) }]
            txn.success = (0..<2).map { _ in self.operation(depth: depth + 1) }
            txn.failure = (0..<2).map { _ in self.operation(depth: depth + 1) }
            return .txn(txn)
        }
    }
}
