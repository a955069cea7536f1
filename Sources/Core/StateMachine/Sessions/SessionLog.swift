import Bytes

/// One session log: entries with the indexes `first..<next`, in archived spans and then in chunks that copies share.
///
/// Trimming moves `first`. Only truncation lowers `next`, so that indexes are used again. A copy takes O(chunks); only the last chunk is ever written to, and copied before if it is
/// shared. The others are closed: ``SessionLogs`` keeps those with the same entries once.
struct SessionLog: Sendable {
    /// The bytes that an entry takes beside its own, and a log beside its name and entries.
    static let entryOverhead = 16
    static let overhead = 256
    /// The bytes of a log's reference to a chunk.
    static let referenceOverhead: Int = 16
    /// A smaller open chunk is not worth a descriptor.
    private static let minimumTailBytes: Int = 1 << 10

    /// The least index that is still there; `next` when there is none.
    private(set) var first: UInt64
    /// The index of the next entry.
    private(set) var next: UInt64
    /// The entries before ``firstResident``.
    private(set) var spans: [Span] = []
    /// - Invariant: none is empty; together they have the entries from ``firstResident`` to `next`. All but the last are closed.
    private(set) var chunks: [Chunk] = []
    /// The sum over the spans and the resident entries.
    private(set) var entriesHash = StateHash.zero
    /// The sum of ``Chunk/byteCount`` and ``Span/byteCount``.
    private var entryBytes: Int = 0

    /// The log that it was forked from; `nil` for one that was begun, or forked by a release before 0.3.
    private(set) var origin: SessionOrigin?
    /// ``SessionHeader/implied`` until the log changes after the upgrade to disk format 7.
    var header: SessionHeader

    /// An empty log, whose next entry gets `first`.
    init(first: UInt64 = 0, origin: SessionOrigin? = nil, header: SessionHeader = .implied) {
        self.first = first
        self.origin = origin
        self.header = header
        next = first
    }

    /// The indexes of its entries.
    var indexes: Range<UInt64> { first..<next }
    var count: UInt64 { next - first }
    var isEmpty: Bool { first == next }

    /// The index of the first entry in memory; ``next`` if there is none.
    var firstResident: UInt64 { chunks.first?.first ?? next }
    var referenceCount: Int { spans.count + chunks.count }
    var epoch: UInt64 { header.epoch }

    /// The output heap and time of the newest entry.
    /// - Complexity: O(1), whatever the size of the entries.
    func head(in table: BlockTable) -> SessionSummary.Latest? {
        if let chunk = chunks.last { return SessionSummary.Latest(ofEncoded: chunk[next - 1]) }
        guard let span = spans.last, let entry = table[span.id].entries(in: span.indexes).last else { return nil }
        return SessionSummary.Latest(outputHeap: entry.outputHeap, timestamp: entry.timestamp)
    }

    /// The revision of the last change.
    var revision: UInt64 { header.revision }

    /// The bytes of its entries and state, whether forks share them or not.
    var size: Int { entryBytes + header.state.byteCount }

    /// The part of ``size`` that a truncation at `index` removes.
    /// - Complexity: O(chunks from there on).
    func size(from index: UInt64, in table: BlockTable) -> Int {
        guard index < next else { return 0 }
        let archived = spans(overlapping: index..<next).reduce(0) {
            $0 + $1.clamped(to: index..<next, in: table).byteCount
        }
        guard !chunks.isEmpty else { return archived }
        let dropped = chunks[place(of: index)...]
        let cut = dropped[dropped.startIndex]
        let kept = (cut.first..<max(cut.first, index)).reduce(0) { $0 + cut[$1].count + Self.entryOverhead }
        return dropped.reduce(archived) { $0 + $1.byteCount } - kept
    }

    /// The work of sharing or freeing some entries, in chunks of the usual size.
    func cost(of range: Range<UInt64>) -> Int {
        let archived = 2 * spans(overlapping: range).count
        let range = range.clamped(to: firstResident..<next)
        guard !range.isEmpty else { return archived }
        let count = place(of: range.upperBound - 1) - place(of: range.lowerBound) + 1
        return archived + count * max(1, entryBytes / referenceCount / Int(Chunk.usualBytes))
    }

    var status: SessionStatus { header.status }

    /// Gives the log a new revision, and restarts its TTL.
    mutating func noteChange(at moment: SessionMoment) {
        guard moment.keepsHeaders || !header.isImplied else { return }
        header.isImplied = false
        header.noteChange(at: moment)
    }

