import Bytes

/// The precondition of an operation on one key, as in HTTP (RFC 9110, section 13.1).
public enum Condition: Sendable, Equatable {
    case none
    /// `If-Match: "1", "2"`: the key is present and its revision is one of these.
    case matchesAny(revisions: [UInt64])
    /// `If-Match: *`: the key is present.
    case exists
    /// `If-None-Match: *`: the key is absent.
    case absent

    /// True if the condition holds for a key whose value has `revision`, `nil` for an absent key.
    public func holds(for revision: UInt64?) -> Bool {
        switch self {
        case .none: true
        case .matchesAny(let revisions): revision.map { revisions.contains($0) } ?? false
        case .exists: revision != nil
        case .absent: revision == nil
        }
    }
}

// The bytes of a condition: kind 1 (0: none, 1: matchesAny, 2: exists, 3: absent); then for matchesAny the revisions: count, each 8.
extension Condition: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .none: writer.append(kind: 0)
        case .matchesAny(let revisions): writer.append(kind: 1, Counted(revisions))
        case .exists: writer.append(kind: 2)
        case .absent: writer.append(kind: 3)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 0: self = .none
        case 1:
            let count = try reader.readCount(minimumSize: 8)
            var revisions: [UInt64] = []
            revisions.reserveCapacity(count)
            for _ in 0..<count { revisions.append(try reader.readUInt64()) }
            self = .matchesAny(revisions: revisions)
        case 2: self = .exists
        case 3: self = .absent
        default: throw .unknown("the condition \(kind) is unknown")
        }
    }
}
