public import Bytes
public import Raft

/// The id of a request that one node forwards to another: the same at every attempt, so that it takes effect once (thesis 6.3).
public struct RequestID: Sendable, Hashable {
    /// The node that forwards.
    public let instance: InstanceID
    /// Tells the runs of that node's process apart.
    public let boot: UInt64
    /// Counts the requests of that run.
    public let sequence: UInt64

    public init(instance: InstanceID, boot: UInt64, sequence: UInt64) {
        self.instance = instance
        self.boot = boot
        self.sequence = sequence
    }
}

/// A requested change of the state, as it is sent to the leader and stands in the log.
public struct Command: Sendable, Equatable {
    /// `nil` for a command that is never sent twice.
    public let requestID: RequestID?
    /// The forwarding node has the outcomes of all its lower sequences, which need not be kept. 0 without a request id.
    /// - Invariant: `completedBelow <= requestID.sequence`
    public let completedBelow: UInt64
    public let operation: Operation
    /// `nil` when the client did not name its request.
    public let idempotencyKey: IdempotencyKey?

    public init(
        _ operation: Operation, requestID: RequestID? = nil, completedBelow: UInt64 = 0,
        idempotencyKey: IdempotencyKey? = nil
    ) {
        invariant(
            completedBelow <= requestID?.sequence ?? 0,
            "request \(requestID?.sequence ?? 0) claims that all below \(completedBelow) are complete"
        )
        self.requestID = requestID
        self.completedBelow = completedBelow
        self.idempotencyKey = idempotencyKey
        self.operation = operation
    }
}

/// The client's name for a request: a retry under the same key gets the first outcome, on any node, for ten minutes; for one at least when
/// there are too many.
public struct IdempotencyKey: Sendable, Equatable {
    /// The longest scope, in bytes.
    public static let maximumScopeCount = 4096

    /// The client's key, with the method and the path that it is for.
    public let scope: [UInt8]
    /// A hash of the request, to detect another request under the same key.
    public let fingerprint: UInt64

    /// - Precondition: `scope` has 1 to 4096 bytes.
    public init(scope: [UInt8], fingerprint: UInt64) {
        invariant(
            (1...IdempotencyKey.maximumScopeCount).contains(scope.count), "a scope of \(scope.count) bytes is no key")
        self.scope = scope
        self.fingerprint = fingerprint
    }
}

// The bytes of a command. Integers are little-endian; a length is a varint.
//
//     format           u8        1 for a put or a delete without a client's key, else 2
//     request          u8        0: none, and the next four are left out; 1: present
//       instance       2 × u64   high, low
//       boot           u64
//       sequence       u64
//       completedBelow u64
//     keyed            u8        only in format 2; 0: no client's key, and the next two are left out; 1: present
//       scope          length, bytes
//       fingerprint    u64
//     operation        see Operation.swift
//
// The payload of a log entry is the leader's time (``LeaderTime``), then a command.
extension Command {
    private static let plainFormat: UInt8 = 1
    private static let format: UInt8 = 2

    /// The plain format can tell it.
    private var isPlain: Bool { idempotencyKey == nil && operation.isPlain }

    /// The payload of the log entry that carries a command.
    /// - Parameters:
    ///   - timestamp: the leader's time in Unix milliseconds.
    ///   - mayFall: see ``LeaderTime/mayFall``.
    ///   - commandBytes: the bytes of ``encode()``; not checked.
    public static func payload(timestamp: UInt64, mayFall: Bool = false, commandBytes: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(reserving: 9 + commandBytes.count)
        LeaderTime(milliseconds: timestamp, mayFall: mayFall).encode(into: &writer)
        writer.append(bytes: commandBytes)
        return writer.bytes
    }

    /// The same for this command, without a copy of its bytes.
    public func payload(timestamp: UInt64, mayFall: Bool) -> [UInt8] {
        var writer: ByteWriter = ByteWriter(reserving: 9 + expectedByteCount)
        LeaderTime(milliseconds: timestamp, mayFall: mayFall).encode(into: &writer)
        encode(into: &writer)
        return writer.bytes
    }

    /// The command in the payload of a log entry.
    /// - Throws: when what follows the leader's time is not exactly one command.
    public static func decode(payload: [UInt8]) throws(ByteReader.Failure) -> Command {
        var reader = ByteReader(payload)
        // discarded: only the command is asked for
        _ = try LeaderTime(reading: &reader)
        return try Command(readingToEndOf: &reader)
    }

