import Bytes
public import Etcd
public import Raft

// The changes that entries can make. The bytes of each are defined beside its kind of state; the numbers are given here,
// and none is used twice.

/// A change of the state.
///
/// Indirect, since a write is copied a dozen times on its way.
public indirect enum Operation: Sendable, Equatable {
    case put(key: [UInt8], value: [UInt8], condition: Condition)
    case delete(key: [UInt8], condition: Condition)
    /// Several operations, carried out atomically.
    case transaction(Transaction)
    case session(SessionCommand)
    /// Deletes session logs whose names begin with this ``Name``, a batch at a time.
    case deleteSessions(prefix: [UInt8])
    /// Deletes session logs whose TTL has passed by the time of this entry, a batch at a time.
    case expireSessions
    case heap(HeapCommand)
    case contents(ContentsCommand)
    case mcpSession(MCPSessionCommand)
    case token(TokenCommand)
    case lease(LeaseCommand)
    case etcd(EtcdCommand)
    case backup(BackupCommand)
    case purge(PurgeCommand)
    case queue(QueueCommand)
    case keyClock(KeyClockCommand)
    /// Carried out only if the claimed lease is still held. It may end with that: if nothing comes of the operation, it does not.
    case underLease(LeaseClaim, ends: Bool = false, Operation)
    /// A put or a transaction, whose keys expire.
    case expiring(KeyExpiry, Operation)
    /// Deletes the keys that begin with this, at most ``KeyValueStore/maximumDeleted``.
    case deleteAll(prefix: [UInt8])
    /// A member publishes its attributes.
    case announce(MemberAttributes)
    /// A member publishes its settings.
    case publishSettings(MemberSettings)
    /// Every node records the hash of its state at this entry.
    case compareHashes
    /// A member reports the hash that it recorded at the last ``compareHashes``.
    case reportHash(HashReport)
    /// Raises the disk format: later entries are applied by its rules.
    case upgrade(to: DiskFormat)

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch self {
        case .put(let key, let value, _): key.count + value.count
        case .delete(let key, _): key.count
        case .transaction(let transaction): transaction.byteCount
        case .session(let command): command.byteCount
        case .heap(let command): command.byteCount
        case .contents(let command): command.byteCount
        case .mcpSession(let command): command.byteCount
        case .token(let command): command.byteCount
        case .etcd(let command): command.byteCount
        case .backup(let command): command.byteCount
        case .lease(let command): command.byteCount
        case .underLease(let claim, _, let operation): claim.name.count + operation.byteCount
        case .expiring(let expiry, let operation): expiry.byteCount + operation.byteCount
        case .deleteAll(let prefix), .deleteSessions(let prefix): prefix.count
        case .announce(let attributes): attributes.byteCount
        case .publishSettings(let settings): settings.byteCount
        case .queue(let command): command.byteCount
        case .keyClock(.renew(let claims)): claims.reduce(0) { $0 + 16 + $1.name.count }
        case .compareHashes, .expireSessions, .purge, .keyClock: 0
        case .reportHash: HashReport.byteCount
        case .upgrade: 1
        }
    }

    /// True if the operation may increase the size that `--max-state-size` limits.
    public var mayGrowState: Bool {
        switch self {
        case .put: true
        case .transaction(let transaction): transaction.mayGrowState
        case .session(let command): command.mayGrowState
        case .heap(let command): command.mayGrowState
        case .contents(let command): command.mayGrowState
        case .etcd(let command): command.mayGrowState
        case .queue(let command): command.addsJobs
        case .lease(let command): if case .grant = command { true } else { false }
        case .underLease(_, _, let operation), .expiring(_, let operation): operation.mayGrowState
        // MCP sessions, tokens and backups have limits of their own.
        case .delete, .deleteAll, .mcpSession, .token, .backup, .announce, .publishSettings, .compareHashes,
            .reportHash, .upgrade, .deleteSessions, .expireSessions, .purge, .keyClock:
            false
        }
    }
}

extension Operation {
    /// The keys that it writes; `nil` if they cannot expire, since it is neither a put nor a transaction.
    /// - Parameter outcome: what came of it: only the branch of a transaction that was taken counts. Both do without one.
    public func writtenKeys(_ outcome: Outcome? = nil) -> [[UInt8]]? {
        switch (self, outcome) {
        case (.put(let key, _, _), .none), (.put(let key, _, _), .put): [key]
        case (.transaction(let transaction), .none): (transaction.then + transaction.otherwise).writtenKeys
        case (.transaction(let transaction), .transaction(_, let succeeded, _)):
            (succeeded ? transaction.then : transaction.otherwise).writtenKeys
        case (.put, _), (.transaction, _): []
        default: nil
        }
    }

    /// True for changes of what clients keep. Only these may stand in ``underLease(_:ends:_:)``.
    public var mayBeUnderLease: Bool {
        switch self {
        case .put, .delete, .transaction, .session, .heap, .contents, .lease, .expiring, .deleteAll, .deleteSessions,
            .queue:
            true
        case .underLease, .etcd, .mcpSession, .token, .backup, .announce, .publishSettings, .compareHashes, .reportHash,
            .upgrade, .expireSessions, .purge, .keyClock:
            false
        }
    }

    /// The same operation, which is rejected if it grows a session log beyond `limit` bytes.
    public func limitingSessionSize(to limit: UInt64) -> Operation {
        switch self {
        case .session(let command):
            .session(SessionCommand(command.session, command.action, sizeLimit: limit, attached: command.attached))
        case .underLease(let claim, let ends, let inner):
            .underLease(claim, ends: ends, inner.limitingSessionSize(to: limit))
        default: self
        }
    }
}

