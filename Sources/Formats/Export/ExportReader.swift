import Bytes
import StateMachine

/// Runs `background` on another thread, and `foreground` on this one. It ends when both have ended.
public typealias Concurrently = (_ background: @escaping () -> Void, _ foreground: () throws -> Void) throws -> Void

/// Reads and checks the lines of an export, and yields the selected records under their new names.
public struct ExportReader {
    enum Record {
        case key(KeyRecord)
        case session(SessionRecord)
        case entry(EntryRecord)
        /// The log is complete.
        case endOfSession(lastTimestamp: UInt64?)
        case file(StoredFile)
        /// - Parameter keepsName: true if other items are renamed, but this one lacks their prefix.
        case heap(HeapRecord, keepsName: Bool)
        case part([UInt8])
        /// The file or heap is complete.
        case endOfParts
    }

    /// A file or heap whose parts follow.
    private struct OpenFile {
        /// For messages.
        let subject: String
        let isSelected: Bool
        let line: Int
        let size: UInt64
        var partBytes: UInt64 = 0
    }

    private struct OpenLog {
        let record: SessionRecord
        let line: Int
        var count: UInt64 = 0
        var lastIndex: UInt64?
        var lastTimestamp: UInt64?
    }

    /// False if the input is marked as a partial export.
    public private(set) var isComplete: Bool = true
    /// The heaps that get a new name. A step that names one is changed too, so a second reader must be given them.
    public var renamedHeaps: Set<[UInt8]> = []
    private var heaps: HeapSelection
    private var lines: LineReader
    private let selection: Selection
    private let newPrefix: [UInt8]
    private var log: OpenLog?
    private var file: OpenFile?
    /// The line of a header whose end line has not come yet.
    private var headerLine: Int?
    private var isEmpty: Bool = true
    private var isAtEnd: Bool = false
    private var records: [Record] = []

    /// - Parameters:
    ///   - newPrefix: replaces the selection's prefix in names.
    ///   - read: returns the next piece; `nil` at the end.
    public init(_ selection: Selection, newPrefix: [UInt8]?, read: @escaping () throws -> [UInt8]?) {
        lines = LineReader(read)
        self.selection = selection
        heaps = HeapSelection(selection)
        self.newPrefix = newPrefix ?? selection.prefix
    }

    /// Reads all input only for its errors.
    public mutating func check() throws { try forEach { _, _ in } }

    mutating func forEach(_ body: (Record, _ line: Int) throws -> Void) throws { try read(upTo: .max, body) }

    /// Reads about `byteCount` bytes ahead while `body` gets the earlier records.
    mutating func forEach(
        readingAhead byteCount: Int, _ concurrently: @escaping Concurrently,
        _ body: (Record, _ line: Int) throws -> Void
    ) throws {
        var reader = self
        var ahead: [(Record, Int)] = []
        var outcome: Result<Void, any Error> = .success(())
        while !reader.isAtEnd, case .success = outcome {
            let ready = exchange(&ahead, with: [])
            try concurrently(
                { outcome = Result { try reader.read(upTo: byteCount) { ahead.append(($0, $1)) } } },
                { for (record, line) in ready { try body(record, line) } })
        }
        self = reader
        for (record, line) in ahead { try body(record, line) }
        try outcome.get()
    }

    private mutating func read(upTo byteCount: Int, _ body: (Record, _ line: Int) throws -> Void) throws {
        var remaining = byteCount
        while !isAtEnd, remaining > 0 {
            do {
                if let line = try lines.next() {
                    remaining -= line.count + MemoryLayout<Record>.stride
                    try take(line)
                } else {
                    try endInput()
                    isAtEnd = true
                }
            } catch let failure as ExportFailure {
                throw failure.at(line: lines.number)
            }
            for record in records { try body(record, lines.number) }
            records.removeAll(keepingCapacity: true)
        }
    }

