public import Bytes
import Raft

// An item is a log: 1, name (length, bytes), first index, next index; one that knows its origin: 3, the same, then the other log's name and
// the last entry that came from it; or the next entry of the log that came last: 2, length, bytes as in SessionEntry.swift. A log with a header:
// 4, as 1, then u8 (0: no origin), the origin if it is 1, and the header as in SessionHeader.swift. The logs ascend by name.
//
// From disk format 8 on, a chunk that several logs have is written once, in place of the first log's entries: 5, its number (from 0 on), then
// (length, bytes) of its entries, each as (length, bytes). Later logs have 6 and that number.
//
// Archived entries precede the others, as spans: first index and count after 7 (a block of this log alone) or 8 (the first use of a shared
// one), then the descriptor as in ArchivedBlock.swift; or after 9 (a later use), then the block's id.
extension SessionLogs {
    private enum ItemKind {
        static let log: UInt8 = 1
        static let entry: UInt8 = 2
        static let fork: UInt8 = 3
        static let withHeader: UInt8 = 4
        static let sharedChunk: UInt8 = 5
        static let reference: UInt8 = 6
        static let block: UInt8 = 7
        static let sharedBlock: UInt8 = 8
        static let blockReference: UInt8 = 9
    }

    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter, format: DiskFormat)
        -> Bool
    {
        let sharing: Bool = format >= .v8
        var isOver = true
        var next = SnapshotCursor()
        swap(&next.numbers, &cursor.numbers)
        swap(&next.written, &cursor.written)
        logs.forEach(from: cursor.key) { name, log in
            guard writer.count < SnapshotFormat.frameSize else {
                next.key = name
                isOver = false
                return false
            }
            let start = name == cursor.key ? cursor.innerPlace : nil
            if start == nil {
                let hasHeader = !log.header.isImplied
                writer.append(hasHeader ? ItemKind.withHeader : log.origin == nil ? ItemKind.log : ItemKind.fork)
                writer.appendLengthPrefixed(name)
                writer.appendVarint(log.first)
                writer.appendVarint(log.next)
                if hasHeader { writer.append(flag: log.origin != nil) }
                log.origin?.encode(into: &writer)
                if hasHeader { log.header.encode(into: &writer, withLead: format >= .v9) }
            }
            next.innerPlace =
                encodeSpans(of: log, from: start ?? log.first, into: &writer, &next.written)
                ?? encode(log, from: start ?? log.first, into: &writer, sharing: sharing, &next.numbers)
            next.key = name
            isOver = next.innerPlace == nil
            return isOver
        }
        cursor = next
        return isOver
    }

    /// Like ``encode(_:from:into:sharing:_:)``, for archived entries.
    private func encodeSpans(
        of log: SessionLog, from start: UInt64, into writer: inout ByteWriter, _ written: inout Set<[UInt8]>
    ) -> UInt64? {
        for span in log.spans(overlapping: start..<log.next) {
            guard writer.count < SnapshotFormat.frameSize else { return span.indexes.lowerBound }
            let isShared = archive.isShared(span.id)
            let isFirst = !isShared || written.insert(span.id.key).inserted
            writer.append(!isShared ? ItemKind.block : isFirst ? ItemKind.sharedBlock : ItemKind.blockReference)
            writer.append(blockIndexes: span.indexes)
            if isFirst { archive[span.id].encode(into: &writer) } else { span.id.encode(into: &writer) }
        }
        return nil
    }

    /// Writes the resident entries of a log from `start` on, until the frame is full.
    /// - Returns: the index of the first one that is left.
    private func encode(
        _ log: SessionLog, from start: UInt64, into writer: inout ByteWriter, sharing: Bool,
        _ numbers: inout [ObjectIdentifier: UInt64]
    ) -> UInt64? {
        for chunk in log.chunks[log.place(of: start)...] {
            guard writer.count < SnapshotFormat.frameSize else { return max(start, chunk.first) }
            if let number = numbers[ObjectIdentifier(chunk)] {
                writer.append(ItemKind.reference)
                writer.appendVarint(number)
            } else if sharing, chunks.hasSeveralOwners(chunk) {
                var entries = ByteWriter(reserving: chunk.byteCount)
                for index in chunk.first..<chunk.next { entries.appendLengthPrefixed(chunk[index]) }
                writer.append(ItemKind.sharedChunk)
                writer.appendVarint(UInt64(numbers.count))
                writer.appendLengthPrefixed(entries.bytes)
                numbers[ObjectIdentifier(chunk)] = UInt64(numbers.count)
            } else {
                for index in max(start, chunk.first)..<chunk.next {
                    guard writer.count < SnapshotFormat.frameSize else { return index }
                    writer.append(ItemKind.entry)
                    writer.appendLengthPrefixed(chunk[index])
                }
            }
        }
        return nil
    }

    /// An item of a snapshot.
    enum Item {
        /// A log without its entries, which follow up to the index `next`.
        case log(name: [UInt8], SessionLog, next: UInt64)
        case entry(encoded: ArraySlice<UInt8>)
        /// The next entries of the log; `nil` if an earlier item of this number had them.
        case sharedChunk(number: UInt64, entries: ArraySlice<UInt8>?)
        /// The next entries of the log are archived.
        case block(Range<UInt64>, ArchivedBlock, isShared: Bool)
        case blockReference(Range<UInt64>, ArchivedBlock.ID)

        /// - Parameter end: the last index applied.
        init(reading reader: inout ByteReader, end: UInt64, isStage: Bool) throws(ByteReader.Failure) {
            let kind = try reader.readUInt8()
            switch kind {
            case ItemKind.log, ItemKind.fork, ItemKind.withHeader:
                let name = try isStage ? StageKey.read(from: &reader) : reader.readName()
                let first = try reader.readVarint()
                let next = try reader.readVarint()
                let hasHeader: Bool = kind == ItemKind.withHeader
                // An entry of the cluster's log appends one step or a batch of messages, and a stage may begin above 0.
                let appended = hasHeader ? next - min(next, StageBatch.maximumFirstIndex) : next
                guard appended / UInt64(hasHeader ? SessionWrite.maximumMessages : 1) <= end, next < 1 << 63 else {
                    throw .malformed("a session log ends at \(next) in a state at \(end)")
                }
                guard first <= next else { throw .malformed("a session log ends before it begins") }
                let isFork: Bool = hasHeader ? try reader.readFlag() : kind == ItemKind.fork
                let origin = isFork ? try SessionOrigin(reading: &reader, end: next) : nil
                let header = hasHeader ? try SessionHeader(reading: &reader, end: end) : .implied
                self = .log(name: name, SessionLog(first: first, origin: origin, header: header), next: next)
            case ItemKind.entry: self = .entry(encoded: try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
            case ItemKind.sharedChunk:
                self = .sharedChunk(
                    number: try reader.readVarint(),
                    entries: try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
            case ItemKind.reference: self = .sharedChunk(number: try reader.readVarint(), entries: nil)
            case ItemKind.block, ItemKind.sharedBlock:
                self = .block(
                    try reader.readBlockIndexes(), try ArchivedBlock(reading: &reader),
                    isShared: kind == ItemKind.sharedBlock)
            case ItemKind.blockReference:
                self = .blockReference(try reader.readBlockIndexes(), try ArchivedBlock.ID(reading: &reader))
            default: throw .malformed("an item \(kind) of the session logs is unknown")
            }
        }
    }

    /// Session logs as they come from a snapshot: each is put to the others when all its entries were read.
    struct Loader: Sendable {
        private var logs = SessionLogs()
        private var last: (name: [UInt8], log: SessionLog, next: UInt64)?
        private var shared: [SessionLog.Chunk] = []

        /// - Parameter end: the last index applied.
        mutating func restore(
            from reader: inout ByteReader, end: UInt64, isStage: Bool = false
        ) throws(ByteReader.Failure) {
            switch try Item(reading: &reader, end: end, isStage: isStage) {
            case .log(let name, let log, let next):
                guard last.map({ KeyOrder.precedes($0.name, name) }) ?? true else {
                    throw .malformed("the session logs do not ascend")
                }
                try finishLast()
                last = (name, log, next)
            case .entry(let encoded): try append(try LoggedSessionEntry(index: last?.log.next ?? 0, encoded))
            case .sharedChunk(let number, let entries?):
                let first = last?.log.next ?? 0
                for entry in try LoggedSessionEntry.all(in: entries, from: first) { try append(entry) }
                guard number == shared.count, let chunk = last?.log.chunks.last, chunk.isClosed, chunk.first == first
                else {
                    throw .malformed("the shared chunk \(number) is out of order, or not one whole chunk")
                }
                shared.append(chunk)
            case .sharedChunk(let number, nil):
                guard number < shared.count, last?.log.openChunk == nil, shared[Int(number)].first == last?.log.next
                else {
                    throw .malformed("the shared chunk \(number) is unknown, or does not continue its session log")
                }
                last?.log.append(shared[Int(number)])
            case .block(let indexes, let block, _):
                guard logs.archive.get(block.id) == nil else { throw .malformed("an archived block is repeated") }
                logs.archive.put(block)
                try append(indexes, of: block)
            case .blockReference(let indexes, let id): try append(indexes, of: logs.archive.get(id))
            }
        }

        private mutating func append(_ indexes: Range<UInt64>, of block: ArchivedBlock?) throws(ByteReader.Failure) {
            guard let block, block.has(indexes), last?.log.chunks.isEmpty == true, last?.log.next == indexes.lowerBound
            else { throw .malformed("an archived block is unknown, or does not continue its session log") }
            last?.log.append(SessionLog.Span(indexes, of: block))
        }

        private mutating func append(_ logged: LoggedSessionEntry) throws(ByteReader.Failure) {
            guard logged.index < last?.next ?? 0 else { throw .malformed("an entry belongs to no session log") }
            last?.log.append(Array(logged.encoded))
        }

        private mutating func finishLast() throws(ByteReader.Failure) {
            guard let finished = last else { return }
            guard finished.log.next == finished.next else {
                throw .malformed("a session log ends at \(finished.log.next), not at \(finished.next)")
            }
            last = nil
            finished.log.openChunk?.releaseSpareCapacity()
            logs.put(finished.name, finished.log)
        }

        /// All that was read; the loader is empty then.
        mutating func finish() throws(ByteReader.Failure) -> SessionLogs {
            try finishLast()
            defer { self = Loader() }
            return logs
        }
    }
}

extension LoggedSessionEntry {
    /// Decodes the entries of a shared chunk, the first of which has the index `first`.
    public static func all(in bytes: ArraySlice<UInt8>, from first: UInt64) throws(ByteReader.Failure)
        -> [LoggedSessionEntry]
    {
        var reader = ByteReader(bytes)
        var entries: [LoggedSessionEntry] = []
        while !reader.isAtEnd {
            let encoded = try reader.readLengthPrefixedSlice(maxCount: reader.remaining)
            entries.append(try LoggedSessionEntry(index: first + UInt64(entries.count), encoded))
        }
        return entries
    }
}
