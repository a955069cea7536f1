import Bytes
import Raft
import ReplicaTypes
import StateMachine

/// Agents that want the same leases. Each holds one for a while and renews it in time, falls silent, and writes under it once more when it is back.
///
/// The checks, by a clock that runs right: a lease has one valid owner at a time, tokens only grow, who renews in time does not lose it, and
/// of the writes under a lease none comes after one with a later token.
final class LeaseLoad {
    private struct Held {
        let name: Int
        let token: UInt64
        let milliseconds: UInt64
        /// The owner counts from before it asked.
        var end: Instant
    }

    private static let owners = 8
    private static let names = 4
    /// Clocks that run fast by a tenth are covered by the half second that a leader adds to such times (``LeaseManager``).
    private static let times: ClosedRange<UInt64> = 1000...4000

    private unowned let simulation: Simulation
    private var random: SeededRandom
    /// The lease that each owner believes to hold.
    private var held = [Held?](repeating: nil, count: owners)
    /// The greatest token of each lease that somebody was told of.
    private var greatest = [UInt64](repeating: 0, count: names)
    /// The writes under each lease: revision and token.
    private var writes = [[(revision: UInt64, token: UInt64)]](repeating: [], count: names)
    private(set) var isRunning = false

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
    }

    func start() {
        isRunning = true
        for owner in 0..<LeaseLoad.owners { acquireLater(owner) }
    }

    func stop() { isRunning = false }

    /// - Throws: if a write was accepted whose owner had lost the lease to a later one.
    func check() throws(Violation) {
        for (name, writes) in writes.enumerated() {
            let tokens = writes.sorted { $0.revision < $1.revision }.map(\.token)
            guard zip(tokens, tokens.dropFirst()).allSatisfy({ $0 <= $1 }) else {
                throw Violation("lease \(name): writes were accepted under the tokens \(tokens)")
            }
        }
    }

    // MARK: One owner

    private func acquireLater(_ owner: Int, after milliseconds: ClosedRange<UInt64> = 50...1500) {
        simulation.after(milliseconds: UInt64.random(in: milliseconds, using: &random)) { [weak self] _ in
            self?.acquire(owner)
        }
    }

    private func acquire(_ owner: Int) {
        guard isRunning else { return }
        let name = Int.random(in: 0..<LeaseLoad.names, using: &random)
        let milliseconds = UInt64.random(in: LeaseLoad.times, using: &random)
        let asked = simulation.now
        let grant = LeaseCommand.grant(
            name: LeaseLoad.bytes(name), owner: [UInt8(0x61 + owner)], value: [], milliseconds: milliseconds)
        ask(.write(.lease(grant))) { [unowned self] answer in
            guard case .outcome(.lease(.granted(let token, _))) = answer else { return acquireLater(owner) }
            let end = asked.advanced(byMilliseconds: milliseconds)
            take(Held(name: name, token: token, milliseconds: milliseconds, end: end), owner)
        }
    }

    private func take(_ lease: Held, _ owner: Int) {
        simulation.counters.add(.leaseGranted)
        // The answer came too late to be of use.
        guard simulation.now < lease.end else { return acquireLater(owner) }
        if let other = held.firstIndex(where: { $0?.name == lease.name && simulation.now < $0?.end ?? .zero }) {
            simulation.fail(Violation("lease \(lease.name) belongs to the owners \(other) and \(owner) at once"))
        }
        if lease.token <= greatest[lease.name] {
            simulation.fail(Violation("lease \(lease.name) has the token \(lease.token) after \(greatest[lease.name])"))
        }
        greatest[lease.name] = lease.token
        held[owner] = lease
        goOn(owner)
    }

    private func goOn(_ owner: Int) {
        guard let lease = held[owner] else { return }
        let isSilent = Int.random(in: 0..<8, using: &random) == 0
        let pause = isSilent ? lease.milliseconds * 3 : UInt64.random(in: 50...lease.milliseconds / 3, using: &random)
        simulation.after(milliseconds: pause) { [weak self] _ in
            guard let self, isRunning else { return }
            if isSilent || Int.random(in: 0..<4, using: &random) == 0 {
                write(owner, isLast: isSilent)
            } else if random.chance(20) {
                askRemainingTime(owner)
            } else {
                renew(owner)
            }
        }
    }

    private func renew(_ owner: Int) {
        guard let lease = held[owner] else { return }
        let asked = simulation.now
        let claim = LeaseClaim(name: LeaseLoad.bytes(lease.name), token: lease.token)
        ask(.read(.renew([claim]), .linearizable)) { [unowned self] answer in
            if case .renewed(let times) = answer {
                guard times[0] != nil else { return lose(owner) }
                held[owner]?.end = max(lease.end, asked.advanced(byMilliseconds: lease.milliseconds))
            }
            goOn(owner)
        }
    }

    /// The remaining time never exceeds the TTL. `.max` means that the leader runs no countdown for it.
    private func askRemainingTime(_ owner: Int) {
        guard let lease = held[owner] else { return }
        ask(.read(.leaseTime(lease.token), .linearizable)) { [unowned self] answer in
            if case .leaseTime(let left) = answer, left != .max, left > lease.milliseconds {
                simulation.fail(Violation("lease \(lease.name) has \(left) of \(lease.milliseconds) ms left"))
            }
            renew(owner)
        }
    }

    private func write(_ owner: Int, isLast: Bool) {
        guard let lease = held[owner] else { return }
        let claim = LeaseClaim(name: LeaseLoad.bytes(lease.name), token: lease.token)
        // It is there for its revision, and changes nothing.
        let write = Operation.delete(key: Array("nobody writes this".utf8), condition: .none)
        ask(.write(.underLease(claim, ends: isLast, write))) { [unowned self] answer in
            switch answer {
            case .outcome(.delete(let revision, _)): writes[lease.name].append((revision, lease.token))
            case .outcome(.leaseLost): return lose(owner)
            default: break
            }
            guard isLast else { return goOn(owner) }
            held[owner] = nil
            acquireLater(owner)
        }
    }

    /// An owner was told that its lease has ended.
    private func lose(_ owner: Int) {
        guard let lease = held[owner] else { return }
        simulation.counters.add(.leaseLost)
        if simulation.now < lease.end {
            simulation.fail(
                Violation("owner \(owner) has lost lease \(lease.name);\(lease.token) before its time was over"))
        }
        held[owner] = nil
        acquireLater(owner)
    }

    private func ask(_ body: ClientRequest.Body, then receive: @escaping (Answer?) -> Void) {
        simulation.ask(body, at: Int.random(in: 0..<simulation.nodes.count, using: &random), then: receive)
    }

    private static func bytes(_ name: Int) -> [UInt8] { Array("lease \(name)".utf8) }
}
