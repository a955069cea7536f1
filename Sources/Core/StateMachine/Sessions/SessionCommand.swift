import Bytes
import Raft

/// A change of one session log.
public struct SessionCommand: Sendable, Equatable {
    public indirect enum Action: Sendable, Equatable {
        /// Adds an entry at the end, if the log ends as expected and the entry gets this index; `nil` for any. In the same stroke its output
        /// heap gets these tags beside those that it has.
        case append(SessionEntry, expecting: ExpectedHead, at: UInt64? = nil, tags: [HeapTag] = [])
        /// Makes another log of the entries up to and including one, or of all, with the same indexes and times. It knows its origin.
        case fork(to: [UInt8], through: UInt64? = nil)
        /// The same of all entries, as releases before 0.3 know it: the new log does not know its origin.
        case copy(to: [UInt8])
        /// Drops the entries before an index.
        case trim(before: UInt64)
        /// Drops the log; one that is begun under its name later starts at 0 again.
        case delete
        /// The same, if the condition holds for the log's revision.
        case deleteIf(Condition)
        case write(SessionWrite)
        /// Adds entries to a stage. The log does not change, and need not exist.
        case stage(StageBatch)
        case discardStage(id: [UInt8])
    }

    /// A ``Name``.
    public let session: [UInt8]
    public let action: Action
    /// `--max-session-size` of the node that received the request, in bytes.
    let sizeLimit: UInt64?
    /// The logs that a delete takes along; `nil` for none.
    public internal(set) var attached: AttachedLogs?

    public init(_ session: [UInt8], _ action: Action, sizeLimit: UInt64? = nil, attached: AttachedLogs? = nil) {
        self.attached = attached
        self.sizeLimit = sizeLimit
        self.session = session
        self.action = action
    }

    /// True if the command may increase the size of the state.
    public var mayGrowState: Bool {
        switch action {
        case .append, .fork, .copy, .stage: true
        case .trim, .delete, .deleteIf, .discardStage: false
        case .write(let write): write.mayGrowState
        }
    }

    /// True if it puts the record of a job, as the start of a reply does.
    public var addsJobs: Bool {
        guard case .write(let write) = action else { return false }
        return write.keys.contains { (step: TransactionOperation) -> Bool in
            guard step.value != nil, let queue = QueueLayout(of: step.key) else { return false }
            return KeyOrder.key(step.key, startsWith: queue.record())
        }
    }

    /// The change of tags that comes with an append; `nil` when there is none.
    public var tagging: HeapCommand? {
        guard case .append(let entry, _, _, let tags) = action, !tags.isEmpty else { return nil }
        return HeapCommand(entry.outputHeap, .merge(tags.map { TagChange(key: $0.key, value: $0.value) }))
    }

    /// The approximate size in memory, in bytes.
    public var byteCount: Int {
        switch action {
        case .append(let entry, let expected, _, let tags):
            tags.reduce(session.count + entry.byteCount + expected.byteCount) { $0 + $1.byteCount }
        case .fork(let target, _), .copy(let target): session.count + target.count
        case .trim, .delete, .deleteIf: session.count
        case .write(let write): session.count + write.byteCount
        case .stage(let batch): session.count + batch.stage.id.count + batch.byteCount
        case .discardStage(let id): session.count + id.count
        }
    }
}

/// The newest entry that an append expects; with any other it is refused. So two agents cannot both continue from one heap unnoticed.
public enum ExpectedHead: Sendable, Equatable {
    case anything
    /// The log has no entry.
    case empty
    /// The newest entry has this output heap.
    case heap([UInt8])

    fileprivate var byteCount: Int { if case .heap(let head) = self { head.count } else { 0 } }

    /// Tells whether it holds for a log whose newest entry has this output heap, `nil` when it has no entry.
    func holds(for head: [UInt8]?) -> Bool {
        switch self {
        case .anything: true
        case .empty: head == nil
        case .heap(let expected): head == expected
        }
    }
}

