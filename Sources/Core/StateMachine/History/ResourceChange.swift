import Bytes

/// A session log, or a heap. MCP clients can subscribe to it.
public struct Resource: Sendable, Hashable {
    public enum Kind: UInt8, Sendable {
        case session = 1
        case heap
    }

    public let kind: Kind
    /// A ``Name``.
    public let name: [UInt8]

    public init(_ kind: Kind, _ name: [UInt8]) {
        self.kind = kind
        self.name = name
    }
}

/// A change of a resource.
public struct ResourceChange: Sendable, Equatable {
    public enum Kind: UInt8, Sendable {
        case created = 1
        case updated
        case removed
    }

    public let position: EventPosition
    public let resource: Resource
    public let kind: Kind
    /// `nil` if a release before 0.3 has made the change, and for a removal other than an expiry.
    public let detail: ChangeDetail?

    public init(position: EventPosition, resource: Resource, kind: Kind, detail: ChangeDetail? = nil) {
        self.position = position
        self.resource = resource
        self.kind = kind
        self.detail = detail
    }
}

/// The way to what a change has written. The history does not keep it: it lies in the state until it is dropped or replaced, and the hash
/// tells whether it still does.
public enum ChangeDetail: Sendable, Equatable {
    /// An entry was added to a session log.
    case entry(index: UInt64, hash: UInt64)
    /// The entries of a stage were added to a session log.
    case entries(Range<UInt64>)
    /// A session log was forked from another.
    case fork(SessionOrigin)
    /// The entries of a session log before this index were dropped.
    case trim(first: UInt64)
    /// The entries of a session log from this index on were dropped.
    case truncation(next: UInt64)
    /// The state or TTL of a session log changed, or it was created without entries.
    case update
    /// A session log expired.
    case expiry
    /// A heap got these tags.
    case tags(hash: UInt64)
    /// A heap got contents of this size in bytes; `nil` if they were deleted.
    case contents(size: UInt64?)
}

// The bytes of a detail: u8 (1: entry, 2: fork, 3: trim, 4: tags, 5: contents), then index varint and hash u64; origin as in SessionLog.swift; index varint;
// hash u64; u8 (0: deleted), size u64 if it is 1. Also 6: truncation, with the index as a varint; 7: update; 8: expiry;
// 9: entries, with the first and the next index, each u64.
extension ChangeDetail {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .entry(let index, let hash):
            writer.append(kind: 1)
            writer.appendVarint(index)
            writer.append(hash)
        case .fork(let origin): writer.append(kind: 2, origin)
        case .trim(let first):
            writer.append(kind: 3)
            writer.appendVarint(first)
        case .truncation(let next):
            writer.append(kind: 6)
            writer.appendVarint(next)
        case .update: writer.append(kind: 7)
        case .expiry: writer.append(kind: 8)
        case .entries(let indexes): writer.append(kind: 9, indexes.lowerBound, indexes.upperBound)
        case .tags(let hash): writer.append(kind: 4, hash)
        case .contents(let size): writer.append(kind: 5, size)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .entry(index: try reader.readVarint(), hash: try reader.readUInt64())
        case 2: self = .fork(try SessionOrigin(reading: &reader, end: .max))
        case 3: self = .trim(first: try reader.readVarint())
        case 4: self = .tags(hash: try reader.readUInt64())
        case 5: self = .contents(size: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 6: self = .truncation(next: try reader.readVarint())
        case 7: self = .update
        case 8: self = .expiry
        case 9:
            let (first, next) = (try reader.readUInt64(), try reader.readUInt64())
            guard first < next else { throw .malformed("a change adds the entries from \(first) to \(next)") }
            self = .entries(first..<next)
        default: throw .malformed("the detail \(kind) of a change is unknown")
        }
    }
}

/// A page of the history of resources.
public enum ResourceChangePage: Sendable, Equatable {
    /// Changes in order; go on after `next`.
    case page(changes: [ResourceChange], next: EventPosition)
    /// Some of the requested changes are no longer kept. The history is complete from this revision on.
    case belowFloor(floor: UInt64)
}
