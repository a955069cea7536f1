import Bytes

/// The stages of all session logs (docs/internals/session-logs.md#staged-writes). No query or watch sees them.
///
/// Their archived blocks are in the table of the session logs, which each change borrows as `archive`.
struct SessionStages: Sendable {
    /// The time after its last batch at which a stage expires, in milliseconds.
    static let ttl: UInt64 = 600_000
    /// Bounds the cost of deleting a log. One more stage evicts the least recently written.
    static let maximumPerLog: Int = 16

    /// By ``StageKey``.
    private(set) var logs: SessionLogs = SessionLogs()

    func get(_ id: [UInt8], of session: [UInt8]) -> SessionLog? { logs.get(StageKey.make(session, id)) }

    mutating func append(_ batch: StageBatch, to session: [UInt8], _ moment: SessionMoment, archive: inout BlockTable)
        -> SessionOutcome
    {
        let key = StageKey.make(session, batch.stage.id)
        if let indexes = logs.get(key)?.indexes {
            guard indexes.lowerBound == batch.firstIndex, indexes.count == batch.stage.count else {
                return .stageMismatch(count: UInt64(indexes.count))
            }
        } else {
            guard batch.stage.count == 0 else { return .stageMismatch(count: nil) }
            let others = stages(of: session).sorted { $0.revision > $1.revision }
            remove(others.dropFirst(Self.maximumPerLog - 1).map(\.key), archive: &archive)
            var header = SessionHeader(at: moment)
            header.ttl = Self.ttl
            logs.put(key, SessionLog(first: batch.firstIndex, header: header))
        }
        let entries = batch.entries.map { $0.entry.encode(timestamp: $0.timestamp ?? moment.timestamp) }
        logs.change(key) { log, chunks in
            log.append(encoded: entries, sharing: &chunks)
            log.noteChange(at: moment)
        }
        return .staged(count: batch.stage.count + UInt64(entries.count))
    }

    /// - Returns: false if there is no such stage.
    @discardableResult
    mutating func remove(_ id: [UInt8], of session: [UInt8], archive: inout BlockTable) -> Bool {
        withTable(&archive) { $0.remove(StageKey.make(session, id)) }
    }

    mutating func removeAll(of session: [UInt8], archive: inout BlockTable) {
        if logs.count > 0 { remove(stages(of: session).map(\.key), archive: &archive) }
    }

    /// Removes stages of the logs with a prefix, as many as one entry may.
    /// - Returns: false if more remain.
    mutating func removeAll(prefix: [UInt8], archive: inout BlockTable) -> Bool {
        let (keys, isCut) = logs.deletionBatch(prefix: prefix)
        remove(keys, archive: &archive)
        return !isCut
    }

    /// Removes abandoned stages, as many as one entry may.
    mutating func expire(at moment: SessionMoment, archive: inout BlockTable) {
        logs.reorderDeadlines()
        remove(logs.expiryBatch(at: moment.clock), archive: &archive)
    }

    /// Removes the stages that have archived entries, or all.
    mutating func removeAll(onlyArchived: Bool, archive: inout BlockTable) {
        var keys: [[UInt8]] = []
        logs.logs.forEach { key, log in
            if !onlyArchived || !log.spans.isEmpty { keys.append(key) }
            return true
        }
        remove(keys, archive: &archive)
    }

    mutating func perform(_ move: ArchiveCommand.Move, _ blocks: inout NewBlocks, archive: inout BlockTable) {
        withTable(&archive) { $0.perform(move, followsChanges: true, &blocks) }
    }

    /// Moves the blocks that a snapshot has described with the stages to the common table.
    mutating func handOverBlocks(to archive: inout BlockTable) {
        let own: BlockTable = logs.archive
        logs.archive = BlockTable()
        logs.logs.forEach { _, log in
            for span in log.spans where archive.get(span.id) == nil { archive.put(own[span.id]) }
            archive.exchange((removed: [], added: log.spans))
            return true
        }
    }

    /// The stages with their blocks, for a snapshot.
    func logs(with archive: BlockTable) -> SessionLogs {
        var copy: SessionLogs = logs
        copy.archive = archive
        return copy
    }

    /// The work of removing all stages of a log; see ``SessionLog/cost(of:)``.
    func cost(of session: [UInt8]) -> Int {
        logs.count == 0 ? 0 : stages(of: session).reduce(0) { $0 + (logs.get($1.key)?.cost(of: 0 ..< .max) ?? 0) }
    }

    private func stages(of session: [UInt8]) -> [(key: [UInt8], revision: UInt64)] {
        let prefix = StageKey.make(session, [])
        var found: [(key: [UInt8], revision: UInt64)] = []
        logs.logs.forEach(from: prefix) { key, log in
            guard key.starts(with: prefix) else { return false }
            found.append((key, log.revision))
            return true
        }
        return found
    }

    private mutating func remove(_ keys: [[UInt8]], archive: inout BlockTable) {
        withTable(&archive) { logs in
            for key in keys { _ = logs.remove(key) }  // discarded: each one exists
        }
    }

    private mutating func withTable<Result>(_ archive: inout BlockTable, _ body: (inout SessionLogs) -> Result)
        -> Result
    {
        swap(&logs.archive, &archive)
        defer { swap(&logs.archive, &archive) }
        return body(&logs)
    }
}
