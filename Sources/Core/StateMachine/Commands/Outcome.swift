public import Bytes
public import Etcd

/// The result of an applied command: the same on every node.
public enum Outcome: Sendable, Equatable {
    /// Written. `created` when the key was absent before.
    case put(revision: UInt64, created: Bool)
    /// Done; `deleted` is `false` when the key was absent anyway.
    case delete(revision: UInt64, deleted: Bool)
    /// So many keys or session logs were deleted; if more remain, `next` is the last one of them.
    case deletedAll(revision: UInt64, count: UInt64, next: [UInt8]?)
    /// Nothing changed: the condition did not hold. `current` is the revision of the present value, `nil` when the key is
    /// absent.
    case preconditionFailed(current: UInt64?)
    /// Carried out. `succeeded` if all comparisons held; one result for each step of the branch that was taken, in its order.
    case transaction(revision: UInt64, succeeded: Bool, results: [TransactionResult])
    case session(SessionOutcome)
    case heap(HeapOutcome)
    indirect case contents(ContentsOutcome)
    case mcpSession(MCPSessionOutcome)
    case token(TokenOutcome)
    case lease(LeaseOutcome)
    indirect case etcd(EtcdResult)
    case backup(BackupOutcome)
    indirect case queue(QueueOutcome)
    /// Nothing changed: the claimed lease has ended.
    case leaseLost
    /// The member's attributes or the hash of its state were recorded, or ignored if it is no member.
    case noted
    /// Nothing changed: the bytes are not a command, or one that cannot be carried out.
    case invalid(reason: String)
    /// Nothing changed: a late copy of a request whose outcome the forwarding node has already.
    case superseded
    /// Nothing changed: the client used the idempotency key for another request, less than ten minutes ago.
    case keyReused
    /// Nothing changed: the table of idempotency keys is full of young ones.
    case retryTableFull
    case purgeRequested(index: UInt64)
    /// Nothing changed: the request was executed before, and a purge has erased its outcome.
    case erased

    init(_ end: KeyValueStore.TransactionEnd, revision: UInt64) {
        switch end {
        case .done(let succeeded, let results):
            self = .transaction(revision: revision, succeeded: succeeded, results: results)
        case .foundTooMuch(let bytes):
            self = .invalid(
                reason: "the gets find \(bytes) bytes of values together, more than \(Transaction.maximumFoundBytes)")
        }
    }

    /// True if the operation did what was asked for. A transaction did if its comparisons held.
    var isDone: Bool {
        switch self {
        case .put, .delete, .deletedAll, .session(.appended), .session(.forked), .session(.trimmed), .session(.deleted),
            .heap(.tags), .heap(.cleared), .contents(.written), .contents(.deleted), .lease(.granted),
            .lease(.released), .session(.written), .session(.appendedToEmpty), .session(.staged), .queue:
            true
        case .transaction(_, let succeeded, _): succeeded
        default: false
        }
    }

    /// The bytes that it takes beside the space of a plain one.
    var extraByteCount: Int {
        switch self {
        case .invalid(let reason): reason.utf8.count
        case .transaction(_, _, let results): results.reduce(0) { $0 + $1.byteCount }
        case .session(let outcome): outcome.extraByteCount
        case .heap(let outcome): outcome.extraByteCount
        case .etcd(let result): result.byteCount
        case .queue(let outcome): outcome.extraByteCount
        case .contents: ContentsOutcome.extraByteCount
        case .lease(.held(let lease)): lease.byteCount
        case .deletedAll(_, _, let next): next?.count ?? 0
        case .put, .delete, .preconditionFailed, .superseded, .mcpSession, .token, .lease, .leaseLost, .noted,
            .keyReused, .retryTableFull, .backup, .purgeRequested, .erased:
            0
        }
    }

    /// Feeds it to the hash of a table that keeps it: the usual ones without a detour over their bytes.
    func add(to hasher: inout ElementHasher) {
        switch self {
        case .put(let revision, let created): hasher.add(created ? 2 : 1, revision)
        case .delete(let revision, let deleted): hasher.add(deleted ? 4 : 3, revision)
        case .etcd(let result): hasher.add(5, UInt64(bitPattern: result.revision))
        default:
            hasher.add(0)
            hasher.add(encode())
        }
    }
}

// The bytes of an outcome: its number, then
//
//     1 put, 2 delete         revision u64, created or deleted u8 (0 or 1)
//     3 preconditionFailed    present u8 (0 or 1), revision u64 if it is 1
//     5 invalid               reason: length, UTF-8
//     6 transaction           revision u64, succeeded u8 (0 or 1), count, results
//     10 session, 11 heap, 12 mcpSession, 13 token, 14 lease, 17 contents, 19 backup, 22 queue   see the file of the command
//     16 deletedAll           revision u64, count u64, u8 (0: nothing remains), next key (length, bytes) if it is 1
//     18 etcd                 length, protobuf as in EtcdCommand.swift
//     4 superseded, 7 noted, 8 keyReused, 9 retryTableFull, 15 leaseLost, 21 erased   nothing
//     20 purgeRequested       index u64
extension Outcome {
    /// The longest reason, in bytes of UTF-8.
    private static let maximumReasonCount = 1024

