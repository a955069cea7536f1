import Bytes
import Chunks
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// Clients that write a few conversations, and retry under their idempotency keys.
///
/// ``ConversationModel`` judges every outcome, and the state of the nodes. So a write is atomic, nothing comes between
/// `If-Match` and the write, and no log expires early.
final class ConversationLoad {
    private static let clients: Int = 2
    /// In milliseconds.
    private static let ttls: ClosedRange<UInt64> = 300...4000

    private unowned let simulation: Simulation
    private var random: SeededRandom
    private var isRunning: Bool = false
    private var nextLabel: UInt64 = 1
    /// The last answer about each log. Looked up, never iterated.
    private var known: [[UInt8]: (revision: UInt64, next: UInt64)] = [:]
    /// The last acknowledged batch of each log's stage. Looked up, never iterated.
    private var staged: [[UInt8]: (stage: StageReference, firstIndex: UInt64)] = [:]

    init(_ simulation: Simulation) {
        self.simulation = simulation
        random = SeededRandom(seed: simulation.random.next())
    }

    func start() {
        isRunning = true
        for _ in 0..<Self.clients { sendLater(nil) }
    }

    func stop() { isRunning = false }

    /// Runs the healed cluster until every log with a TTL has expired.
    func awaitExpiry() throws(Violation) {
        let hasTTL: () -> Bool = { [simulation] in simulation.model.conversations.logs.values.contains { $0.ttl != nil }
        }
        let hasExpired: Bool = simulation.run(withinMilliseconds: 5 * Self.ttls.upperBound) { !hasTTL() }
        if let violation = simulation.violation { throw violation }
        guard hasExpired else { throw Violation("a conversation has outlived its TTL after the faults ended") }
        for _ in 0..<simulation.model.conversations.expiredCount { simulation.counters.add(.conversationExpired) }
    }

    /// - Parameter retry: a request whose outcome is unknown.
    private func sendLater(_ retry: (Operation, IdempotencyKey)?) {
        simulation.after(milliseconds: UInt64.random(in: 10...300, using: &random)) { [weak self] simulation in
            // Conversations need disk format 7, and so do the revisions of their steps.
            guard let self, isRunning else { return }
            guard simulation.model.format >= .v7 else { return sendLater(nil) }
            let (operation, key): (Operation, IdempotencyKey) =
                retry ?? (nextOperation(), IdempotencyKey(scope: ConversationModel.prefix + label(), fingerprint: 1))
            let node: Int = Int.random(in: simulation.nodes.indices, using: &random)
            simulation.ask(.write(operation, key: key), at: node) { [unowned self] answer in
                guard case .outcome(let outcome) = answer, outcome != .erased else {
                    return sendLater(random.chance(80) ? (operation, key) : nil)
                }
                check(outcome, of: operation, key)
                sendLater(nil)
            }
        }
    }

    private func check(_ outcome: Outcome, of operation: Operation, _ key: IdempotencyKey) {
        // A node answers in the turn in which it applies, and the model follows at the end of that turn.
        simulation.after(milliseconds: 1) { simulation in
            let expected: Outcome? = simulation.model.outcomes[key.scope]
            if outcome != expected {
                simulation.fail(Violation("\(operation) gave \(outcome), not \(expected.debugDescription)"))
            }
        }
        guard case .session(let command) = operation else { return }
        switch outcome {
        case .session(.written(let written)):
            simulation.counters.add(.conversationWritten)
            known[command.session] = (written.revision, written.next)
        case .session(.revisionMismatch(let current)):
            known[command.session] = current.map { ($0, known[command.session]?.next ?? 0) }
        case .session(.staged(let count)):
            guard case .stage(let batch) = command.action else { break }
            staged[command.session] = (StageReference(id: batch.stage.id, count: count), batch.firstIndex)
        case .session(.stageMismatch): staged[command.session] = nil
        default: break
        }
    }