// The bytes of a change of a session log. Integers are little-endian; a length is a varint.
//
//     session        length, bytes
//     size limit     u8 12 and u64, if there is one
//     attached logs  u8 13 and the bytes in AttachedLogs.swift, if there are any
//     action         u8   1: append, 2: copy, 3: trim, 4: delete, 5: append with more, 6: fork,
//                         7: deleteIf, with a condition as in Condition.swift, 8: write, as in SessionWrite.swift,
//                         9: extended write, 10: stage, as in StageBatch.swift,
//                         11: discardStage, with the id (length, bytes)
//       append       expected head u8 (0: anything, 1: empty, 2: a heap, then length and bytes), entry as in SessionEntry.swift
//       with more    u8 (0: at any index), index u64 if it is 1; tags as in HeapCommand.swift; as append; u8 (0: no meta), length and bytes
//                    if it is 1
//       copy         target: length, bytes
//       fork         target: length, bytes; u8 (0: all entries), index of the last one u64 if it is 1
//       trim         index u64

extension SessionCommand: ByteEncodable {
    func encode(into writer: inout ByteWriter) {
        writer.appendLengthPrefixed(session)
        if let sizeLimit { writer.append(kind: 12, sizeLimit) }
        if let attached { writer.append(kind: 13, attached) }
        switch action {
        case .append(let entry, let expected, let index, let tags):
            let hasMore = index != nil || entry.meta != nil || !tags.isEmpty
            writer.append(hasMore ? 5 : 1 as UInt8)
            if hasMore {
                index.encode(into: &writer)
                Counted(tags).encode(into: &writer)
            }
            expected.encode(into: &writer)
            entry.encode(into: &writer)
            if hasMore { writer.append(flag: entry.meta != nil) }
            if let meta = entry.meta { writer.appendLengthPrefixed(meta) }
        case .fork(let target, let last): writer.append(kind: 6, target, last)
        case .copy(let target): writer.append(kind: 2, target)
        case .trim(let index): writer.append(kind: 3, index)
        case .delete: writer.append(kind: 4)
        case .deleteIf(let condition): writer.append(kind: 7, condition)
        case .write(let write): writer.append(kind: write.isExtended ? 9 : 8, write)
        case .stage(let batch): writer.append(kind: 10, batch)
        case .discardStage(let id): writer.append(kind: 11, id)
        }
    }

    init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        session = try reader.readName()
        let first = try reader.readUInt8()
        sizeLimit = first == 12 ? try reader.readUInt64() : nil
        let second = first == 12 ? try reader.readUInt8() : first
        attached = second == 13 ? try AttachedLogs(reading: &reader) : nil
        let kind = second == 13 ? try reader.readUInt8() : second
        switch kind {
        case 1:
            let expected = try ExpectedHead(reading: &reader)
            action = .append(try SessionEntry(reading: &reader), expecting: expected)
        case 5:
            let index = try reader.readFlag() ? try reader.readUInt64() : nil
            let tags = try reader.readTags()
            let expected = try ExpectedHead(reading: &reader)
            var entry = try SessionEntry(reading: &reader)
            if try reader.readFlag() { try entry.readMeta(from: &reader) }
            action = .append(entry, expecting: expected, at: index, tags: tags)
        case 2: action = .copy(to: try reader.readName())
        case 6:
            let target = try reader.readName()
            action = .fork(to: target, through: try reader.readFlag() ? try reader.readUInt64() : nil)
        case 3: action = .trim(before: try reader.readUInt64())
        case 4: action = .delete
        case 7: action = .deleteIf(try Condition(reading: &reader))
        case 8, 9:
            var write = SessionWrite()
            try write.read(from: &reader, isExtended: kind == 9)
            action = .write(consume write)
        case 10: action = .stage(try StageBatch(reading: &reader))
        case 11: action = .discardStage(id: try reader.readName())
        default: throw .unknown("the change \(kind) of a session log is unknown")
        }
    }
}

extension ExpectedHead {
    fileprivate func encode(into writer: inout ByteWriter) {
        switch self {
        case .anything: writer.append(kind: 0)
        case .empty: writer.append(kind: 1)
        case .heap(let head): writer.append(kind: 2, head)
        }
    }

    fileprivate init(reading reader: inout ByteReader) throws(ByteReader.Failure) {
        let kind = try reader.readUInt8()
        switch kind {
        case 0: self = .anything
        case 1: self = .empty
        case 2: self = .heap(try reader.readName())
        default: throw .unknown("the expected head \(kind) is unknown")
        }
    }
}
