import Bytes
import Raft

@testable import StateMachine

/// Entries of every sort in a seeded order: what a cluster might commit, and some that none should.
struct RandomLoad {
    private static let nodes = (1...4).map { InstanceID(high: 7, low: $0) }
    private var random: SeededRandom
    private var time: UInt64 = 1_000_000
    private var sequences: [InstanceID: UInt64] = [:]
    /// The index of the last entry that asked for a comparison.
    private var compared: UInt64 = 0
    /// Of all leases that were asked for.
    private var claims: [LeaseClaim] = []
    private let keyCount: UInt64
    private let valueSize: UInt64
    /// What came with release 0.3 is not in the loads whose snapshots are known by their checksums.
    private let withRelease03: Bool

    init(seed: UInt64, keyCount: UInt64 = 50, valueSize: UInt64 = 40, withRelease03: Bool = false) {
        random = SeededRandom(seed: seed)
        self.keyCount = keyCount
        self.valueSize = valueSize
        self.withRelease03 = withRelease03
    }

    mutating func below(_ bound: UInt64) -> UInt64 { random.next() % bound }

    /// The entry after `index`.
    mutating func entry(after index: UInt64) -> LogEntry {
        let (kind, payload) = index == 0 ? (.configuration, configuration()) : payload()
        switch kind == .command ? operation(of: payload) : nil {
        case .compareHashes: compared = index + 1
        case .lease(.grant(let name, _, _, _)): claims.append(LeaseClaim(name: name, token: index + 1))
        default: break
        }
        return LogEntry(term: 1 + index / 100, index: index + 1, kind: kind, payload: payload)
    }

    private func operation(of payload: [UInt8]) -> Operation? {
        guard payload.count > 8 else { return nil }
        // discarded: some payloads are no commands
        return (try? Command.decode(payload: payload))?.operation
    }

    private mutating func payload() -> (LogEntry.Kind, [UInt8]) {
        switch below(100) {
        case 0: return (.noop, [])
        case 1: return (.configuration, configuration())
        case 2: return (.command, (0..<below(40)).map { _ in UInt8(truncatingIfNeeded: random.next()) })
        default: break
        }
        // Now and then a leader's clock is far ahead, or behind.
        time = below(40) == 0 ? below(1 << 40) : time + below(2000)
        return (.command, Command.payload(timestamp: time, commandBytes: command().encode()))
    }

    /// Some of the nodes, so that announcements come and go.
    private mutating func configuration() -> [UInt8] {
        var members: [Member] = []
        for (number, node) in RandomLoad.nodes.enumerated() where members.isEmpty || below(4) > 0 {
            members.append(
                Member(
                    number: UInt32(number + 1), nodeID: "n\(number)", address: "host\(number):1", instance: node,
                    isLearner: !members.isEmpty && below(4) == 0))
        }
        return ConfigurationCodec.encode(Configuration(clusterID: ClusterID(high: 1, low: 1), members: members))
    }

    private mutating func command() -> Command {
        let key =
            below(3) == 0
            ? IdempotencyKey(scope: Array("PUT retry\(below(200))".utf8), fingerprint: below(20) == 0 ? 1 : 0) : nil
        guard below(2) == 0 else { return Command(operation(), idempotencyKey: key) }
        let node = RandomLoad.nodes[Int(below(4))]
        let next = sequences[node, default: 0]
        // Copies come too, and some of those nobody waits for.
        let sequence = below(5) == 0 ? next - min(next, below(10)) : next + 1
        sequences[node] = max(next, sequence)
        let request = RequestID(instance: node, boot: 1 + next / 50, sequence: sequence)
        return Command(
            operation(), requestID: request, completedBelow: sequence - min(sequence, below(8)), idempotencyKey: key)
    }