    public func encode() -> [UInt8] {
        var writer = ByteWriter(reserving: 40 + extraByteCount)
        encode(into: &writer)
        return writer.bytes
    }

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .put(let revision, let isNew): writer.append(kind: 1, revision, isNew)
        case .delete(let revision, let wasThere): writer.append(kind: 2, revision, wasThere)
        case .preconditionFailed(let current): writer.append(kind: 3, current)
        case .superseded: writer.append(kind: 4)
        case .invalid(let reason):
            invariant(reason.utf8.count <= Outcome.maximumReasonCount, "a reason of \(reason.utf8.count) bytes")
            writer.append(kind: 5, Array(reason.utf8))
        case .transaction(let revision, let succeeded, let results):
            writer.append(kind: 6, revision, succeeded, Counted(results))
        case .noted: writer.append(kind: 7)
        case .keyReused: writer.append(kind: 8)
        case .retryTableFull: writer.append(kind: 9)
        case .session(let outcome): writer.append(kind: 10, outcome)
        case .heap(let outcome): writer.append(kind: 11, outcome)
        case .mcpSession(let outcome): writer.append(kind: 12, outcome)
        case .token(let outcome): writer.append(kind: 13, outcome)
        case .lease(let outcome): writer.append(kind: 14, outcome)
        case .contents(let outcome): writer.append(kind: 17, outcome)
        case .etcd(let result) where result.byteCount < [[UInt8]].pieceBytes:
            writer.append(kind: 18)
            Encoding.appendLengthPrefixed(result, to: &writer)
        case .etcd(let result):
            let pieces: [[UInt8]] = Encoding.protobuf.encodeInPieces(result)
            writer.append(kind: 18)
            writer.appendVarint(UInt64(pieces.byteCount))
            writer.bytes.reserveCapacity(writer.count + pieces.byteCount)
            for piece in pieces { writer.append(bytes: piece) }
        case .backup(let outcome): writer.append(kind: 19, outcome)
        case .leaseLost: writer.append(kind: 15)
        case .purgeRequested(let index): writer.append(kind: 20, index)
        case .erased: writer.append(kind: 21)
        case .queue(let outcome): writer.append(kind: 22, outcome)
        case .deletedAll(let revision, let count, let next): writer.append(kind: 16, revision, count, next)
        }
    }

    /// - Throws: when `bytes` are not exactly one outcome.
    public static func decode(_ bytes: [UInt8]) throws(ByteReader.Failure) -> Outcome {
        var reader = ByteReader(bytes)
        let outcome = try Outcome(reading: &reader)
        try reader.expectEnd()
        return outcome
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let number = try reader.readUInt8()
        switch number {
        case 1: self = .put(revision: try reader.readUInt64(), created: try reader.readFlag())
        case 2: self = .delete(revision: try reader.readUInt64(), deleted: try reader.readFlag())
        case 3: self = .preconditionFailed(current: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 4: self = .superseded
        case 5: self = .invalid(reason: try reader.readLengthPrefixedString(maxCount: Outcome.maximumReasonCount))
        case 6:
            let revision = try reader.readUInt64()
            let succeeded = try reader.readFlag()
            var results: [TransactionResult] = []
            for _ in 0..<(try reader.readCount(minimumSize: 2)) {
                results.append(try TransactionResult(reading: &reader))
            }
            self = .transaction(revision: revision, succeeded: succeeded, results: results)
        case 7: self = .noted
        case 8: self = .keyReused
        case 9: self = .retryTableFull
        case 10: self = .session(try SessionOutcome(reading: &reader))
        case 11: self = .heap(try HeapOutcome(reading: &reader))
        case 12: self = .mcpSession(try MCPSessionOutcome(reading: &reader))
        case 13: self = .token(try TokenOutcome(reading: &reader))
        case 14: self = .lease(try LeaseOutcome(reading: &reader))
        case 15: self = .leaseLost
        case 16:
            let (revision, count) = (try reader.readUInt64(), try reader.readUInt64())
            self = .deletedAll(
                revision: revision, count: count, next: try reader.readFlag() ? try reader.readStoredKey() : nil)
        case 17: self = .contents(try ContentsOutcome(reading: &reader))
        case 18: self = .etcd(try reader.readMessage())
        case 19: self = .backup(try BackupOutcome(reading: &reader))
        case 20: self = .purgeRequested(index: try reader.readUInt64())
        case 21: self = .erased
        case 22: self = .queue(try QueueOutcome(reading: &reader))
        default: throw .malformed("the outcome \(number) is unknown")
        }
    }
}