    /// Adds an entry at the end.
    /// - Parameter encoded: what ``SessionEntry/encode(timestamp:)`` made.
    mutating func append(_ encoded: [UInt8], following: Int = 0) {
        append(count: encoded.count, following: following) { $0.append(encoded.span) }
    }

    /// See ``PackedEntries/append(count:following:_:)``.
    /// - Returns: the index and the hash of the entry.
    /// - Complexity: O(bytes), and a copy of a chunk if another log shares it.
    @discardableResult @inline(__always)
    mutating func append(
        count: Int, following: Int, _ write: (inout ByteOutput) -> Void
    ) -> (index: UInt64, hash: StateHash) {
        let last = chunks.count - 1
        if last < 0 || chunks[last].isClosed {
            chunks.append(Chunk(first: next))
        } else if !isKnownUniquelyReferenced(&chunks[last]) {
            chunks[last] = chunks[last].copy()
        }
        let hash = chunks[chunks.count - 1].append(count: count, following: following, write)
        entriesHash += hash
        entryBytes += count + Self.entryOverhead
        defer { next += 1 }
        return (next, hash)
    }

    /// Adds a chunk at the end without copying it.
    mutating func append(_ chunk: Chunk) {
        invariant(openChunk == nil && chunk.first == next, "a chunk at \(chunk.first) does not follow \(indexes)")
        chunks.append(chunk)
        entriesHash += chunk.hash
        entryBytes += chunk.byteCount
        next = chunk.next
    }

    /// The chunk that takes the next entry; `nil` if that begins a new one.
    var openChunk: Chunk? { chunks.last.flatMap { $0.isClosed ? nil : $0 } }

    /// The size of the open chunk if it is worth archiving; else 0.
    var archivableTailBytes: Int {
        let bytes = openChunk?.byteCount ?? 0
        return bytes < Self.minimumTailBytes ? 0 : bytes
    }

    /// The closed chunks.
    var closedChunks: ArraySlice<Chunk> { openChunk == nil ? chunks[...] : chunks.dropLast() }

    /// Puts a chunk in the place of one with the same entries.
    mutating func replaceChunk(at place: Int, by chunk: Chunk) { chunks[place] = chunk }

    /// Drops the entries before `index`; none beyond the end. ``clampSpans(in:)`` must follow.
    /// - Returns: the closed chunks that went, and the one that came in the place of the last of them, if that was cut.
    /// - Complexity: O(chunks), and O(bytes) of the chunk that is cut.
    mutating func trim(before index: UInt64) -> (gone: [Chunk], rest: Chunk?) {
        let index = min(index, next)
        guard index > first else { return ([], nil) }
        first = index
        return index > firstResident ? dropChunks(before: index) : ([], nil)
    }

    private mutating func dropChunks(before index: UInt64) -> (gone: [Chunk], rest: Chunk?) {
        let last = place(of: index - 1)
        let rest = chunks[last].slice(index..<chunks[last].next)
        return (replaceChunks(0..<last + 1, by: rest), rest.isClosed ? rest : nil)
    }

    /// Drops the entries from `index` on. ``clampSpans(in:)`` must follow.
    /// - Returns: the closed chunks that were dropped or cut.
    /// - Precondition: `index` is among ``indexes``.
    /// - Complexity: O(chunks dropped), and O(bytes) of the chunk that is cut.
    mutating func truncate(from index: UInt64) -> [Chunk] {
        let start = place(of: index)
        let rest = index > firstResident ? chunks[start].slice(chunks[start].first..<index) : Chunk(first: index)
        let dropped = replaceChunks(start..<chunks.count, by: rest)
        next = index
        if let known = origin, known.last >= index {
            origin = index == 0 ? nil : SessionOrigin(session: known.session, last: index - 1)
        }
        return dropped
    }

    /// A log of the entries up to and including one.
    /// - Precondition: there is an entry at `last`.
    /// - Complexity: O(chunks), and O(bytes) of the chunk that is cut.
    func prefix(through last: UInt64, origin: SessionOrigin?, in table: BlockTable) -> SessionLog {
        var log = self
        if last + 1 < next { _ = log.truncate(from: last + 1) }  // discarded: the source keeps them
        _ = log.clampSpans(in: table)  // discarded: the new log is not counted yet
        log.origin = origin
        return log
    }