    private func nextOperation() -> Operation {
        let name: [UInt8] = someName()
        let action: SessionCommand.Action
        switch Int.random(in: 0..<100, using: &random) {
        case ..<20 where simulation.model.format >= .v8: action = someStaging(name)
        case ..<72: action = .write(someWrite(name))
        case ..<80:
            let step: SessionEntry = SessionEntry(inputHeap: nil, outputHeap: label(), outputFS: nil, code: [])
            action = .append(step, expecting: .anything, at: random.chance(60) ? known[name]?.next ?? 0 : nil)
        case ..<90: action = .fork(to: someName())
        case ..<93: action = .trim(before: someIndex(name))
        case ..<98: action = .deleteIf(someCondition(name))
        default: return .deleteSessions(prefix: Array(name.dropLast()))
        }
        return .session(SessionCommand(name, action))
    }

    private func someStaging(_ name: [UInt8]) -> SessionCommand.Action {
        let fresh = StageReference(id: Array("\(Int.random(in: 0..<4, using: &random))".utf8), count: 0)
        guard random.chance(90) else { return .discardStage(id: fresh.id) }
        let (stage, firstIndex) = staged[name] ?? (fresh, random.chance(50) ? 0 : someIndex(name))
        let entries = (0..<Int.random(in: 0...3, using: &random)).map { _ in
            StageBatch.Entry(SessionEntry(SessionMessage(data: someData())))
        }
        return .stage(StageBatch(to: stage, firstIndex: firstIndex, entries: entries))
    }

    private func someWrite(_ name: [UInt8]) -> SessionWrite {
        var write: SessionWrite = SessionWrite()
        write.condition = someCondition(name)
        if random.chance(25) { write.truncation = someIndex(name) }
        if let (stage, firstIndex) = staged[name], random.chance(50) {
            write.staged = stage
            if random.chance(70) { write.truncation = firstIndex }
            if random.chance(80) { staged[name] = nil }
        }
        for _ in 0..<(random.chance(60) ? Int.random(in: 1...3, using: &random) : 0) {
            write.messages.append(
                SessionMessage(id: random.chance(50) ? label() : nil, data: someData(), isOpaque: random.chance(20)))
        }
        for field in ["a", "b"] where random.chance(25) {
            write.stateChanges.append(.init(name: Array(field.utf8), value: random.chance(70) ? label() : nil))
        }
        if random.chance(30) { write.ttl = random.chance(20) ? 0 : UInt64.random(in: Self.ttls, using: &random) }
        if random.chance(30) { write.keys = [random.chance(80) ? .put(key: name, value: label()) : .delete(key: name)] }
        if simulation.model.format >= .v8, random.chance(2) { write.closure = SessionClosure(reason: label()) }
        return write
    }

    private func someCondition(_ name: [UInt8]) -> Condition {
        switch Int.random(in: 0..<10, using: &random) {
        case ..<4: .none
        case 4: .exists
        default: known[name].map { .matchesAny(revisions: [$0.revision]) } ?? .absent
        }
    }

    /// One of six, in two groups.
    private func someName() -> [UInt8] {
        let number: Int = Int.random(in: 0..<6, using: &random)
        return ConversationModel.prefix + "\(number / 3)/\(number)".utf8
    }

    private func someIndex(_ name: [UInt8]) -> UInt64 {
        UInt64.random(in: 0...(known[name]?.next ?? 0) + 1, using: &random)
    }

    /// A label, rarely padded until its block nearly fills one or two packs, or just exceeds them.
    private func someData() -> [UInt8] {
        let packBytes: Int = simulation.settings.replica.archive.limits.packBytes
        guard packBytes <= 1 << 10, random.chance(10) else { return label() }
        let size: Int = packBytes * random.pick([1, 2]) - Int.random(in: 0...100, using: &random)
        return label() + Array(repeating: UInt8(ascii: "0"), count: size)
    }

    /// Unique, and valid JSON.
    private func label() -> [UInt8] {
        nextLabel += 1
        return Array("\(nextLabel)".utf8)
    }
}
