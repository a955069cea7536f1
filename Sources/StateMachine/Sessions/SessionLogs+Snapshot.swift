import Bytes

// An item is a log: 1, name (length, bytes), first index, next index; one that knows its origin: 3, the same, then the other log's name and
// the last entry that came from it; or the next entry of the log that came last: 2, length, bytes as in SessionEntry.swift. A log with a header:
// 4, as 1, then u8 (0: no origin), the origin if it is 1, and the header as in SessionHeader.swift. The logs ascend by name.
extension SessionLogs {
    private enum ItemKind {
        static let log: UInt8 = 1
        static let entry: UInt8 = 2
        static let fork: UInt8 = 3
        static let withHeader: UInt8 = 4
    }

    func encode(from cursor: inout SnapshotCursor, into writer: inout ByteWriter) -> Bool {
        var isOver = true
        var next = SnapshotCursor()
        logs.forEach(from: cursor.key) { name, log in
            guard writer.count < SnapshotFormat.frameSize else {
                next.key = name
                isOver = false
                return false
            }
            let start = name == cursor.key ? cursor.innerPlace : nil
            if start == nil {
                writer.append(
                    log.header != nil ? ItemKind.withHeader : log.origin == nil ? ItemKind.log : ItemKind.fork)
                writer.appendLengthPrefixed(name)
                writer.appendVarint(log.first)
                writer.appendVarint(log.next)
                if log.header != nil { writer.append(flag: log.origin != nil) }
                log.origin?.encode(into: &writer)
                log.header?.encode(into: &writer)
            }
            log.forEach(from: start ?? log.first) { index, encoded in
                guard writer.count < SnapshotFormat.frameSize else {
                    next.key = name
                    next.innerPlace = index
                    isOver = false
                    return false
                }
                writer.append(ItemKind.entry)
                writer.appendLengthPrefixed(encoded)
                return true
            }
            return isOver
        }
        cursor = next
        return isOver
    }

    /// An item of a snapshot.
    enum Item {
        /// A log without its entries, which follow up to the index `next`.
        case log(name: [UInt8], SessionLog, next: UInt64)
        case entry(encoded: ArraySlice<UInt8>)

        /// - Parameter end: the last index applied.
        init(reading reader: inout ByteReader, end: UInt64, isStage: Bool) throws(ByteReader.Failure) {
            let kind = try reader.readUInt8()
            switch kind {
            case ItemKind.log, ItemKind.fork, ItemKind.withHeader:
                let name = try isStage ? SessionStages.readKey(from: &reader) : reader.readName()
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
                let header: SessionHeader? = hasHeader ? try SessionHeader(reading: &reader, end: end) : nil
                self = .log(name: name, SessionLog(first: first, origin: origin, header: header), next: next)
            case ItemKind.entry: self = .entry(encoded: try reader.readLengthPrefixedSlice(maxCount: reader.remaining))
            default: throw .malformed("an item \(kind) of the session logs is unknown")
            }
        }
    }

    /// Session logs as they come from a snapshot: each is put to the others when all its entries were read.
    struct Loader: Sendable {
        private var logs = SessionLogs()
        private var last: (name: [UInt8], log: SessionLog, next: UInt64)?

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
            case .entry(let encoded):
                guard let last, last.log.next < last.next else {
                    throw .malformed("an entry belongs to no session log")
                }
                // It must be one: whoever reads it later relies on that.
                let entry = try LoggedSessionEntry(index: last.log.next, encoded)
                self.last?.log.append(entry.entry.encode(timestamp: entry.timestamp))
            }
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
