import Bytes

/// The right to something that its owner alone has while it lasts (Gray and Cheriton 1989).
public struct Lease: Sendable, Equatable {
    /// The times that a lease may be given, in milliseconds.
    public static let times: ClosedRange<UInt64> = 1000...86_400_000
    /// The longest value, in bytes.
    public static let maximumValueCount = 4096
    /// The most keys that may end with one lease at a time.
    public static let maximumKeys = 1000

    /// A ``Name`` for the others to read. It proves nothing.
    public let owner: [UInt8]
    /// A text of the owner for the others, such as its address: UTF-8.
    public let value: [UInt8]
    /// The time after which the lease ends unless it is renewed.
    public let milliseconds: UInt64
    /// The index of the entry that granted it. So it is greater than the token of every earlier lease, of whatever name, and tells whoever
    /// has lost the lease from its present owner.
    public let token: UInt64
    /// The keys that end with it, ascending.
    private(set) var keys: [LeasedKey] = []

    public init(owner: [UInt8], value: [UInt8], milliseconds: UInt64, token: UInt64) {
        self.owner = owner
        self.value = value
        self.milliseconds = milliseconds
        self.token = token
    }

    var byteCount: Int { keys.reduce(owner.count + value.count) { $0 + LeasedKey.overhead + $1.key.count } }
    /// The number of keys that end with it.
    public var keyCount: Int { keys.count }

    /// The lease as it is shown to others.
    var withoutKeys: Lease { Lease(owner: owner, value: value, milliseconds: milliseconds, token: token) }

    /// Lets a key end with the lease.
    /// - Complexity: O(keys).
    mutating func add(_ key: LeasedKey) {
        let place = keys.firstIndex { !KeyOrder.precedes($0.key, key.key) } ?? keys.count
        if place < keys.count, keys[place].key == key.key { keys[place] = key } else { keys.insert(key, at: place) }
    }

    mutating func keepKeys(where isThere: (LeasedKey) -> Bool) { keys.removeAll { !isThere($0) } }
}

extension Lease {
    /// The beginning of the names of leases that belong to a key.
    public static let keyPrefix = Array("kv/".utf8)

    /// The name of a key's own lease.
    public static func name(ofKey key: [UInt8]) -> [UInt8] { keyPrefix + key }
}

/// A key that ends with a lease, unless it was written again.
struct LeasedKey: Sendable, Equatable {
    /// The bytes that it takes beside its own.
    static let overhead = 56

    let key: [UInt8]
    /// The index of the entry that wrote it.
    let revision: UInt64
}

/// The lease that a client says it holds.
public struct LeaseClaim: Sendable, Equatable {
    /// The ``Name`` of the lease.
    public let name: [UInt8]
    /// See ``Lease/token``.
    public let token: UInt64

    public init(name: [UInt8], token: UInt64) {
        self.name = name
        self.token = token
    }
}

// The bytes of a claim: name (length, bytes), token u64. Those of a lease: owner, value (each length, bytes), milliseconds u64, token u64.

extension LeaseClaim: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(name)
        writer.append(token)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        self.init(name: try reader.readLeaseName(), token: try reader.readUInt64())
    }
}

extension Lease: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(owner)
        writer.appendLengthPrefixed(value)
        writer.append(milliseconds)
        writer.append(token)
    }

    init(reading reader: inout ByteReader, isOfEtcd: Bool = false) throws(ByteReader.Failure) {
        owner = try reader.readName()
        value = try reader.readLeaseValue()
        milliseconds = try reader.readLeaseTime(
            within: isOfEtcd ? 1000...UInt64(EtcdLease.seconds.upperBound) * 1000 : Lease.times)
        token = try reader.readUInt64()
    }
}

extension ByteReader {
    mutating func readLeaseValue() throws(Failure) -> [UInt8] {
        let value = try readLengthPrefixedBytes(maxCount: Lease.maximumValueCount)
        guard UTF8Text.isValid(value) else { throw .malformed("the value of a lease is not valid UTF-8") }
        return value
    }

    mutating func readLeaseTime(within times: ClosedRange<UInt64> = Lease.times) throws(Failure) -> UInt64 {
        let milliseconds = try readUInt64()
        guard times.contains(milliseconds) else { throw .malformed("a lease of \(milliseconds) ms") }
        return milliseconds
    }
}
