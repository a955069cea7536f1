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
///
/// Unchecked: `place` is set before another thread can see the object.
final class KeyLife: @unchecked Sendable, ByteEncodable {
    /// The bytes that it takes.
    static let overhead = 64

    /// In etcd's revisions.
    let created, modified: Int64
    /// The puts since its creation.
    let version: Int64
    /// 0 for none.
    let lease: Int64
    /// The place of its change in this node's ``ChangeLog``, which sets and checks it. No part of the state.
    var place: Int = -1

    init(created: Int64, modified: Int64, version: Int64, lease: Int64) {
        (self.created, self.modified, self.version, self.lease) = (created, modified, version, lease)
    }

    /// The life of an entry that replaces `previous` at a revision.
    convenience init(after previous: KeyEntry?, at revision: Int64, lease: Int64) {
        self.init(
            created: previous?.created ?? revision, modified: revision, version: (previous?.version ?? 0) + 1,
            lease: lease)
    }

    /// Four varints, in the order above.
    func encode(into writer: inout ByteWriter) {
        for number in [created, modified, version, lease] { writer.appendVarint(UInt64(bitPattern: number)) }
    }

    convenience init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let (created, modified, version) = (
            try reader.readRevision(), try reader.readRevision(), try reader.readRevision()
        )
        self.init(
            created: created, modified: modified, version: version, lease: Int64(bitPattern: try reader.readVarint()))
    }
}

extension ByteReader {
    /// Reads one of etcd's revisions: a varint that leaves room to count on.
    mutating func readRevision() throws(Failure) -> Int64 {
        let number = try readVarint()
        guard number < 3 << 61 else { throw .malformed("no cluster reaches revision \(number)") }
        return Int64(number)
    }
}
