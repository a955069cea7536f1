import Bytes

/// One comparison of a transaction: a key, and the value, revision or presence that it must have.
public struct Comparison: Sendable, Equatable {
    public enum Demand: Sendable, Equatable {
        /// The key is present and has this value.
        case value([UInt8])
        /// The key is present and was written at this revision.
        case revision(UInt64)
        case exists(Bool)
    }

    public let key: [UInt8]
    public let demand: Demand

    public init(key: [UInt8], _ demand: Demand) {
        self.key = key
        self.demand = demand
    }

    /// True if the comparison holds for a key with this value, `nil` for an absent key.
    public func holds(for current: Versioned?) -> Bool {
        switch demand {
        case .value(let value): current?.value == value
        case .revision(let revision): current?.revision == revision
        case .exists(let exists): (current != nil) == exists
        }
    }

    fileprivate var byteCount: Int {
        if case .value(let value) = demand { key.count + value.count } else { key.count }
    }
}

/// A step of a transaction.
public enum TransactionOperation: Sendable, Equatable {
    case put(key: [UInt8], value: [UInt8])
    case delete(key: [UInt8])
    case get(key: [UInt8])

    public var key: [UInt8] {
        switch self {
        case .put(let key, _), .delete(let key), .get(let key): key
        }
    }

    /// The value that a put writes; `nil` for the others.
    public var value: [UInt8]? {
        if case .put(_, let value) = self { value } else { nil }
    }
}

extension [TransactionOperation] {
    /// The keys of its puts.
    var writtenKeys: [[UInt8]] { compactMap { $0.value == nil ? nil : $0.key } }
}

/// The result of a step of a transaction.
public enum TransactionResult: Sendable, Equatable {
    /// `created` when the key was absent before.
    case put(created: Bool)
    /// `deleted` is `false` when the key was absent anyway.
    case delete(deleted: Bool)
    /// `nil` when the key is absent.
    case get(Versioned?)

    /// Its place in an array.
    static let overhead = 24

    /// About how many bytes it takes, with the value that it found.
    var byteCount: Int {
        if case .get(.some(let found)) = self {
            TransactionResult.overhead + found.value.count
        } else {
            TransactionResult.overhead
        }
    }
}

/// An atomic transaction: carries out the steps of `then` if all comparisons hold, otherwise those of `otherwise`.
public struct Transaction: Sendable, Equatable {
    /// The most bytes of values that the gets of a branch may find together, unless it has a single one: as much as a page of a list. The
    /// outcome travels in a message, and is kept for a retry.
    public static let maximumFoundBytes = 4 << 20

    public let compare: [Comparison]
    /// The steps that are taken if all of `compare` holds. They name a key at most once, or the transaction does not decode.
    public let then: [TransactionOperation]
    /// The steps that are taken otherwise; they name a key at most once, too.
    public let otherwise: [TransactionOperation]

    public init(compare: [Comparison], then: [TransactionOperation], otherwise: [TransactionOperation]) {
        self.compare = compare
        self.then = then
        self.otherwise = otherwise
    }

    /// True if no branch has a step that changes something.
    public var onlyReads: Bool { (then + otherwise).allSatisfy { if case .get = $0 { true } else { false } } }

    /// Tells whether one of its branches writes something.
    var mayGrowState: Bool { (then + otherwise).contains { $0.value != nil } }

    /// All keys and values together, in bytes.
    public var byteCount: Int {
        compare.reduce(0) { $0 + $1.byteCount }
            + (then + otherwise).reduce(0) { $0 + $1.key.count + ($1.value?.count ?? 0) }
    }
}

// The bytes of a transaction: three lists (compare, then, otherwise), each behind its count as a varint. Keys and values stand behind
// their lengths, integers are little-endian.
//
//     comparison   key; u8 1: value; 2: revision, u64; 3: exists, u8 (0 or 1)
//     step         u8 1: put, key, value; 2: delete, key; 3: get, key
//
// The bytes of the result of a step: u8 1: put, created u8; 2: delete, deleted u8; 3: get, found u8, if it is 1 then revision u64, value

extension Transaction: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendVarint(UInt64(compare.count))
        for comparison in compare { comparison.encode(into: &writer) }
        for branch in [then, otherwise] {
            writer.appendVarint(UInt64(branch.count))
            for operation in branch { operation.encode(into: &writer) }
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        var compare: [Comparison] = []
        for _ in 0..<(try reader.readCount(minimumSize: 3)) { compare.append(try Comparison(reading: &reader)) }
        let (then, otherwise) = (try Self.readBranch(from: &reader), try Self.readBranch(from: &reader))
        func hasDuplicate(_ branch: [TransactionOperation]) -> Bool {
            branch.count > 1 && Set(branch.map(\.key)).count < branch.count
        }
        guard !hasDuplicate(then), !hasDuplicate(otherwise) else {
            throw .malformed("a branch of a transaction names a key twice")
        }
        self.init(compare: compare, then: then, otherwise: otherwise)
    }

    private static func readBranch(from reader: inout ByteReader) throws(ByteReader.Failure) -> [TransactionOperation] {
        var branch: [TransactionOperation] = []
        for _ in 0..<(try reader.readCount(minimumSize: 3)) {
            branch.append(try TransactionOperation(reading: &reader))
        }
        return branch
    }
}

extension Comparison {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(key)
        switch demand {
        case .value(let value): writer.append(kind: 1, value)
        case .revision(let revision): writer.append(kind: 2, revision)
        case .exists(let exists): writer.append(kind: 3, exists)
        }
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let key = try reader.readValidKey()
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self.init(key: key, .value(try reader.readLengthPrefixedBytes(maxCount: reader.remaining)))
        case 2: self.init(key: key, .revision(try reader.readUInt64()))
        case 3: self.init(key: key, .exists(try reader.readFlag()))
        default: throw .unknown("the comparison \(kind) is unknown")
        }
    }
}

extension TransactionOperation {
    fileprivate func encode(into writer: inout ByteWriter) {
        switch self {
        case .put(let key, let value): writer.append(kind: 1, key, value)
        case .delete(let key): writer.append(kind: 2, key)
        case .get(let key): writer.append(kind: 3, key)
        }
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        let key = try reader.readValidKey()
        switch kind {
        case 1: self = .put(key: key, value: try reader.readLengthPrefixedBytes(maxCount: reader.remaining))
        case 2: self = .delete(key: key)
        case 3: self = .get(key: key)
        default: throw .unknown("the operation \(kind) of a transaction is unknown")
        }
    }
}

extension TransactionResult: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .put(let created): writer.append(kind: 1, created)
        case .delete(let deleted): writer.append(kind: 2, deleted)
        case .get(let found):
            writer.append(kind: 3, found != nil)
            guard let found else { return }
            writer.append(found.revision)
            writer.appendLengthPrefixed(found.value)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .put(created: try reader.readFlag())
        case 2: self = .delete(deleted: try reader.readFlag())
        case 3:
            guard try reader.readFlag() else {
                self = .get(nil)
                return
            }
            let revision = try reader.readUInt64()
            let value = try reader.readLengthPrefixedBytes(maxCount: reader.remaining)
            self = .get(Versioned(value: value, revision: revision))
        default: throw .malformed("the result \(kind) of a transaction is unknown")
        }
    }
}
