import Bytes

/// A session log as readers see it. Keep it for one step only: while it exists, an append copies the last chunk.
public struct SessionView {
    /// The approximate size of an entry's JSON beside its stored bytes.
    private static let entryOverhead: Int = 64

    let log: SessionLog
    /// `nil` if the log has no archived entries, which saves a copy.
    private let archive: BlockTable?
    let loaded: LoadedBlocks
    public let isWriterLost: Bool

    @inline(__always)
    init(log: consuming SessionLog, table: borrowing BlockTable, loaded: LoadedBlocks, isWriterLost: Bool = false) {
        archive = log.spans.isEmpty ? nil : copy table
        self.log = log
        self.loaded = loaded
        self.isWriterLost = isWriterLost
    }

    var table: BlockTable { archive ?? BlockTable() }

    public var indexes: Range<UInt64> { log.indexes }
    public var epoch: UInt64 { log.epoch }
    public var closure: SessionClosure? { log.status.closure }

    /// The same log with these blocks in memory.
    public func with(_ blocks: LoadedBlocks) -> SessionView { SessionView(log: log, table: table, loaded: blocks) }

    public func isArchived(_ index: UInt64) -> Bool { index < log.firstResident }

    /// The entries from `start` on that fit into `maxBytes`, and at least one if there is any.
    public func page(from start: UInt64, maxBytes: Int) -> Range<UInt64> {
        page(from: start, PageFill(limit: .max, maxBytes: maxBytes), overhead: Self.entryOverhead)
    }

    /// The oldest entries from `start` on that fit into a page.
    func page(from start: UInt64, _ fill: PageFill, overhead: Int = 0) -> Range<UInt64> {
        let start = min(max(start, log.first), log.next)
        var (fill, end) = (fill, start)
        for span in log.spans(overlapping: start..<log.next) {
            for entry in table[span.id].entries(in: end..<span.indexes.upperBound) {
                guard fill.admits(entry.byteCount + overhead) else { return start..<end }
                end += 1
            }
        }
        log.forEach(from: end) { index, encoded in
            guard fill.admits(encoded.count + overhead) else { return false }
            end = index + 1
            return true
        }
        return start..<end
    }

    /// The newest entries before `end` that fit into a page.
    func page(before end: UInt64, _ fill: PageFill) -> Range<UInt64> {
        let end = min(max(end, log.first), log.next)
        var (fill, start) = (fill, end)
        while start > log.firstResident {
            guard fill.admits(log[start - 1].count) else { return start..<end }
            start -= 1
        }
        for span in log.spans(overlapping: log.first..<start).reversed() {
            for entry in table[span.id].entries(in: span.indexes.lowerBound..<start).reversed() {
                guard fill.admits(entry.byteCount) else { return start..<end }
                start -= 1
            }
        }
        return start..<end
    }

    /// All blocks of these entries if one of them is not loaded; `nil` if the entries can be read.
    public func blocksToLoad(for range: Range<UInt64>) -> [ArchivedBlock]? {
        let spans = log.spans(overlapping: range)
        let isLoaded = spans.allSatisfy { loaded[$0.id]?.has($0.indexes.clamped(to: range)) == true }
        return isLoaded ? nil : spans.map { table[$0.id] }
    }

    /// The entry shares its texts with the log or its block.
    /// - Precondition: `index` is among ``indexes``, and needs no ``blocksToLoad(for:)``.
    public subscript(index: UInt64) -> LoggedSessionEntry {
        guard isArchived(index) else { return log.entry(at: index) }
        guard let block = log.spans(overlapping: index..<index + 1).first.flatMap({ loaded[$0.id] }) else {
            invariantFailure("entry \(index) of a session log is not loaded")
        }
        return LoggedSessionEntry(index: index, stored: block[index], in: block)
    }

    /// The entry at `index` if it has this hash; `nil` if it was dropped, or another log has the name now.
    /// - Parameter revision: of its append. Within an epoch an index has one content, so no hash is needed.
    func entry(at index: UInt64, hash: UInt64, revision: UInt64) -> LoggedSessionEntry? {
        guard indexes.contains(index) else { return nil }
        let found = self[index]
        if epoch > SessionHeader.implied.epoch, epoch <= revision { return found }
        return StateHash.sessionEntry(found.encoded, index: index).low == hash ? found : nil
    }
}

extension LoadedBlock {
    /// Decodes and validates entries; `nil` if one is missing or malformed.
    public func entries(in range: Range<UInt64>) -> [LoggedSessionEntry]? {
        // discarded: the caller reports the block as corrupt
        has(range) ? try? range.map { try LoggedSessionEntry(index: $0, self[$0]) } : nil
    }
}
