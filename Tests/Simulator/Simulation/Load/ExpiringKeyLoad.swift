import Bytes
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Clients that write a key with a TTL, and then read or renew it until it is gone. Some write a second key in the
/// same transaction, renew both through that one, and replace it.
///
/// The checks, by a clock that runs right: no key expires before its TTL, whatever the leaders have logged of it, and
/// all expire in the end.
final class ExpiringKeyLoad {
    static let prefix = Array("expiring ".utf8)
    /// Clocks that run fast by a tenth are covered by the half second that a leader adds to such times.
    private static let times: ClosedRange<UInt64> = 2000...4000

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var isRunning = false
    private var count = 0

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
    }

    func start() {
        isRunning = true
        for _ in 0..<2 { later { $0.put() } }
    }

    func stop() { isRunning = false }

    func awaitExpiry() throws(Violation) {
        let isOver = { [simulation] in simulation.leader?.replica?.stateMachine.hasKeyLeases == false }
        guard simulation.run(withinMilliseconds: 30_000, until: isOver) else {
            throw simulation.violation ?? Violation("a key has outlived its TTL")
        }
    }

    private func put() {
        count += 1
        let key = Self.prefix + "\(count)".utf8
        let milliseconds = UInt64.random(in: Self.times, using: &random)
        let end = simulation.now.advanced(byMilliseconds: milliseconds)
        let renewed = random.chance(50) ? key : key + " beside".utf8
        let keys = renewed == key ? [key] : [key, renewed]
        let transaction = Operation.transaction(
            Transaction(compare: [], then: keys.map { .put(key: $0, value: []) }, otherwise: []))
        ask(.write(.expiring(.after(milliseconds: milliseconds), transaction))) { [unowned self] answer in
            guard let revision = answer?.acknowledgedRevision else { return later { $0.put() } }
            follow(key, LeaseClaim(name: Lease.name(ofKey: renewed), token: revision), milliseconds, until: end)
        }
    }

    /// Gives the key of a lease another value and TTL, which ends that lease.
    private func replace(_ lease: LeaseClaim) {
        let put = Operation.put(key: Array(lease.name.dropFirst(Lease.keyPrefix.count)), value: [], condition: .none)
        ask(.write(.expiring(.after(milliseconds: Self.times.lowerBound), put))) { _ in }
    }

    private func follow(_ key: [UInt8], _ lease: LeaseClaim, _ milliseconds: UInt64, until end: Instant) {
        later { load in
            let renewedEnd = load.simulation.now.advanced(byMilliseconds: milliseconds)
            let isOwn = lease.name == Lease.name(ofKey: key)
            let query: Query = load.random.chance(isOwn ? 15 : 40) ? .renew([lease]) : .get(key: key)
            load.ask(.read(query, .linearizable)) { [unowned load] answer in
                switch answer {
                case .renewed([nil]) where !isOwn: load.follow(key, lease, milliseconds, until: end)
                case .value(nil), .renewed([nil]):
                    if load.simulation.now < end {
                        load.simulation.fail(Violation("\(String(decoding: key, as: UTF8.self)) has expired early"))
                    }
                    load.later { $0.put() }
                case .renewed:
                    load.simulation.counters.add(.keyRenewed)
                    if !isOwn, load.random.chance(40) { load.replace(lease) }
                    load.follow(key, lease, milliseconds, until: renewedEnd)
                default: load.follow(key, lease, milliseconds, until: end)
                }
            }
        }
    }

    private func ask(_ body: ClientRequest.Body, then receive: @escaping (Answer?) -> Void) {
        simulation.ask(body, at: Int.random(in: 0..<simulation.nodes.count, using: &random), then: receive)
    }

    private func later(_ step: @escaping (ExpiringKeyLoad) -> Void) {
        simulation.after(milliseconds: UInt64.random(in: 100...900, using: &random)) { [weak self] _ in
            if let self, isRunning { step(self) }
        }
    }
}