    private mutating func operation() -> Operation {
        if withRelease03, below(5) == 0 { return .token(tokenCommand()) }
        if withRelease03, below(6) == 0 { return leaseOperation() }
        switch below(18) {
        case 16...17: return .mcpSession(mcpSessionCommand())
        case 10...12: return .session(sessionCommand())
        case 13...15: return .heap(heapCommand())
        case 0...4: return .put(key: key(), value: value(), condition: condition())
        case 5...6: return .delete(key: key(), condition: condition())
        case 7...8: return .transaction(transaction())
        case 9 where below(3) == 0:
            guard compared > 0, below(3) > 0 else { return .compareHashes }
            return .reportHash(
                HashReport(
                    instance: RandomLoad.nodes[Int(below(4))], index: compared,
                    hash: StateHash(high: 1, low: below(8) / 7)))
        default:
            let number = Int(below(4))
            return .announce(
                MemberAttributes(
                    instance: RandomLoad.nodes[number], nodeID: "n\(number)",
                    clientAddress: below(2) == 0 ? nil : "host\(number):2", version: "1.\(below(3))",
                    maxStateSize: below(1000), maxValueSize: below(1000)))
        }
    }

    mutating func sessionCommand() -> SessionCommand {
        let name = name()
        if withRelease03, below(6) == 0 { return newSessionCommand(name) }
        switch below(20) {
        case 0: return SessionCommand(name, .delete)
        case 1: return SessionCommand(name, .copy(to: self.name()))
        case 2: return SessionCommand(name, .trim(before: below(60)))
        default:
            let expected: [ExpectedHead] = [.anything, .anything, .empty, .heap(self.name())]
            return SessionCommand(
                name,
                .append(
                    SessionEntry(
                        inputHeap: below(2) == 0 ? nil : self.name(), outputHeap: self.name(),
                        outputFS: below(2) == 0 ? nil : self.name(), code: text()),
                    expecting: expected[Int(below(4))]))
        }
    }

    private mutating func newSessionCommand(_ name: [UInt8]) -> SessionCommand {
        guard below(3) > 0 else {
            return SessionCommand(name, .fork(to: self.name(), through: below(3) == 0 ? nil : below(20)))
        }
        let entry = SessionEntry(
            inputHeap: nil, outputHeap: self.name(), outputFS: nil, code: text(), meta: below(2) == 0 ? nil : text())
        return SessionCommand(
            name,
            .append(
                entry, expecting: .anything, at: below(2) == 0 ? nil : below(20),
                tags: below(2) == 0 ? [] : [HeapTag(key: self.name(), value: text())]))
    }

    private mutating func leaseOperation() -> Operation {
        let claim = claim()
        switch below(10) {
        case 0: return .lease(.release(claim))
        case 1: return .lease(.expire([claim, self.claim()], term: 1 + below(2)))
        case 2: return .underLease(claim, ends: below(2) == 0, .delete(key: key(), condition: .exists))
        case 3...5:
            let operation =
                below(3) > 0 ? Operation.put(key: key(), value: value(), condition: .none) : .transaction(transaction())
            return .expiring(below(3) == 0 ? .after(milliseconds: 1000) : .with(claim), operation)
        case 6: return .deleteAll(prefix: key())
        default:
            return .lease(
                .grant(name: name(), owner: name(), value: text(), milliseconds: 1000 + below(100)))
        }
    }

    /// One of the last leases, most often.
    private mutating func claim() -> LeaseClaim {
        claims.suffix(4).isEmpty || below(4) == 0
            ? LeaseClaim(name: name(), token: below(400))
            : claims.suffix(4)[claims.count - 1 - Int(below(UInt64(claims.suffix(4).count)))]
    }

    mutating func mcpSessionCommand() -> MCPSessionCommand {
        let uri = Array("heap:///".utf8) + name()
        return switch below(10) {
        case 0...2: .open(mcpSession(), revision: Array("2025-11-25".utf8), sessionLog: name())
        case 3: .close(mcpSession())
        case 4...5: .touch((0..<below(4)).map { _ in mcpSession() })
        case 6: .unsubscribe(mcpSession(), uri: uri)
        default: .subscribe(mcpSession(), uri: uri)
        }
    }

    private mutating func mcpSession() -> MCPSessionID { MCPSessionID(high: below(6), low: below(4)) }

