import Bytes

/// Passes the contents of a heap to `take`, piece by piece.
public typealias HeapSource = (_ heap: String, _ take: ([UInt8]) throws -> Void) throws -> Void

/// The destination of an export.
public protocol ExportOutput: AnyObject {
    func write(_ bytes: [UInt8]) throws
    /// Adds to temporary storage, which holds a large log or file until it is complete.
    func spool(_ bytes: [UInt8]) throws
    /// Empties the temporary storage, into the output if `isKept`.
    func endSpool(isKept: Bool) throws
    /// Adds to other temporary storage, which holds the entries that forks share until the export ends.
    func store(_ bytes: [UInt8]) throws -> Range<UInt64>
    func load(_ range: Range<UInt64>) throws -> [UInt8]
    func warn(_ message: String)
}

/// Writes the lines of an export. A log, file or heap reaches the output only when all of it was read.
public final class ExportWriter {
    private static let flushBytes: Int = 1 << 20
    /// Of a file's part, whose line then has about 1 MiB.
    private static let partBytes: Int = 768 << 10

    public private(set) var totals: Totals = Totals()
    /// False if selected data is missing from the export.
    public private(set) var isComplete: Bool = true
    /// True if that includes a heap.
    public private(set) var lacksHeaps: Bool = false
    /// The number of LangGraph threads in session logs whose marker keys were exported.
    public private(set) var threadMarkers: Int = 0
    /// The selected files. The caller adds or omits each, after all keys.
    public private(set) var files: [StoredFile] = []
    let output: any ExportOutput
    private let spoolBytes: Int
    private var ready: [UInt8]
    /// The lines of the current log's entries or file's parts, after those in the spool.
    private var entries: [UInt8] = []
    private var isSpooling: Bool = false
    /// The beginning of each of those lines.
    private var entryPrefix: [UInt8] = []
    /// The LangGraph threads whose large values have not followed their keys yet, by the names of those heaps.
    private var threadsByMissingHeap: [[UInt8]: [UInt8]] = [:]

    /// - Parameter spoolBytes: the most that is kept of one log or file in memory.
    public init(_ output: any ExportOutput, spoolBytes: Int = 16 << 20) {
        self.output = output
        self.spoolBytes = spoolBytes
        ready = #"{"type":"header","format":"\#(ExportFormat.name)","version":\#(ExportFormat.version)}"#.utf8 + [0x0A]
    }

    /// Discards the entries of a log that was not ended.
    func beginLog(_ name: [UInt8]) throws {
        try discardEntries()
        entryPrefix = Array(#"{"type":"entry""#.utf8)
        entryPrefix.append(.session, text: name)
    }

    func add(_ entry: EntryRecord, at index: UInt64) throws {
        entries += entryPrefix
        entries.append(.index, number: index)
        entries += entry.members
        try endEntry()
    }

    func endLog(_ session: SessionRecord) throws {
        session.write(to: &ready)
        totals.sessions += 1
        totals.entries += session.entryCount ?? 0
        try writeEntries()
    }

    func add(_ key: KeyRecord) throws {
        if let file = StoredFile(key) { return files.append(file) }
        try write(key)
    }

    private func write(_ key: KeyRecord) throws {
        key.write(to: &ready)
        totals.keys += 1
        if key.marksThreadLog { threadMarkers += 1 }
        if let thread = key.threadWithHeap { threadsByMissingHeap[key.key] = thread }
        try flush(from: Self.flushBytes)
    }

    /// Writes nothing if `read` throws.
    public func add(_ file: StoredFile, from read: HeapSource) throws {
        let size: UInt64 = try readParts(of: file.heap, from: read)
        file.record.write(to: &ready, fileSize: size)
        totals.keys += 1
        try writeEntries()
    }

    /// Writes nothing if `read` throws.
    public func add(_ heap: HeapRecord, from read: HeapSource) throws {
        try discardEntries()
        let name: String = String(decoding: heap.name, as: UTF8.self)
        let size: UInt64? = heap.hasContents ? try readParts(of: name, from: read) : nil
        heap.write(to: &ready, size: size)
        if heap.hasContents { threadsByMissingHeap[heap.name] = nil }
        totals.heaps += 1
        try writeEntries()
    }

    /// The heaps in the order of an export, without those that belong to files.
    func ordered(_ heaps: [HeapRecord]) -> [HeapRecord] {
        let ofFiles: Set<[UInt8]> = Set(files.map { Array($0.heap.utf8) })
        return heaps.filter { !ofFiles.contains($0.name) && !StoredFile.isUpload($0.name) }
            .sorted { $0.name.lexicographicallyPrecedes($1.name) }
    }

    /// - Returns: the size of the contents in bytes.
    private func readParts(of heap: String, from read: HeapSource) throws -> UInt64 {
        try discardEntries()
        var size: UInt64 = 0
        var part: [UInt8] = []
        func endPart() throws {
            entries += #"{"type":"part","data_base64":""#.utf8
            entries += Base64.encode(part).utf8
            entries.append(UInt8(ascii: "\""))
            part.removeAll(keepingCapacity: true)
            try endEntry()
        }
        try read(heap) { piece in
            size += UInt64(piece.count)
            var rest = piece[...]
            while !rest.isEmpty {
                let taken = rest.prefix(Self.partBytes - part.count)
                part += taken
                rest = rest.dropFirst(taken.count)
                if part.count == Self.partBytes { try endPart() }
            }
        }
        if !part.isEmpty { try endPart() }
        return size
    }

    /// For a file whose heap cannot be read. Outside the clients' folders, its key is an ordinary one.
    public func omit(_ file: StoredFile, because reason: String) throws {
        guard file.isInClientFolder else { return try write(file.record) }
        omit("the file \(file.record.key.shown): \(reason)")
    }

    /// For a heap that cannot be read.
    public func omit(_ heap: HeapRecord, because reason: String) {
        lacksHeaps = true
        omit("the heap \(heap.name.shown): \(reason)")
    }

    /// Names what is missing, and marks the export as partial.
    public func omit(_ what: String) {
        isComplete = false
        output.warn("not exported: \(what)")
    }

    public func finish() throws {
        for thread in Set(threadsByMissingHeap.values).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            omit(
                "the large values of the LangGraph thread \(thread.shown), which are heaps. Call RaftdSaver.migrate() and export again, or use a backup"
            )
        }
        ready += #"{"type":"end","complete":\#(isComplete)}"#.utf8 + [0x0A]
        try flush(from: 0)
    }

    private func discardEntries() throws {
        if isSpooling { try output.endSpool(isKept: false) }
        isSpooling = false
        entries.removeAll(keepingCapacity: true)
    }

    private func endEntry() throws {
        entries += "}\n".utf8
        guard entries.count >= spoolBytes else { return }
        try output.spool(entries)
        isSpooling = true
        entries.removeAll(keepingCapacity: true)
    }

    private func writeEntries() throws {
        if isSpooling {
            try flush(from: 0)
            try output.endSpool(isKept: true)
            isSpooling = false
        }
        ready += entries
        try flush(from: Self.flushBytes)
    }

    private func flush(from size: Int) throws {
        guard ready.count >= size else { return }
        try output.write(ready)
        ready.removeAll(keepingCapacity: true)
    }
}