    /// Narrows the spans to ``indexes``, after a cut.
    mutating func clampSpans(in table: BlockTable) -> (removed: [Span], added: [Span]) {
        guard let low = spans.first?.indexes.lowerBound, let high = spans.last?.indexes.upperBound,
            low < first || high > next
        else { return ([], []) }
        let places = spans(overlapping: low < first ? low..<first : next..<high).indices
        let removed = Array(spans[places])
        let added = removed.filter { $0.indexes.overlaps(indexes) }.map { $0.clamped(to: indexes, in: table) }
        replaceSpans(places, by: added)
        return (removed, added)
    }

    /// Replaces the first resident entries by spans that have the same ones: a chunk each, or the start of the last.
    /// - Returns: as for ``trim(before:)``.
    mutating func replaceFirstEntries(by added: [Span]) -> (gone: [Chunk], rest: Chunk?) {
        guard let end = added.last?.indexes.upperBound else { return ([], nil) }
        replaceSpans(spans.count..<spans.count, by: added)
        return dropChunks(before: end)
    }

    /// - Precondition: the log has no resident entries, and the span begins at ``next``.
    mutating func append(_ span: Span) {
        replaceSpans(spans.count..<spans.count, by: [span])
        next = span.indexes.upperBound
    }

    mutating func replaceSpans(_ places: Range<Int>, by added: [Span]) {
        for span in spans[places] {
            entriesHash -= span.hash
            entryBytes -= span.byteCount
        }
        for span in added {
            entriesHash += span.hash
            entryBytes += span.byteCount
        }
        spans.replaceSubrange(places, with: added)
        if spans.capacity > 4 * spans.count + 16 { spans = spans.map { $0 } }
    }

    /// Replaces chunks by the part that remains of them, which may be empty.
    /// - Returns: the closed ones among them.
    private mutating func replaceChunks(_ places: Range<Int>, by rest: Chunk) -> [Chunk] {
        let closed = chunks[places].filter(\.isClosed)
        for chunk in chunks[places] {
            entriesHash -= chunk.hash
            entryBytes -= chunk.byteCount
        }
        entriesHash += rest.hash
        entryBytes += rest.byteCount
        chunks.replaceSubrange(places, with: rest.first == rest.next ? [] : [rest])
        // A short fork of a long log must not keep its capacity.
        if chunks.isEmpty || chunks.capacity > 4 * chunks.count + 16 { chunks = chunks.map { $0 } }
        return closed
    }

    /// Calls `body` with the resident entries from `index` on as they are kept, in order, until it returns `false`.
    /// - Complexity: O(log chunks), and O(1) an entry.
    func forEach(from index: UInt64, _ body: (_ index: UInt64, _ encoded: ArraySlice<UInt8>) -> Bool) {
        guard index < next else { return }
        var index = max(index, firstResident)
        for chunk in chunks[place(of: index)...] {
            while index < chunk.next {
                guard body(index, chunk[index]) else { return }
                index += 1
            }
        }
    }

    /// - Precondition: there is a resident entry at `index`.
    subscript(index: UInt64) -> ArraySlice<UInt8> { chunks[place(of: index)][index] }

    /// - Precondition: likewise.
    func entry(at index: UInt64) -> LoggedSessionEntry { LoggedSessionEntry(index: index, stored: self[index]) }

    /// The chunk that has the entry at `index`.
    func place(of index: UInt64) -> Int {
        max(0, chunks.partitionPoint { $0.first > index } - 1)
    }
}

extension StateHash {
    /// The hash of an entry at its place, whichever log it is in.
    static func sessionEntry(_ encoded: ArraySlice<UInt8>, index: UInt64) -> StateHash {
        var hasher = ElementHasher(.logEntry)
        hasher.add(index)
        hasher.add(encoded.span)
        return hasher.finish()
    }

    /// The hash of a session log and all its entries.
    static func sessionLog(_ name: [UInt8], _ log: SessionLog) -> StateHash {
        var hasher = ElementHasher(.log)
        hasher.add(name)
        hasher.add(log.first, log.next)
        hasher.add(log.entriesHash.high, log.entriesHash.low)
        if let origin = log.origin {
            hasher.add(origin.session)
            hasher.add(origin.last)
        }
        if !log.header.isImplied { log.header.add(to: &hasher) }
        return hasher.finish()
    }
}