    mutating func tokenCommand() -> TokenCommand {
        let isAnonymous = below(8) == 0
        let name = isAnonymous ? AccessToken.anonymousName : name()
        switch below(40) {
        case 0: return .open
        case 1...9: return .revoke(name: name)
        case 10...19: return .rotate(name: name, secret(), oldExpiresAt: below(1000))
        default:
            let kinds = AccessRules.Resource.allCases
            let scopes = (0..<below(4)).map { _ in
                AccessRules.Scope(resource: kinds[Int(below(3))], name: self.name(), isPrefix: below(2) == 0)
            }
            let rules = AccessRules(isAdministrator: below(4) == 0, readsMetrics: below(2) == 0, write: scopes)
            return .create(
                name: name, isAnonymous ? nil : secret(), rules, expiresAt: below(2) == 0 ? nil : below(1000),
                by: self.name())
        }
    }

    private mutating func secret() -> AccessToken.Secret {
        AccessToken.Secret(id: below(12), digest: [UInt8](repeating: UInt8(below(2)), count: 32))
    }

    mutating func heapCommand() -> HeapCommand {
        let heap = name()
        let keys = ["", "a", "b", "é"].filter { _ in below(2) == 0 }.map { Array("tag\($0)".utf8) }
        switch below(10) {
        case 0: return HeapCommand(heap, .clear)
        case 1...3: return HeapCommand(heap, .replace(keys.map { HeapTag(key: $0, value: name()) }))
        default:
            return HeapCommand(heap, .merge(keys.map { TagChange(key: $0, value: below(3) == 0 ? nil : name()) }))
        }
    }

    /// Few, and some begin like others.
    private mutating func name() -> [UInt8] { Array(["a", "a:b", "a\u{0}", "ä", "b/c"][Int(below(5))].utf8) }

    private mutating func text() -> [UInt8] { [UInt8](repeating: 0x61, count: Int(below(valueSize))) }

    mutating func transaction() -> Transaction {
        let comparisons = (0..<below(3)).map { _ in
            let demands: [Comparison.Demand] = [.exists(below(2) == 0), .revision(below(100)), .value(value())]
            return Comparison(key: key(), demands[Int(below(10)) % 3])
        }
        return Transaction(compare: comparisons, then: branch(), otherwise: branch())
    }

    private mutating func branch() -> [TransactionOperation] {
        var keys: Set<[UInt8]> = []
        var operations: [TransactionOperation] = []
        for _ in 0..<below(5) {
            let key = key()
            // Seldom one names a key twice: that is no command then.
            guard keys.insert(key).inserted || below(50) == 0 else { continue }
            switch below(3) {
            case 0: operations.append(.put(key: key, value: value()))
            case 1: operations.append(.delete(key: key))
            default: operations.append(.get(key: key))
            }
        }
        return operations
    }

    private mutating func condition() -> Condition {
        [.none, .none, .none, .absent, .exists, .matchesAny(revisions: [below(100)])][Int(below(6))]
    }

    mutating func key() -> [UInt8] { Array("key\(below(keyCount))".utf8) }

    mutating func value() -> [UInt8] {
        [UInt8](repeating: UInt8(truncatingIfNeeded: random.next()), count: Int(below(valueSize)))
    }
}

extension StateMachine {
    /// All bytes of its snapshot.
    var snapshot: [UInt8] { snapshotFrames.flatMap { $0 } }

    var snapshotFrames: [[UInt8]] {
        var encoder = SnapshotEncoder(self)
        var frames: [[UInt8]] = []
        while let frame = encoder.next() { frames.append(frame) }
        return frames
    }

    /// What a node has that loads the snapshot of this one.
    func restored() throws -> StateMachine {
        var decoder = SnapshotDecoder(
            StateMachine(
                history: history.keys.limits, idempotencyTable: idempotencyTable.limits,
                resources: history.resources.limits, mcpSessions: mcpSessions.limits))
        try decoder.add(snapshot[...])
        return try decoder.finish().0
    }
}