    public func encode() -> [UInt8] {
        var writer: ByteWriter = ByteWriter(reserving: expectedByteCount)
        encode(into: &writer)
        return writer.bytes
    }

    /// Suffices for a single put. The log's window keeps any excess in memory.
    private var expectedByteCount: Int {
        (requestID == nil ? 48 : 88) + (idempotencyKey?.scope.count ?? 0) + operation.byteCount
    }

    private func encode(into writer: inout ByteWriter) {
        writer.append(isPlain ? Command.plainFormat : Command.format)
        if let requestID {
            writer.append(1 as UInt8)
            writer.append(requestID.instance)
            writer.append(requestID.boot)
            writer.append(requestID.sequence)
            writer.append(completedBelow)
        } else {
            writer.append(0 as UInt8)
        }
        if !isPlain {
            writer.append(flag: idempotencyKey != nil)
            idempotencyKey?.encode(into: &writer)
        }
        operation.encode(into: &writer)
    }

    /// - Throws: when `bytes` are not exactly one command.
    public static func decode(_ bytes: [UInt8]) throws(ByteReader.Failure) -> Command {
        var reader = ByteReader(bytes)
        return try Command(readingToEndOf: &reader)
    }

    /// The reason why this release does not know a command that a later one has made; `nil` for any other bytes.
    public static func unknownKind(in bytes: [UInt8]) -> String? {
        do throws(ByteReader.Failure) {
            _ = try decode(bytes)
            return nil
        } catch {
            if case .unknown(let reason) = error { return reason }
            return nil
        }
    }

    /// True if the payload of a log entry may change the access tokens. Does not decode the operation.
    public static func mayChangeTokens(payload: [UInt8]) -> Bool {
        operationKind(payload: payload) == Operation.tokenKind
    }

    /// The first byte of the operation in the payload of a log entry; `nil` if it is malformed.
    static func operationKind(payload: [UInt8]) -> UInt8? {
        var reader: ByteReader = ByteReader(payload)
        do throws(ByteReader.Failure) {
            // discarded: only the operation's kind matters
            _ = (try LeaderTime(reading: &reader), try readHeader(from: &reader))
            return try reader.readUInt8()
        } catch {
            return nil
        }
    }

    /// Reads a command that must be all that is left.
    init(readingToEndOf reader: inout ByteReader) throws(ByteReader.Failure) {
        let header: Header = try Command.readHeader(from: &reader)
        let operation = try Operation(reading: &reader, isPlain: header.isPlain)
        try reader.expectEnd()
        self.init(
            operation, requestID: header.requestID, completedBelow: header.completedBelow,
            idempotencyKey: header.idempotencyKey)
    }

    typealias Header = (
        isPlain: Bool, requestID: RequestID?, completedBelow: UInt64, idempotencyKey: IdempotencyKey?
    )

    @inline(__always)
    static func readHeader(from reader: inout ByteReader) throws(ByteReader.Failure) -> Header {
        let format = try reader.readUInt8()
        guard format == Command.plainFormat || format == Command.format else {
            throw .unknown("a command of the unknown format \(format)")
        }
        var requestID: RequestID?
        var completedBelow: UInt64 = 0
        if try reader.readFlag() {
            let instance = try reader.readRandomID()
            let boot = try reader.readUInt64()
            let sequence = try reader.readUInt64()
            completedBelow = try reader.readUInt64()
            guard completedBelow <= sequence else {
                throw .malformed("request \(sequence) claims that all below \(completedBelow) are complete")
            }
            requestID = RequestID(instance: instance, boot: boot, sequence: sequence)
        }
        let isKeyed = format == Command.format ? try reader.readFlag() : false
        let idempotencyKey = isKeyed ? try IdempotencyKey(reading: &reader) : nil
        return (format == Command.plainFormat, requestID, completedBelow, idempotencyKey)
    }
}

extension IdempotencyKey {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(scope)
        writer.append(fingerprint)
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let scope = try reader.readLengthPrefixedBytes(maxCount: IdempotencyKey.maximumScopeCount)
        guard !scope.isEmpty else { throw .malformed("the client's key is empty") }
        self.init(scope: scope, fingerprint: try reader.readUInt64())
    }
}
