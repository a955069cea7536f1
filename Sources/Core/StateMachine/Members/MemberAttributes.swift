import Bytes
public import Raft

/// The attributes that a member announces to all others. The state keeps the last ones of each member.
public struct MemberAttributes: Sendable, Equatable {
    /// The longest version, in bytes of UTF-8.
    public static let maximumVersionCount = 255

    public let instance: InstanceID
    public let nodeID: String
    /// `host:port` where it takes requests of clients; `nil` when it takes none.
    public let clientAddress: String?
    /// The version of raftd that it runs.
    public let version: String
    /// The release of that version; `nil` if the text names none.
    let release: Release?
    /// The most bytes that its state may have: the cluster obeys the smallest.
    public let maxStateSize: UInt64
    /// The most bytes that it takes as one value.
    public let maxValueSize: UInt64

    public init(
        instance: InstanceID, nodeID: String, clientAddress: String?, version: String, maxStateSize: UInt64,
        maxValueSize: UInt64
    ) {
        self.instance = instance
        self.nodeID = nodeID
        self.clientAddress = clientAddress
        self.version = version
        release = Release(version)
        self.maxStateSize = maxStateSize
        self.maxValueSize = maxValueSize
    }

    /// About how many bytes they take: the texts and a little for the rest.
    public var byteCount: Int {
        64 + nodeID.utf8.count + (clientAddress?.utf8.count ?? 0) + version.utf8.count
    }
}

// The bytes of an announcement. Integers are little-endian; a text stands behind its length as a varint.
//
//     instance       2 × u64   high, low
//     maxStateSize   u64
//     maxValueSize   u64
//     node id        text      1 to 255 bytes
//     has address    u8        0 or 1
//       address      text      1 to 512 bytes
//     version        text      at most 255 bytes
extension MemberAttributes: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(instance.high)
        writer.append(instance.low)
        writer.append(maxStateSize)
        writer.append(maxValueSize)
        writer.appendLengthPrefixed(nodeID)
        writer.append(flag: clientAddress != nil)
        if let clientAddress { writer.appendLengthPrefixed(clientAddress) }
        writer.appendLengthPrefixed(version)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        instance = try reader.readRandomID()
        maxStateSize = try reader.readUInt64()
        maxValueSize = try reader.readUInt64()
        nodeID = try reader.readLengthPrefixedString(maxCount: Member.maximumNodeIDSize)
        guard !nodeID.isEmpty else { throw .malformed("the node id of an announcement is empty") }
        let hasAddress = try reader.readFlag()
        clientAddress =
            hasAddress ? try reader.readLengthPrefixedString(maxCount: Member.maximumAddressSize) : nil
        version = try reader.readLengthPrefixedString(maxCount: MemberAttributes.maximumVersionCount)
        release = Release(version)
    }
}

/// The attributes that the members have announced, ascending by instance.
struct MemberDirectory: Sendable {
    private(set) var attributes: [MemberAttributes] = []

    /// The smallest `--max-state-size`, in bytes; 0 until one is announced.
    var smallestStateLimit: Int { Int(clamping: attributes.lazy.map(\.maxStateSize).min() ?? 0) }

    /// About how many bytes they take.
    var bytes: Int { attributes.reduce(0) { $0 + $1.byteCount } }

    /// True if a member has announced an earlier release, or is a voter that has announced none.
    func mayRun(_ member: Member, before release: Release) -> Bool {
        guard let instance = member.instance else { return false }
        return attributes.first { $0.instance == instance }.map { !$0.isAtLeast(release) } ?? !member.isLearner
    }

    /// Keeps what a member says of itself, if it is one: it may have left meanwhile.
    mutating func announce(_ new: MemberAttributes, in configuration: Configuration) {
        guard configuration.isMember(new.instance) else { return }
        let place = attributes.firstIndex { $0.instance >= new.instance } ?? attributes.count
        if place < attributes.count, attributes[place].instance == new.instance {
            attributes[place] = new
        } else {
            attributes.insert(new, at: place)
        }
    }

    /// Forgets who has left.
    mutating func keepMembers(of configuration: Configuration) {
        attributes.removeAll { configuration.member(of: $0.instance) == nil }
    }

    // MARK: In a snapshot

    // An item has the bytes that it has in a command. They ascend by instance.

    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        for attributes in attributes[cursor.place...] {
            guard writer.count < SnapshotFormat.frameSize else { return false }
            attributes.encode(into: &writer)
            cursor.place += 1
        }
        return true
    }

    mutating func restore(from reader: inout ByteReader) throws(ByteReader.Failure) {
        let next = try MemberAttributes(reading: &reader)
        guard attributes.last.map({ $0.instance < next.instance }) ?? true else {
            throw .malformed("the announcement of \(next.instance) is out of order")
        }
        attributes.append(next)
    }
}
