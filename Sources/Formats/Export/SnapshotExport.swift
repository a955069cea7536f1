import Bytes
public import StateMachine

/// Exports from the snapshot of a backup, without loading it. Of a damaged snapshot it exports what is intact.
public struct SnapshotExport {
    /// After ``run(next:rewind:)``, the selected heaps. The caller adds or omits each, after all files.
    public private(set) var heaps: [HeapRecord] = []
    private var heapSelection: HeapSelection
    private let selection: Selection
    private let writer: ExportWriter
    private let load: (ArchivedBlock) throws -> LoadedBlock?
    private var ttls: KeyTTLs = KeyTTLs()
    /// The selected log whose entries are being read.
    private var log: SessionRecord?
    private var nextIndex: UInt64 = 0
    /// The places of shared chunks in temporary storage, by number.
    private var sharedChunks: [UInt64: Range<UInt64>] = [:]
    /// True once no selected log can follow.
    private var isAfterSelection: Bool = false
    /// The last key or log before the current position.
    private var previous: (kind: String, name: [UInt8])?
    /// The damage since then.
    private var damage: SnapshotFailure?

    /// - Parameter load: returns `nil` for a block that is missing or corrupt.
    public init(_ selection: Selection, to writer: ExportWriter, load: @escaping (ArchivedBlock) throws -> LoadedBlock?)
    {
        self.load = load
        self.selection = selection
        self.writer = writer
        heapSelection = HeapSelection(selection)
    }

    /// Keys precede their leases in a snapshot, so they take a second pass, which ends after them.
    /// - Parameters:
    ///   - next: returns the next piece of the snapshot; `nil` at the end.
    ///   - rewind: returns to its start.
    public mutating func run(next: () throws -> [UInt8]?, rewind: () throws -> Void) throws {
        var extractor = SnapshotExtractor(readsHeaps: selection.includesHeaps) { [selection] in
            selection.includes(session: $0)
        }
        while !extractor.isFinished {
            for item in try extractor.add(try next()) { try take(item) }
        }
        reportDamage(before: "the end")
        if selection.includesKeys {
            try rewind()
            try exportKeys(next: next)
        }
        heaps = writer.ordered(selectedHeaps(of: extractor))
    }

    private func selectedHeaps(of extractor: SnapshotExtractor) -> [HeapRecord] {
        var found: [[UInt8]: HeapRecord] = [:]
        for (name, tags) in extractor.heapTags { found[name] = HeapRecord(name: name, tags: tags) }
        for (name, stored) in extractor.contents.all where !HeapContents.isPack(name) {
            found[name, default: HeapRecord(name: name)].mediaType = Array(stored.manifest.mediaType.utf8)
        }
        return found.values.filter { heapSelection.includes($0.name) }
    }

    private func exportKeys(next: () throws -> [UInt8]?) throws {
        var extractor = SnapshotExtractor { _ in false }
        while !extractor.isFinished {
            for item in try extractor.add(try next()) {
                switch item {
                case .key(let key, let value, let revision) where selection.includes(key: key):
                    try writer.add(KeyRecord(key: key, value: value, ttl: ttls[key, revision]))
                case .damage(let failure) where writer.isComplete: writer.omit("the keys \(failure)")
                case .endOfKeys: return
                default: break
                }
            }
        }
    }

    private mutating func take(_ item: SnapshotExtractor.Item) throws {
        switch item {
        case .key(let key, _, _): pass("key", key)
        case .endOfKeys: break
        case .log(let name, let indexes, let changedAt, let ttl, let state, let closure):
            pass("conversation", name)
            guard selection.includes(session: name) else {
                return isAfterSelection = selection.prefix.lexicographicallyPrecedes(name)
            }
            let record = SessionRecord(
                name: name, firstIndex: indexes.lowerBound, entryCount: UInt64(indexes.count), changedAt: changedAt,
                ttl: ttl, state: state.text, closure: closure)
            try writer.beginLog(name)
            nextIndex = indexes.lowerBound
            if indexes.isEmpty { try writer.endLog(record) } else { log = record }
        case .entry(let entry, let timestamp):
            try add(LoggedSessionEntry(index: nextIndex, timestamp: timestamp, entry: entry))
        case .sharedChunk(let number, let entries): try takeSharedChunk(number, entries)
        case .archived(let indexes, let block): try takeArchived(indexes, of: block)
        case .leasedKey(let key, let revision, let ttl): if selection.includes(key: key) { ttls[key, revision] = ttl }
        case .damage(let failure): damage = damage ?? failure
        }
    }

    private mutating func add(_ entry: LoggedSessionEntry) throws {
        guard var record = log, damage == nil else { return }
        try writer.add(EntryRecord(entry), at: entry.index)
        if entry.entry.message == nil {
            for name in [entry.entry.inputHeap, entry.entry.outputHeap, entry.entry.outputFS] {
                heapSelection.note(name)
            }
        }
        nextIndex += 1
        guard nextIndex - record.firstIndex == record.entryCount else { return }
        record.changedAt = record.changedAt ?? entry.timestamp
        try writer.endLog(record)
        log = nil
    }

    private mutating func takeSharedChunk(_ number: UInt64, _ entries: ArraySlice<UInt8>?) throws {
        if let entries, selection.includesSessions, !isAfterSelection {
            sharedChunks[number] = try writer.output.store(Array(entries))
        }
        guard let name = log?.name else { return }
        guard let bytes = try entries ?? sharedChunks[number].map({ try writer.output.load($0)[...] }) else {
            log = nil
            return writer.omit("the conversation \(name.shown) shares entries with a damaged one")
        }
        for entry in try LoggedSessionEntry.all(in: bytes, from: nextIndex) { try add(entry) }
    }

    private mutating func takeArchived(_ indexes: Range<UInt64>, of block: ArchivedBlock?) throws {
        guard let name = log?.name else { return }
        guard let entries = try block.flatMap(load)?.entries(in: indexes) else {
            log = nil
            return writer.omit(
                "the conversation \(name.shown), whose archived entries are damaged, or were saved with --contents DIR")
        }
        for entry in entries { try add(entry) }
    }

    private mutating func pass(_ kind: String, _ name: [UInt8]) {
        reportDamage(before: "the \(kind) \(name.shown)")
        previous = (kind, name)
    }

    private mutating func reportDamage(before following: @autoclosure () -> String) {
        if let log = log.take() { writer.omit("the conversation \(log.name.shown) is damaged") }
        guard let damage = damage.take() else { return }
        let start = previous.map { "the \($0.kind) \($0.name.shown)" } ?? "the start"
        writer.omit(
            "all keys and conversations between \(start) and \(following()), since the backup is damaged \(damage)")
    }
}