    private mutating func take(_ line: ArraySlice<UInt8>) throws {
        var text = line
        while text.starts(with: [0xEF, 0xBB, 0xBF]) { text.removeFirst(3) }
        // 0x1A ends the files that Windows' `copy` joins.
        guard text.contains(where: { $0 != 0x20 && $0 != 0x09 && $0 != 0x1A }) else { return }
        // discarded: `syntaxError` explains it
        guard UTF8Text.isValid(text), let fields = try? Fields(text) else { throw Self.syntaxError(in: text) }
        switch String(decoding: try fields.text(.type) ?? [], as: UTF8.self) {
        case "entry": try takeEntry(fields)
        case "session": try takeSession(fields)
        case "key": try takeKey(fields)
        case "heap": try takeHeap(fields)
        case "part": try takePart(fields)
        case "header":
            if !isEmpty { try endInput() }
            guard try fields.text(.format) == Array(ExportFormat.name.utf8), let version = try fields.number(.version)
            else { throw ExportFailure("a header needs the `format` \"\(ExportFormat.name)\" and a `version`") }
            guard version == ExportFormat.version else {
                throw ExportFailure("version \(version) of the format is unknown: upgrade raftctl")
            }
            headerLine = lines.number
        case "end":
            try endItem()
            headerLine = nil
            if fields[.complete]?.parsed?.bool == false { isComplete = false }
        default:
            throw ExportFailure(
                #"`type` must be "header", "session", "entry", "key", "heap", "part" or "end", in lower case"#)
        }
        isEmpty = false
    }

    private mutating func takeKey(_ fields: Fields) throws {
        try endItem()
        try fields.allow([.type, .key, .keyBase64, .value, .valueBase64, .ttl, .fileSize])
        var record = try KeyRecord(fields)
        let isSelected: Bool = selection.includes(key: record.key)
        file = try fields.number(.fileSize).map {
            OpenFile(subject: "file \(record.key.shown)", isSelected: isSelected, line: lines.number, size: $0)
        }
        guard isSelected, file != nil || !QueueLayout.isOverlongWaitingKey(record.key) else { return }
        record.key = try renamed(record.key, "the key", maximum: Key.maximumEtcdCount)
        guard file != nil else { return records.append(.key(record)) }
        guard let stored = StoredFile(record), record.ttl == nil else {
            throw ExportFailure("a key with `file_size` needs the value of a file, and no `ttl`: export it again")
        }
        records.append(.file(stored))
    }

    private mutating func takeHeap(_ fields: Fields) throws {
        try endItem()
        try fields.allow([.type, .heap, .size, .contentType, .tags])
        var record = try HeapRecord(fields, typeField: .contentType)
        let isSelected: Bool = heaps.includes(record.name)
        let size: UInt64 = try fields.number(.size) ?? 0
        file = OpenFile(subject: "heap \(record.name.shown)", isSelected: isSelected, line: lines.number, size: size)
        guard isSelected else { return }
        let renames: Bool = newPrefix != selection.prefix
        guard record.name.starts(with: selection.prefix) else {
            return records.append(.heap(record, keepsName: renames))
        }
        if renames { renamedHeaps.insert(record.name) }
        record.name = try renamed(record.name, "the name", maximum: Name.maximumCount)
        records.append(.heap(record, keepsName: false))
    }

    private mutating func takePart(_ fields: Fields) throws {
        guard let isSelected = file?.isSelected else {
            throw ExportFailure(#"a part must follow a "key" line with `file_size`, a "heap" line, or another part"#)
        }
        try fields.allow([.type, .dataBase64])
        guard let bytes = try fields.bytes(.dataBase64) else { throw ExportFailure("a part needs `data_base64`") }
        file?.partBytes += UInt64(bytes.count)
        if isSelected { records.append(.part(bytes)) }
    }

    private mutating func takeSession(_ fields: Fields) throws {
        try endItem()
        try fields.allow([.type, .session, .firstIndex, .entries, .changedAt, .ttl, .closed, .state])
        guard let name = try fields.text(.session) else { throw ExportFailure("give the log's name in `session`") }
        var record = try SessionRecord(name, fields)
        _ = try fields.object(.state)  // discarded: it is sent as text
        guard record.firstIndex <= StageBatch.maximumFirstIndex else {
            throw ExportFailure("`first_index` must be at most \(StageBatch.maximumFirstIndex)")
        }
        log = OpenLog(record: record, line: lines.number)
        guard selection.includes(session: name) else { return }
        record.name = try renamed(name, "the name", maximum: Name.maximumCount)
        records.append(.session(record))
    }

    private mutating func takeEntry(_ fields: Fields) throws {
        guard let name = log?.record.name, try fields.text(.session) ?? name == name else {
            throw ExportFailure(#"an entry must follow the "session" line or another entry of the same `session`"#)
        }
        let layout = EntryRecord.layout(of: fields)
        try fields.allow([.type, .session, .index] + layout)
        for field in [Field.id, .inputHeap, .outputHeap, .outputFS] {
            guard let text = try fields.text(field), !(1...Name.maximumCount ~= text.count) else { continue }
            throw ExportFailure("`\(field.rawValue)` has \(text.count) bytes: give 1 to \(Name.maximumCount)")
        }
        _ = try fields.object(.meta)  // discarded: it is sent as text
        guard try layout.contains(.data) ? fields[.data] != nil : (fields.text(.dataText) ?? fields.text(.code)) != nil
        else { throw ExportFailure("an entry needs `data`, `data_text`, or `output_heap` and `code`") }
        if let index = try fields.number(.index) {
            if let last = log?.lastIndex, index <= last {
                throw ExportFailure("index \(index) follows index \(last): sort the entries, or remove their `index`")
            }
            log?.lastIndex = index
        }
        log?.lastTimestamp = try fields.time(.timestamp)
        log?.count += 1
        guard selection.includes(session: name) else { return }
        try heaps.note(fields)
        records.append(.entry(EntryRecord(renamedHeaps.isEmpty ? fields : try withRenamedHeaps(fields))))
    }

    private func withRenamedHeaps(_ entry: Fields) throws -> Fields {
        var entry: Fields = entry
        for field in HeapSelection.stepFields {
            guard let name = try entry.text(field), renamedHeaps.contains(name) else { continue }
            entry.set(field, text: try renamed(name, "the heap's name", maximum: Name.maximumCount))
        }
        return entry
    }

    private mutating func endItem() throws {
        try endLog()
        guard let file = file.take(), file.isSelected else { return }
        guard file.partBytes == file.size else {
            throw ExportFailure(
                """
                the parts of the \(file.subject) have \(file.partBytes) bytes, but line \(file.line) states \
                \(file.size): export it again
                """)
        }
        records.append(.endOfParts)
    }

    private mutating func endLog() throws {
        guard let log = log.take(), selection.includes(session: log.record.name) else { return }
        if let expected = log.record.entryCount, expected != log.count {
            throw ExportFailure(
                """
                the conversation \(log.record.name.shown) ends after \(log.count) entries, but line \(log.line) states \
                \(expected). If you edited it, correct or remove `entries` there; otherwise export it again
                """)
        }
        records.append(.endOfSession(lastTimestamp: log.lastTimestamp))
    }

    private mutating func endInput() throws {
        guard !isEmpty else { throw ExportFailure("the input is empty: check the command that wrote it") }
        if let headerLine {
            throw ExportFailure(
                """
                the export that begins in line \(headerLine) is truncated: export it again. If you shortened it \
                yourself, add the line {"type":"end"}
                """)
        }
        try endItem()
    }

    private func renamed(_ name: [UInt8], _ subject: String, maximum: Int) throws -> [UInt8] {
        let name = newPrefix + name.dropFirst(selection.prefix.count)
        guard 1...maximum ~= name.count else {
            throw ExportFailure("\(subject) would have \(name.count) bytes: give 1 to \(maximum)")
        }
        return name
    }

    private static func syntaxError(in text: ArraySlice<UInt8>) -> ExportFailure {
        let others: [(start: [UInt8], advice: String)] = [
            ([0x1F, 0x8B], "compressed: pipe it through gzip -dc"),
            ([0x28, 0xB5, 0x2F, 0xFD], "compressed: pipe it through zstd -dc"),
            (Array("RAFTDSNP".utf8), "a backup: convert it with raftctl export --from"),
        ]
        if let other = others.first(where: { text.starts(with: $0.start) }) {
            return ExportFailure("the input is \(other.advice)")
        }
        var reason = "it is not an object"
        do {
            _ = try SavedText.json(Array(text), maxValues: 1_000_000)  // discarded: only the error matters
        } catch {
            reason = error.description.replacing(" in line 1", with: "")
        }
        return ExportFailure("\(reason). Each line must be one whole JSON object, as jq -c writes it")
    }
}
