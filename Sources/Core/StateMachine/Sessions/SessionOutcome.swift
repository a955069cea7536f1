import Bytes

/// The outcome of a change of a session log.
public enum SessionOutcome: Sendable, Equatable {
    /// At index 0, the log was created.
    case appended(index: UInt64, revision: UInt64)
    /// Appended at index 0 of a log that existed without entries.
    case appendedToEmpty(revision: UInt64)
    /// Nothing changed: the newest entry has another output heap, `nil` when there is no entry.
    case headMismatch(head: [UInt8]?)
    /// Nothing changed: the next entry gets another index than expected.
    case indexMismatch(next: UInt64)
    case forked(revision: UInt64)
    /// Nothing changed: there is a log of that name.
    case targetExists
    /// Nothing changed: the log to be forked has no entries.
    case sourceEmpty
    /// Nothing changed: the log to be forked does not have the entry that shall be the last one.
    case entryMissing
    /// `removed` entries were dropped.
    case trimmed(revision: UInt64, removed: UInt64)
    /// `deleted` is `false` when there was none.
    case deleted(revision: UInt64, deleted: Bool)
    indirect case written(SessionWritten)
    /// Nothing changed: the log is at this revision; `nil` if it does not exist.
    case revisionMismatch(current: UInt64?)
    /// Nothing changed: the state would have this size, more than ``SessionState/maximumBytes``.
    case stateTooLarge(byteCount: UInt64)
    /// Nothing changed: an expected index proves nothing in a log that was truncated.
    case logTruncated
    /// The stage has this many entries now.
    case staged(count: UInt64)
    /// Nothing changed: the stage has this many entries, or another first index; `nil` if it does not exist.
    case stageMismatch(count: UInt64?)
    /// Nothing changed: see ``SessionStatus``.
    case logClosed, logHasWriter
    /// Nothing changed: the log would grow beyond `limit` bytes.
    indirect case logTooLarge(name: [UInt8], limit: UInt64)

    /// The index and revision of a step that was appended; `nil` for other outcomes.
    public var appendedStep: (index: UInt64, revision: UInt64)? {
        switch self {
        case .appended(let index, let revision): (index, revision)
        case .appendedToEmpty(let revision): (0, revision)
        default: nil
        }
    }

    /// The bytes that it takes beside the space of a plain outcome.
    var extraByteCount: Int {
        switch self {
        case .headMismatch(let head?): head.count
        case .logTooLarge(let name, _): name.count
        case .written: 64
        default: 0
        }
    }
}

// The bytes of an outcome. Integers are little-endian; a length is a varint.
//
//     outcome        u8   1: appended, 2: headMismatch, 3: forked, 4: targetExists, 5: sourceEmpty, 6: trimmed, 7: deleted,
//                         8: indexMismatch, 9: entryMissing, 10: written, as in SessionWrite.swift,
//                         11: revisionMismatch, 12: stateTooLarge, 13: logTruncated, 14: appendedToEmpty, as forked,
//                         15: staged, with the count u64, 16: stageMismatch, as revisionMismatch, 17: logClosed,
//                         18: logHasWriter, 19: logTooLarge, with the name (length, bytes) and the limit u64
//       appended     index u64, revision u64
//       headMismatch head u8 (0: none), then length and bytes if it is 1
//       forked       revision u64
//       trimmed      revision u64, removed u64
//       deleted      revision u64, deleted u8
//       indexMismatch   next index u64
//       revisionMismatch   u8 (0: no log), revision u64 if it is 1
//       stateTooLarge   size u64
extension SessionOutcome: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .appended(let index, let revision): writer.append(kind: 1, index, revision)
        case .headMismatch(let head): writer.append(kind: 2, head)
        case .forked(let revision): writer.append(kind: 3, revision)
        case .targetExists: writer.append(kind: 4)
        case .sourceEmpty: writer.append(kind: 5)
        case .trimmed(let revision, let removed): writer.append(kind: 6, revision, removed)
        case .deleted(let revision, let deleted): writer.append(kind: 7, revision, deleted)
        case .indexMismatch(let next): writer.append(kind: 8, next)
        case .entryMissing: writer.append(kind: 9)
        case .written(let written): writer.append(kind: 10, written)
        case .revisionMismatch(let current): writer.append(kind: 11, current)
        case .stateTooLarge(let byteCount): writer.append(kind: 12, byteCount)
        case .logTruncated: writer.append(kind: 13)
        case .appendedToEmpty(let revision): writer.append(kind: 14, revision)
        case .staged(let count): writer.append(kind: 15, count)
        case .stageMismatch(let count): writer.append(kind: 16, count)
        case .logClosed: writer.append(kind: 17)
        case .logHasWriter: writer.append(kind: 18)
        case .logTooLarge(let name, let limit): writer.append(kind: 19, name, limit)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 1: self = .appended(index: try reader.readUInt64(), revision: try reader.readUInt64())
        case 2:
            // The head of a message is empty, which no name is.
            self = .headMismatch(
                head: try reader.readFlag() ? try reader.readLengthPrefixedBytes(maxCount: Name.maximumCount) : nil)
        case 3: self = .forked(revision: try reader.readUInt64())
        case 4: self = .targetExists
        case 5: self = .sourceEmpty
        case 6: self = .trimmed(revision: try reader.readUInt64(), removed: try reader.readUInt64())
        case 7: self = .deleted(revision: try reader.readUInt64(), deleted: try reader.readFlag())
        case 8: self = .indexMismatch(next: try reader.readUInt64())
        case 9: self = .entryMissing
        case 10: self = .written(try SessionWritten(reading: &reader))
        case 11: self = .revisionMismatch(current: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 12: self = .stateTooLarge(byteCount: try reader.readUInt64())
        case 13: self = .logTruncated
        case 14: self = .appendedToEmpty(revision: try reader.readUInt64())
        case 15: self = .staged(count: try reader.readUInt64())
        case 16: self = .stageMismatch(count: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 17: self = .logClosed
        case 18: self = .logHasWriter
        case 19: self = .logTooLarge(name: try reader.readName(), limit: try reader.readUInt64())
        default: throw .malformed("the outcome \(kind) of a session log is unknown")
        }
    }
}
