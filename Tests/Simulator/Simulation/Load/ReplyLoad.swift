import Bytes
import Raft
import ReplicaTypes
import StateMachine

/// Writers that stream replies as the clients do. They stall, lose their leases, take over, and are stopped.
/// ``ReplyReader`` follows them.
final class ReplyLoad {
    private unowned let simulation: Simulation
    private var random: SeededRandom
    private let readers: [ReplyReader]
    private var isRunning: Bool = false
    private var lastToken: Int = 0
    private var acknowledged: [(epoch: UInt64, index: UInt64, message: SessionMessage)] = []

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
        readers = ReplyModel.names.map { ReplyReader(of: $0, in: simulation) }
    }

    func start() {
        isRunning = true
        for _ in 0..<2 { later { $0.acquire() } }
        for reader in readers { reader.reconnect() }
    }

    func stop() { isRunning = false }

    /// Runs the healed cluster until every reader is current, and judges all that was written and read.
    func check() throws(Violation) {
        let isCurrent = simulation.run(withinMilliseconds: 60_000) { readers.allSatisfy(\.isCurrent) }
        if let violation = simulation.violation { throw violation }
        guard isCurrent else { throw Violation("a reader has not caught up after the faults ended") }
        for reader in readers { try reader.finish() }
        for (epoch, index, message) in acknowledged {
            let entries = simulation.model.replies.epochs[epoch]?.log.entries ?? []
            guard entries.indices.filter({ entries[$0].message == message }) == [Int(index)] else {
                throw Violation("token \(index) of epoch \(epoch) is not stored exactly once")
            }
        }
    }

    private func acquire() {
        guard simulation.model.format >= .v8 else { return later { $0.acquire() } }
        let name = random.pick(ReplyModel.names)
        guard random.chance(80) else { return ask(.write(interference(with: name))) { load, _ in load.acquire() } }
        // Two names, so that a second writer can try a log whose lease is held.
        let lease = name + [random.pick([0x61, 0x62])]
        ask(.write(.lease(.grant(name: lease, owner: name, value: [], milliseconds: 1500)))) { load, answer in
            guard case .outcome(.lease(.granted(let token, _))) = answer else { return load.acquire() }
            var write = SessionWrite()
            write.binds = true
            if load.random.chance(20) { write.truncation = 1 }
            load.send(write, to: name, LeaseClaim(name: lease, token: token), after: nil)
        }
    }

    private func interference(with name: [UInt8]) -> Operation {
        var write = SessionWrite()
        switch Int.random(in: 0..<5, using: &random) {
        case 0: write.closure = SessionClosure(reason: name)
        case 1: write.messages = [nextToken()]
        case 2: return .session(SessionCommand(name, .fork(to: random.pick(ReplyModel.names))))
        default: write.stateChanges = [.init(name: [], value: Array(nextToken().data))]
        }
        return .session(SessionCommand(name, .write(write)))
    }

    /// - Parameter start: the position at which the messages belong; `nil` for the write that binds the log.
    private func send(
        _ write: SessionWrite, to name: [UInt8], _ claim: LeaseClaim, after start: (epoch: UInt64, next: UInt64)?
    ) {
        let operation = Operation.session(SessionCommand(name, .write(write)))
        ask(.write(.underLease(claim, ends: write.closure != nil, operation))) { load, answer in
            switch answer {
            case .outcome(.session(.written(let written))):
                load.acknowledge(write, before: written.next, epoch: written.epoch)
                guard write.closure == nil else { return load.acquire() }
                load.send(load.nextBatch(written.revision), to: name, claim, after: (written.epoch, written.next))
            case .outcome(.session(.revisionMismatch)): load.resolve(write, to: name, claim, after: start)
            case .outcome(.session(.logClosed)):
                load.ask(.write(.underLease(claim, ends: true, .session(SessionCommand(name, .delete))))) { load, _ in
                    load.acquire()
                }
            case .outcome(.leaseLost), .outcome(.session): load.acquire()
            default: load.send(write, to: name, claim, after: start)
            }
        }
    }

    /// Finds out whether a batch was applied.
    private func resolve(
        _ write: SessionWrite, to name: [UInt8], _ claim: LeaseClaim, after start: (epoch: UInt64, next: UInt64)?
    ) {
        ask(.read(.session(.summary(session: name)), .linearizable)) { load, answer in
            guard case .session(.summary(let log?)) = answer, log.epoch == start?.epoch, log.status.writer == claim
            else { return load.acquire() }
            var next = write
            next.condition = .matchesAny(revisions: [log.revision])
            if log.indexes.upperBound != start?.next {
                load.acknowledge(write, before: log.indexes.upperBound, epoch: log.epoch)
                next = load.nextBatch(log.revision)
            }
            load.send(next, to: name, claim, after: (log.epoch, log.indexes.upperBound))
        }
    }

    private func acknowledge(_ write: SessionWrite, before end: UInt64, epoch: UInt64) {
        for (index, message) in zip((0..<end).reversed(), write.messages.reversed()) {
            acknowledged.append((epoch, index, message))
        }
    }

    private func nextBatch(_ revision: UInt64) -> SessionWrite {
        var write = SessionWrite()
        write.condition = .matchesAny(revisions: [revision])
        write.binds = true
        write.messages = (0..<random.pick([1, 1, 3])).map { _ in nextToken() }
        if random.chance(10) { write.closure = SessionClosure() }
        return write
    }

    /// Unique, with characters that a step must not split.
    private func nextToken() -> SessionMessage {
        lastToken += 1
        return SessionMessage(data: Array("\"\(lastToken) é\u{2028}\"".utf8), isOpaque: random.chance(30))
    }

    private func ask(_ body: ClientRequest.Body, then receive: @escaping (ReplyLoad, Answer?) -> Void) {
        simulation.ask(body, at: random.pick(simulation.nodes).place) { [weak self] answer in
            guard let self else { return }
            let isLost = random.chance(5)
            later { receive($0, isLost ? nil : answer) }
        }
    }

    private func later(_ action: @escaping (ReplyLoad) -> Void) {
        simulation.after(milliseconds: UInt64.random(in: 10...400, using: &random)) { [weak self] _ in
            if let self, isRunning { action(self) }
        }
    }
}
