import Bytes

/// An atomic change of a conversation: it truncates the log, appends messages, updates state and TTL, and writes keys.
/// It creates the log if that is absent. If it changes nothing in an existing log, it only restarts the TTL.
public struct SessionWrite: Sendable, Equatable {
    /// The default of `--max-append-size`.
    public static let defaultMaximumBytes: Int = 8 << 20
    public static let maximumMessages: Int = 1000
    public static let maximumStateChanges: Int = 10_000
    public static let maximumKeyOperations: Int = 128
    /// 100 years, in milliseconds.
    public static let maximumTTL: UInt64 = 100 * 365 * 86_400_000

    /// On the log's revision.
    public var condition: Condition = .none
    /// Entries from this index on are dropped before any are appended.
    public var truncation: UInt64?
    /// The stage whose entries are moved to the end of the log, before `messages`.
    public var staged: StageReference?
    /// Replaces the time of this write as the log's time of change; Unix milliseconds. Only with `staged`.
    public var changedAt: UInt64?
    public var messages: [SessionMessage] = []
    /// Strictly ascending by name.
    public var stateChanges: [SessionState.Change] = []
    /// In milliseconds. 0 removes the TTL, and `nil` keeps it.
    public var ttl: UInt64?
    /// Puts and deletes, each of a different key.
    public var keys: [TransactionOperation] = []
    /// True binds the log to the lease under which the write runs, and false unbinds it.
    public var binds: Bool?
    /// Closes the log after `messages`.
    public var closure: SessionClosure?

    public init() {}

    /// True if it has fields that need disk format 8.
    @inline(__always)
    var isExtended: Bool { staged != nil || binds != nil || closure != nil }

    /// The size of messages, state changes and keys, in bytes.
    @inline(__always)
    public var byteCount: Int {
        messages.reduce(keys.isEmpty ? 0 : keyTransaction.byteCount) { $0 + $1.byteCount }
            + stateChanges.reduce(0) { $0 + $1.name.count + ($1.value?.count ?? 0) }
    }

    @inline(__always)
    var keyTransaction: Transaction { Transaction(compare: [], then: keys, otherwise: []) }

    /// False only if it can neither create the log nor add anything. A stage is already counted as a log.
    var mayGrowState: Bool { condition.holds(for: nil) && staged == nil || addsData }

    /// True if it stores a message, a state value or a key.
    var addsData: Bool { !messages.isEmpty || stateChanges.contains { $0.value != nil } || keyTransaction.mayGrowState }
}

/// The position of a session log after a ``SessionWrite``.
public struct SessionWritten: Sendable, Equatable {
    /// The revision of the log's last change: an earlier one if the write only restarted the TTL.
    public let revision: UInt64
    public let epoch: UInt64
    /// The index of the next entry.
    public let next: UInt64
    /// Unix time of the last change, in milliseconds.
    public let changedAt: UInt64
    public let isCreated: Bool

    public init(revision: UInt64, epoch: UInt64, next: UInt64, changedAt: UInt64, isCreated: Bool) {
        self.revision = revision
        self.epoch = epoch
        self.next = next
        self.changedAt = changedAt
        self.isCreated = isCreated
    }
}

// The bytes of a write: condition; truncation and TTL, each u8 (0: none), then u64 if it is 1; count and messages; count
// and state changes; the keys as a transaction that has only `then`. If the command's kind says that it is extended:
// stage reference, time of change, binding and closure, each after u8 (0: none).
extension SessionWrite: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        condition.encode(into: &writer)
        truncation.encode(into: &writer)
        ttl.encode(into: &writer)
        Counted(messages).encode(into: &writer)
        Counted(stateChanges).encode(into: &writer)
        keyTransaction.encode(into: &writer)
        guard isExtended else { return }
        staged.encode(into: &writer)
        changedAt.encode(into: &writer)
        binds.encode(into: &writer)
        closure.encode(into: &writer)
    }

    /// Fills an empty write. An initializer would copy its result.
    mutating func read(from reader: inout ByteReader, isExtended: Bool) throws(ByteReader.Failure) {
        condition = try Condition(reading: &reader)
        truncation = try reader.readFlag() ? try reader.readUInt64() : nil
        ttl = try reader.readFlag() ? try reader.readUInt64() : nil
        let messageCount = try reader.readCount(minimumSize: 4)
        messages.reserveCapacity(min(messageCount, Self.maximumMessages))
        for _ in 0..<messageCount { messages.append(try SessionMessage(reading: &reader)) }
        for _ in 0..<(try reader.readCount(minimumSize: 2)) {
            stateChanges.append(try SessionState.Change(reading: &reader))
        }
        let transaction: Transaction = try Transaction(reading: &reader)
        keys = transaction.then
        guard transaction.compare.isEmpty, transaction.otherwise.isEmpty, !keys.contains(where: \.isRead),
            ttl ?? 0 <= Self.maximumTTL, messages.count <= Self.maximumMessages,
            zip(stateChanges, stateChanges.dropFirst()).allSatisfy({ KeyOrder.precedes($0.name, $1.name) })
        else { throw .malformed("a write of a session log has invalid messages, state changes, keys or TTL") }
        guard isExtended else { return }
        staged = try reader.readFlag() ? try StageReference(reading: &reader) : nil
        changedAt = try reader.readFlag() ? try reader.readUInt64() : nil
        binds = try reader.readFlag() ? try reader.readFlag() : nil
        closure = try reader.readFlag() ? try SessionClosure(reading: &reader) : nil
        guard self.isExtended else { throw .malformed("an extended write of a session log has no extension") }
    }
}

// The bytes: revision, epoch, next index and time of change, each u64; created u8.
extension SessionWritten: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(revision, epoch, next, changedAt)
        writer.append(flag: isCreated)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(
            revision: try reader.readUInt64(), epoch: try reader.readUInt64(), next: try reader.readUInt64(),
            changedAt: try reader.readUInt64(), isCreated: try reader.readFlag())
    }
}

extension TransactionOperation {
    public var isRead: Bool { if case .get = self { true } else { false } }
}
