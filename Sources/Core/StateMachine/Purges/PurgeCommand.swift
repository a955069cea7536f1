import Bytes
public import Raft

/// A step of a purge (docs/internals/session-logs.md#purges).
public enum PurgeCommand: Sendable, Equatable {
    /// Asks for the erasure of all that was deleted before this entry.
    case request
    /// Erases from the state what was deleted before the mark at this index. Ignored if the mark has moved.
    /// - Parameters:
    ///   - includesHistory: a requested purge includes it in any case.
    ///   - isPartial: true if packs still have deleted entries, so that a request stays pending.
    case run(mark: LogIndex, includesHistory: Bool, isPartial: Bool = false)
    /// A member's files have nothing that this purge has erased.
    case report(InstanceID, PurgeProgress)
    /// Adds a disk to the ``RemovedDisks``.
    case noteRemoval(Identity)
}

/// Identifies a purge that has run.
public struct PurgeProgress: Sendable, Equatable {
    /// The index of its ``PurgeCommand/run(mark:includesHistory:)``; 0 for none.
    public var entry: LogIndex = 0
    /// Data deleted before this index is erased, from the histories too.
    public var erasedThrough: LogIndex = 0

    public init() {}
}

// The bytes of a command: 1; or 2 (4 if partial), mark u64, history u8; or 3, instance 16, entry u64, erased through u64;
// or 5, instance 16, node ID behind its length.
extension PurgeCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .request: writer.append(kind: 1)
        case .run(let mark, let includesHistory, let isPartial):
            writer.append(kind: isPartial ? 4 : 2, mark, includesHistory)
        case .report(let instance, let progress): writer.append(kind: 3, instance, progress)
        case .noteRemoval(let identity):
            writer.append(kind: 5)
            RemovedDisks.encode(identity, into: &writer)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        switch try reader.readUInt8() {
        case 1: self = .request
        case 2: self = .run(mark: try reader.readUInt64(), includesHistory: try reader.readFlag())
        case 3: self = .report(try reader.readRandomID(), try PurgeProgress(reading: &reader))
        case 4: self = .run(mark: try reader.readUInt64(), includesHistory: try reader.readFlag(), isPartial: true)
        case 5: self = .noteRemoval(try RemovedDisks.readIdentity(from: &reader))
        case let kind: throw .unknown("the step \(kind) of a purge is unknown")
        }
    }
}

extension PurgeProgress: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.append(entry)
        writer.append(erasedThrough)
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        entry = try reader.readUInt64()
        erasedThrough = try reader.readUInt64()
    }
}
