import Bytes
public import Raft

/// The disks that a leader removed without an operator, and that no purge reaches. Empty before disk format 9.
public struct RemovedDisks: Sendable {
    public struct Disk: Sendable, Equatable {
        public let identity: Identity
        /// The Unix time of the entry that recorded it, in milliseconds.
        public let timestamp: UInt64
    }

    /// Older ones are dropped.
    public static let maximumCount: Int = 256

    /// The oldest first.
    private var all: [Disk] = []

    public init() {}

    /// A disk is recorded before its removal, which may fail, and an operator may add it again.
    public func outside(_ configuration: Configuration) -> [Disk] {
        all.filter { !configuration.isMember($0.identity.instance) }
    }

    mutating func add(_ identity: Identity, timestamp: UInt64) {
        all.removeAll { $0.identity.instance == identity.instance }
        all.append(Disk(identity: identity, timestamp: timestamp))
        if all.count > Self.maximumCount { all.removeFirst() }
    }

    var hash: StateHash {
        guard !all.isEmpty else { return .zero }
        var writer: ByteWriter = ByteWriter()
        encode(into: &writer)
        var hasher: ElementHasher = ElementHasher(.removedDisks)
        hasher.add(writer.bytes)
        return hasher.finish()
    }
}

// An item of a snapshot is one disk: instance 16, node ID behind its length, time u64.
extension RemovedDisks {
    func encode(into writer: inout ByteWriter) {
        for disk in all {
            Self.encode(disk.identity, into: &writer)
            writer.append(disk.timestamp)
        }
    }

    mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let identity: Identity = try Self.readIdentity(from: &reader)
        guard all.count < Self.maximumCount, !all.contains(where: { $0.identity.instance == identity.instance }) else {
            throw .malformed("the removed disk \(identity.instance) is listed twice, or is one too many")
        }
        all.append(Disk(identity: identity, timestamp: try reader.readUInt64()))
    }

    static func encode(_ identity: Identity, into writer: inout ByteWriter) {
        writer.append(identity.instance)
        writer.appendLengthPrefixed(identity.nodeID)
    }

    static func readIdentity(from reader: inout ByteReader) throws(ByteReader.Failure) -> Identity {
        let instance: InstanceID = try reader.readRandomID()
        let nodeID: String = try reader.readLengthPrefixedString(maxCount: Member.maximumNodeIDSize)
        return Identity(nodeID: nodeID, instance: instance)
    }
}