// The bytes of an operation: its number, then
//
//     1 put         condition, key (length, bytes), value (length, bytes)
//     2 delete      condition, key (length, bytes)
//     5 compareHashes   nothing
//     12 underLease     claim as in Lease.swift, ends u8 (0 or 1), then another operation
//     13 expiring       expiry as in KeyExpiry.swift, then a put or a transaction
//     14 deleteAll      prefix (length, bytes)
//     15 upgrade        the number of the contents (u8)
//     17 etcd           length, protobuf of ``EtcdCommand``
//     20 deleteSessions prefix (length, bytes)
//     21 expireSessions nothing
//     others        see the file of the type that the case holds
extension Operation: ByteEncodable {
    /// Commands of format 1 have no others.
    var isPlain: Bool {
        switch self {
        case .put, .delete: true
        default: false
        }
    }

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .put(let key, let value, let condition): writer.append(kind: 1, condition, key, value)
        case .delete(let key, let condition): writer.append(kind: 2, condition, key)
        case .transaction(let transaction): writer.append(kind: 3, transaction)
        case .announce(let attributes): writer.append(kind: 4, attributes)
        case .compareHashes: writer.append(kind: 5)
        case .reportHash(let report): writer.append(kind: 6, report)
        case .session(let command): writer.append(kind: 7, command)
        case .heap(let command): writer.append(kind: 8, command)
        case .mcpSession(let command): writer.append(kind: 9, command)
        case .token(let command): writer.append(kind: Operation.tokenKind, command)
        case .lease(let command): writer.append(kind: 11, command)
        case .underLease(let claim, let ends, let operation): writer.append(kind: 12, claim, ends, operation)
        case .expiring(let expiry, let operation): writer.append(kind: 13, expiry, operation)
        case .deleteAll(let prefix): writer.append(kind: 14, prefix)
        case .contents(let command): writer.append(kind: 16, command)
        case .etcd(let command):
            writer.append(kind: 17)
            Encoding.appendLengthPrefixed(command, to: &writer)
        case .backup(let command): writer.append(kind: 18, command)
        case .publishSettings(let settings): writer.append(kind: 19, settings)
        case .deleteSessions(let prefix): writer.append(kind: 20, prefix)
        case .expireSessions: writer.append(kind: 21)
        case .purge(let command): writer.append(kind: 22, command)
        case .queue(let command): writer.append(kind: 23, command)
        case .keyClock(let command): writer.append(kind: 24, command)
        case .upgrade(let contents):
            writer.append(kind: 15)
            writer.append(UInt8(contents.rawValue))
        }
    }

    /// - Parameters:
    ///   - isPlain: the command is of format 1.
    ///   - depth: the number of operations that it stands within.
    init(reading reader: inout ByteReader, isPlain: Bool, depth: Int = 0) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        switch number {
        case 1:
            let condition = try Condition(reading: &reader)
            let key = try reader.readKey()
            let value = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
            self = .put(key: key, value: value, condition: condition)
        case 2:
            let condition = try Condition(reading: &reader)
            self = .delete(key: try reader.readKey(), condition: condition)
        case _ where isPlain: throw .malformed("the operation \(number) is unknown")
        case 3: self = .transaction(try Transaction(reading: &reader))
        case 4: self = .announce(try MemberAttributes(reading: &reader))
        case 5: self = .compareHashes
        case 6: self = .reportHash(try HashReport(reading: &reader))
        case 7: self = .session(try SessionCommand(reading: &reader))
        case 8: self = .heap(try HeapCommand(reading: &reader))
        case 9: self = .mcpSession(try MCPSessionCommand(reading: &reader))
        case Operation.tokenKind: self = .token(try TokenCommand(reading: &reader))
        case 11: self = .lease(try LeaseCommand(reading: &reader))
        case 12 where depth == 0:
            let claim = try LeaseClaim(reading: &reader)
            let ends = try reader.readFlag()
            let operation = try Operation(reading: &reader, isPlain: false, depth: 1)
            guard operation.mayBeUnderLease else { throw .malformed("an operation that no lease protects") }
            self = .underLease(claim, ends: ends, operation)
        case 13 where depth < 2:
            let expiry = try KeyExpiry(reading: &reader)
            let operation = try Operation(reading: &reader, isPlain: false, depth: 2)
            guard let keys = operation.writtenKeys(), keys.allSatisfy({ $0.count <= Key.maximumExpiringCount }) else {
                throw .malformed("an operation whose keys cannot expire")
            }
            self = .expiring(expiry, operation)
        case 14: self = .deleteAll(prefix: try reader.readLengthPrefixedBytes(maxCount: Key.maximumCount))
        case 15: self = .upgrade(to: try DiskFormat(reading: &reader))
        case 16: self = .contents(try ContentsCommand(reading: &reader))
        case 17: self = .etcd(try reader.readMessage())
        case 18: self = .backup(try BackupCommand(reading: &reader))
        case 19: self = .publishSettings(try MemberSettings(reading: &reader))
        case 20: self = .deleteSessions(prefix: try reader.readName())
        case 21: self = .expireSessions
        case 22: self = .purge(try PurgeCommand(reading: &reader))
        case 23: self = .queue(try QueueCommand(reading: &reader))
        case 24: self = .keyClock(try KeyClockCommand(reading: &reader))
        default: throw .unknown("the operation \(number) is unknown")
        }
    }
}

extension Operation {
    /// The first byte of an encoded ``token(_:)``.
    static var tokenKind: UInt8 { 10 }
    /// The same of ``underLease(_:ends:_:)`` and ``contents(_:)``.
    static let kindsWithContents: [UInt8] = [12, 16]
}
