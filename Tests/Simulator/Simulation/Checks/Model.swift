import Bytes
import Raft
import StateMachine

/// The state that the applied commands lead to, computed by the simplest means: the oracle for the state machine and its retry tables.
struct Model {
    /// The size of all commands that change a session log.
    private(set) var appendedBytes: Int = 0
    private struct Session: Hashable {
        let instance: InstanceID
        let boot: UInt64
    }

    private(set) var lastApplied: LogIndex = 0
    /// Every key that was ever written, in the order of its first write.
    private(set) var keys: [[UInt8]] = []
    /// The keys that are present. Looked up, never iterated.
    private var values: [[UInt8]: Versioned] = [:]
    private var known: Set<[UInt8]> = []
    private var completedBelow: [Session: UInt64] = [:]
    private var carriedOut: Set<RequestID> = []
    /// The scopes of idempotency keys; none is forgotten while a trial lasts.
    private var idempotencyKeys: Set<[UInt8]> = []
    private(set) var resources = ResourceModel()
    private(set) var contents = ContentsModel()
    private(set) var conversations: ConversationModel = ConversationModel()
    private(set) var replies: ReplyModel = ReplyModel()
    /// The outcomes of commands of conversations, by the scope of their idempotency key. Looked up, never iterated.
    private(set) var outcomes: [[UInt8]: Outcome] = [:]
    /// The last format that an upgrade entry has enabled.
    private(set) var format: DiskFormat = .v2
    /// The time of the last command, in Unix milliseconds.
    private var timestamp: UInt64 = 0

    mutating func apply(_ entry: LogEntry) throws(Violation) {
        lastApplied = entry.index
        resources.beginEntry()
        // discarded: no node takes a configuration that cannot be read
        if entry.kind == .configuration, let next = try? ConfigurationCodec.decode(entry.payload) {
            contents.configure(next, index: entry.index)
        }
        guard entry.kind == .command else { return }
        let command: Command
        do {
            command = try Command.decode(payload: entry.payload)
            var reader = ByteReader(entry.payload)
            let time = try LeaderTime(reading: &reader)
            timestamp = time.mayFall ? time.milliseconds : max(timestamp, time.milliseconds)
            conversations.advance(to: time.milliseconds)
        } catch {
            throw Violation("the command at \(entry.position) cannot be read: \(error)")
        }
        guard isFirst(command) else { return }
        if command.operation.changesSessionLog { appendedBytes += entry.payload.count }
        defer { if conversations.lastChange == entry.index { replies.update(from: conversations, index: entry.index) } }
        if case .lease(let lease) = command.operation { conversations.perform(lease, at: entry.position) }
        guard let outcome = conversations.perform(command.operation, index: entry.index, timestamp: timestamp) else {
            return perform(command.operation, index: entry.index)
        }
        if let key = command.idempotencyKey { outcomes[key.scope] = outcome }
        if case .session(.written) = outcome, case .session(let session) = command.operation,
            case .write(let write) = session.action
        {
            perform(Transaction(compare: [], then: write.keys, otherwise: []), index: entry.index)
        }
    }

    private mutating func isFirst(_ command: Command) -> Bool {
        guard isFirstRequest(command) else { return false }
        return command.idempotencyKey.map { idempotencyKeys.insert($0.scope).inserted } ?? true
    }

    private mutating func isFirstRequest(_ command: Command) -> Bool {
        guard let request = command.requestID else { return true }
        let session = Session(instance: request.instance, boot: request.boot)
        let bound = max(completedBelow[session] ?? 0, command.completedBelow)
        completedBelow[session] = bound
        return request.sequence >= bound && carriedOut.insert(request).inserted
    }

    private mutating func perform(_ operation: Operation, index: LogIndex) {
        switch operation {
        case .put(let key, let value, let condition):
            if condition.holds(for: values[key]?.revision) { put(key, value, index) }
        case .delete(let key, let condition):
            if condition.holds(for: values[key]?.revision) { values[key] = nil }
        case .transaction(let transaction): perform(transaction, index: index)
        case .session(let command): resources.perform(command, timestamp: timestamp)
        case .heap(let command): resources.perform(command)
        case .contents(let command): contents.perform(command, index: index)
        case .upgrade(let enabled): format = max(format, enabled)
        // No client of a trial reads anything else.
        default: break
        }
    }

    private mutating func perform(_ transaction: Transaction, index: LogIndex) {
        let succeeded = transaction.compare.allSatisfy { $0.holds(for: values[$0.key]) }
        for operation in succeeded ? transaction.then : transaction.otherwise {
            switch operation {
            case .put(let key, let value): put(key, value, index)
            case .delete(let key): values[key] = nil
            case .get: break
            }
        }
    }

    private mutating func put(_ key: [UInt8], _ value: [UInt8], _ index: LogIndex) {
        if known.insert(key).inserted { keys.append(key) }
        values[key] = Versioned(value: value, revision: index)
    }

    func value(of key: [UInt8]) -> Versioned? { values[key] }
}

/// The commands that stand in the log more than once: forwarded again by a node, or repeated by a client under their idempotency key. The
/// retry tables must answer them.
struct RepeatedCommands {
    private var requests: Set<RequestID> = []
    private var idempotencyKeys: Set<[UInt8]> = []

    /// - Returns: what the entry repeats, if it does.
    mutating func note(_ entry: LogEntry) -> Counter? {
        // discarded: the model tells of a command that cannot be read
        guard entry.kind == .command, let command = try? Command.decode(payload: entry.payload) else {
            return nil
        }
        if let request = command.requestID, !requests.insert(request).inserted { return .forwardRepeated }
        if let key = command.idempotencyKey, !idempotencyKeys.insert(key.scope).inserted { return .namedWriteRepeated }
        return nil
    }
}

extension Operation {
    /// True if it is a command of a session log, under a lease or not.
    fileprivate var changesSessionLog: Bool {
        switch self {
        case .session: true
        case .underLease(_, _, let operation): operation.changesSessionLog
        default: false
        }
    }
}
