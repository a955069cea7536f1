import Bytes

/// All session logs, by name, with their size, hash and order of expiry.
struct SessionLogs: Sendable {
    private(set) var logs = OrderedMap<SessionLog>()
    private(set) var chunks = SessionChunks()
    private(set) var deadlines: SessionDeadlines = SessionDeadlines()
    /// The bytes beside the closed chunks.
    private var ownBytes = 0
    /// About how many bytes they take, names included, the same on every node. What forks share counts once.
    var bytes: Int { chunks.bytes + chunks.archive.bytes + ownBytes }
    /// The sum of ``SessionLog/archivableTailBytes``.
    private var tailBytes: Int = 0
    /// The part of ``bytes`` that archiving can free.
    var archivableBytes: Int { chunks.bytes + tailBytes }
    /// The sum over the logs.
    private(set) var hash = StateHash.zero

    /// The number of logs.
    var count: Int { logs.count }
    /// Of all logs together.
    private(set) var entryCount: UInt64 = 0

    func get(_ name: [UInt8]) -> SessionLog? { logs.get(name) }

    @inline(__always)
    func view(_ name: [UInt8], loaded: LoadedBlocks) -> SessionView? {
        logs.read(name) { SessionView(log: copy $0, table: archive, loaded: loaded) }
    }

    var archive: BlockTable {
        get { chunks.archive }
        _modify { yield &chunks.archive }
    }

    /// Puts a log that was made elsewhere under a name.
    mutating func put(_ name: [UInt8], _ log: SessionLog) {
        var log = log
        for place in log.closedChunks.indices { log.replaceChunk(at: place, by: chunks.add(log.chunks[place])) }
        archive.exchange((removed: [], added: log.spans))
        if let previous = logs.put(name, log) { forget(name, previous) }
        note(name, log)
    }

    /// Drops a log.
    /// - Returns: `false` when there is none.
    mutating func remove(_ name: [UInt8]) -> Bool {
        guard let log = logs.remove(name) else { return false }
        forget(name, log)
        return true
    }

    /// Changes a log in place; `nil` when there is none.
    /// - Complexity: O(log n), and that of `body`.
    @discardableResult
    mutating func change<Result>(
        _ name: [UInt8], _ body: (inout SessionLog, inout SessionChunks) -> Result
    ) -> Result? {
        logs.update(name) { log in
            ownBytes -= SessionLogs.ownBytes(name, log)
            hash -= .sessionLog(name, log)
            entryCount -= log.count
            tailBytes -= log.archivableTailBytes
            let deadline: UInt64 = log.header.deadline
            let result = body(&log, &chunks)
            ownBytes += SessionLogs.ownBytes(name, log)
            hash += .sessionLog(name, log)
            entryCount += log.count
            tailBytes += log.archivableTailBytes
            deadlines.move(name, from: deadline, to: log.header.deadline)
            return result
        }
    }

    /// Makes the first deadline exact, so that the leader does not log another expiry for a postponed one.
    mutating func reorderDeadlines() { deadlines.reorder() }

    private mutating func note(_ name: [UInt8], _ log: SessionLog) {
        ownBytes += SessionLogs.ownBytes(name, log)
        hash += .sessionLog(name, log)
        entryCount += log.count
        tailBytes += log.archivableTailBytes
        deadlines.move(name, from: 0, to: log.header.deadline)
    }

    private mutating func forget(_ name: [UInt8], _ log: SessionLog) {
        for chunk in log.closedChunks { chunks.remove(chunk) }
        archive.exchange((removed: log.spans, added: []))
        ownBytes -= SessionLogs.ownBytes(name, log)
        hash -= .sessionLog(name, log)
        entryCount -= log.count
        tailBytes -= log.archivableTailBytes
        deadlines.move(name, from: log.header.deadline, to: 0)
    }

    private static func ownBytes(_ name: [UInt8], _ log: SessionLog) -> Int {
        let entries: Int = (log.openChunk?.byteCount ?? 0) + log.chunks.count * SessionLog.referenceOverhead
        let header: Int = (log.origin?.session.count ?? 0) + log.header.state.byteCount + log.status.byteCount
        return SessionLog.overhead + name.count + entries + log.spans.count * SessionLog.Span.overhead + header
    }
}

// Changes of a log that keep the shared chunks counted.
extension SessionLog {
    /// Appends the entries of one write, and reports each as the history refers to it.
    /// - Parameter write: encodes an entry in place, in `count` bytes.
    @inline(__always)
    private mutating func append<Entry>(
        _ entries: [Entry], sharing shared: inout SessionChunks, count: (Entry) -> Int,
        write: (Entry, inout ByteOutput) -> Void, _ report: (ChangeDetail) -> Void
    ) {
        var following: Int = entries.reduce(0) { $0 + count($1) }
        for entry in entries {
            let bytes = count(entry)
            following -= bytes
            let (index, hash): (UInt64, StateHash) = append(count: bytes, following: following) { write(entry, &$0) }
            let last = chunks.count - 1
            if chunks[last].isClosed { replaceChunk(at: last, by: shared.add(chunks[last])) }
            report(.entry(index: index, hash: hash.low))
        }
    }

    mutating func append(
        encoded entries: [[UInt8]], sharing shared: inout SessionChunks, _ report: (ChangeDetail) -> Void = { _ in }
    ) {
        append(entries, sharing: &shared, count: \.count, write: { $1.append($0.span) }, report)
    }

    mutating func append(
        _ messages: [SessionMessage], timestamp: UInt64, sharing shared: inout SessionChunks,
        _ report: (ChangeDetail) -> Void
    ) {
        func write(_ message: SessionMessage, to output: inout ByteOutput) {
            let id = message.id ?? []
            output.append(word: timestamp)
            SessionMessage.write(id: id.span, data: message.data.span, isOpaque: message.isOpaque, to: &output)
        }
        append(messages, sharing: &shared, count: \.storedCount, write: write, report)
    }

    /// Adds the entries of a stage that begins at ``next``.
    /// - Precondition: if the stage has spans, the log has no resident entries.
    /// - Complexity: O(chunks), and O(bytes) of the stage's first chunk.
    mutating func append(stage: SessionLog, sharing shared: inout SessionChunks) {
        invariant(stage.spans.isEmpty || chunks.isEmpty, "archived entries cannot follow resident ones")
        for span in stage.spans { append(span) }
        shared.archive.exchange((removed: [], added: stage.spans))
        for chunk in stage.chunks {
            if openChunk == nil {
                append(chunk.isClosed ? shared.add(chunk) : chunk)
            } else {
                append(encoded: (chunk.first..<chunk.next).map { Array(chunk[$0]) }, sharing: &shared)
            }
        }
    }

    mutating func trim(before index: UInt64, sharing shared: inout SessionChunks) {
        recount(trim(before: index), in: &shared)
        shared.archive.exchange(clampSpans(in: shared.archive))
    }

    /// See ``replaceFirstEntries(by:)``.
    mutating func archive(_ spans: [Span], sharing shared: inout SessionChunks) {
        shared.archive.exchange((removed: [], added: spans))
        recount(replaceFirstEntries(by: spans), in: &shared)
    }

    private mutating func recount(_ cut: (gone: [Chunk], rest: Chunk?), in shared: inout SessionChunks) {
        if let rest = cut.rest { replaceChunk(at: 0, by: shared.add(rest)) }
        for chunk in cut.gone { shared.remove(chunk) }
    }
}
