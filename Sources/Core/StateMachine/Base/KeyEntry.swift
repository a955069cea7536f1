import Bytes

/// A value and the index of the entry that wrote it.
public struct Versioned: Sendable, Equatable {
    public let value: [UInt8]
    public let revision: UInt64

    public init(value: [UInt8], revision: UInt64) {
        self.value = value
        self.revision = revision
    }
}

/// All that is kept of a key.
struct KeyEntry: Sendable {
    let versioned: Versioned
    /// Kept so that the value need not be read again when it goes.
    private(set) var hash: StateHash
    /// `nil` if it was written before etcd's revisions were counted.
    private(set) var life: KeyLife?

    /// - Parameter hash: ``StateHash/entry(_:_:revision:)``.
    init(_ versioned: Versioned, hash: StateHash) {
        self.versioned = versioned
        self.hash = hash
    }

    /// A version from the history. It has no hash, so it must not enter the store.
    init(past versioned: Versioned, life: KeyLife?) {
        self.init(versioned, hash: .zero)
        self.life = life
    }

    /// The same version with its hash.
    func hashed(with key: [UInt8]) -> KeyEntry {
        var entry: KeyEntry = KeyEntry(versioned, hash: .entry(key, versioned.value, revision: versioned.revision))
        if let life { entry.begin(life) }
        return entry
    }

    /// - Precondition: it has none yet.
    mutating func begin(_ life: KeyLife) {
        var hasher = ElementHasher(.keyLife)
        hasher.add(hash.high, hash.low)
        hasher.add(UInt64(life.created), UInt64(life.modified))
        hasher.add(UInt64(life.version), UInt64(bitPattern: life.lease))
        (self.life, hash) = (life, hasher.finish())
    }

    // A key from before the count was created by its last write, at the index of that.
    var created: Int64 { life?.created ?? Int64(clamping: versioned.revision) }
    var modified: Int64 { life?.modified ?? Int64(clamping: versioned.revision) }
    var version: Int64 { life?.version ?? 1 }
    var lease: Int64 { life?.lease ?? 0 }
}

/// The revisions and the lease of a key in etcd's API. An object, so that clusters without etcd's clients spend one word on it.
/// This class is the first version of a key without a lease, and takes 32 bytes of glibc's heap.
///
/// Unchecked: `place` is set before another thread can see the object.
class KeyLife: @unchecked Sendable, ByteEncodable {
    /// Any other version without a lease, in 48 bytes.
    private final class Updated: KeyLife, @unchecked Sendable {
        private let numbers: (modified: Int64, age: UInt32, version: UInt32)

        /// - Parameter age: `modified` less `created`.
        init(modified: Int64, age: UInt32, version: UInt32) {
            numbers = (modified, age, version)
            super.init(revision: 0)
        }

        override var created: Int64 { numbers.modified &- Int64(numbers.age) }
        override var modified: Int64 { numbers.modified }
        override var version: Int64 { Int64(numbers.version) }
    }

    /// The form with a lease, or with numbers that do not fit the others, in 64 bytes.
    private final class Wide: KeyLife, @unchecked Sendable {
        private let numbers: (created: Int64, modified: Int64, version: Int64, lease: Int64)

        init(created: Int64, modified: Int64, version: Int64, lease: Int64) {
            numbers = (created, modified, version, lease)
            super.init(revision: 0)
        }

        override var created: Int64 { numbers.created }
        override var modified: Int64 { numbers.modified }
        override var version: Int64 { numbers.version }
        override var lease: Int64 { numbers.lease }
    }

    /// The most bytes that it takes.
    static let overhead = 64

    private let revision: UInt32
    /// The place of its change in this node's ``ChangeLog``, which sets and checks it. No part of the state.
    final var place: Int32 = -1

    private init(revision: UInt32) { self.revision = revision }

    /// In etcd's revisions.
    var created: Int64 { Int64(revision) }
    var modified: Int64 { Int64(revision) }
    /// The puts since its creation.
    var version: Int64 { 1 }
    /// 0 for none.
    var lease: Int64 { 0 }

    static func make(created: Int64, modified: Int64, version: Int64, lease: Int64) -> KeyLife {
        guard lease == 0, let age = UInt32(exactly: modified &- created), let puts = UInt32(exactly: version) else {
            return Wide(created: created, modified: modified, version: version, lease: lease)
        }
        if age == 0, puts == 1, let revision = UInt32(exactly: modified) { return KeyLife(revision: revision) }
        return Updated(modified: modified, age: age, version: puts)
    }

    /// The life of an entry that replaces `previous` at a revision.
    static func make(after previous: KeyEntry?, at revision: Int64, lease: Int64) -> KeyLife {
        make(
            created: previous?.created ?? revision, modified: revision, version: (previous?.version ?? 0) + 1,
            lease: lease)
    }

    /// Four varints.
    final func encode(into writer: inout ByteWriter) {
        writer.appendVarint(UInt64(bitPattern: created))
        writer.appendVarint(UInt64(bitPattern: modified))
        writer.appendVarint(UInt64(bitPattern: version))
        writer.appendVarint(UInt64(bitPattern: lease))
    }

    static func read(from reader: inout ByteReader, limit: Int64 = ByteReader.maximumRevision) throws(ByteReader
        .Failure) -> KeyLife
    {
        try make(
            created: reader.readRevision(limit: limit), modified: reader.readRevision(limit: limit),
            version: reader.readRevision(limit: limit), lease: Int64(bitPattern: reader.readVarint()))
    }
}

extension ByteReader {
    /// Leaves room to count on.
    static var maximumRevision: Int64 { 3 << 61 - 1 }

    /// Reads one of etcd's revisions, a varint.
    mutating func readRevision(limit: Int64 = maximumRevision) throws(Failure) -> Int64 {
        let number = try readVarint()
        guard number <= limit else { throw .malformed("no cluster reaches revision \(number)") }
        return Int64(number)
    }
}
