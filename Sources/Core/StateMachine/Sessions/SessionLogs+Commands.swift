import Bytes

// The commands of session logs. Each change is recorded in the history.

extension SessionLogs {
    /// The most logs that one entry deletes. It stops earlier once they had this many chunks.
    private static let maximumDeleted: (logs: Int, chunks: Int) = (1000, 8192)

    /// Appends a step.
    mutating func append(
        _ entry: SessionEntry, to name: [UInt8], expecting head: ExpectedHead, at expectedIndex: UInt64?,
        _ moment: SessionMoment, history: inout ChangeHistory
    ) -> SessionOutcome {
        if let refusal = refusal(of: get(name), head, expectedIndex) { return refusal }
        let isCreated: Bool = create(name, header: moment.keepsHeaders ? SessionHeader(at: moment) : .implied)
        var index: UInt64 = 0
        change(name) { log, chunks in
            index = log.next
            log.append(encoded: [entry.encode(timestamp: moment.timestamp)], sharing: &chunks) {
                history.append(Resource(.session, name), isCreated ? .created : .updated, $0, revision: moment.revision)
            }
            log.noteChange(at: moment)
        }
        return index == 0 && !isCreated
            ? .appendedToEmpty(revision: moment.revision) : .appended(index: index, revision: moment.revision)
    }

    private func refusal(of log: SessionLog?, _ head: ExpectedHead, _ index: UInt64?) -> SessionOutcome? {
        if let rejection = log?.status.rejection { return rejection }
        if let index {
            if log?.header.isTruncated == true { return .logTruncated }
            if index != log?.next ?? 0 { return .indexMismatch(next: log?.next ?? 0) }
        }
        let found: [UInt8]? = head == .anything ? nil : log?.head(in: archive)?.outputHeap
        return head.holds(for: found) ? nil : .headMismatch(head: found)
    }

    /// Does all of a write but its keys. It cannot fail.
    /// - Parameters:
    ///   - state: the log's state with the write's changes; `nil` if it has none.
    ///   - status: the log's status after the write.
    ///   - isCreated: true if the log does not exist yet.
    ///   - stage: finds the write's stage, which begins where the truncated log ends, unless that is empty.
    mutating func write(
        _ write: SessionWrite, state: SessionState?, status: SessionStatus, to name: [UInt8], isCreated: Bool,
        _ moment: SessionMoment, history: inout ChangeHistory, stage: (_ id: [UInt8]) -> SessionLog?
    ) -> SessionWritten {
        if isCreated { put(name, SessionLog(header: SessionHeader(at: moment))) }
        // The closures would copy all of `write`.
        let (truncation, messages, ttl) = (write.truncation, write.messages, write.ttl)
        let (changedAt, binds, stageID) = (write.changedAt, write.binds, write.staged?.id)
        let written: SessionWritten? = change(name) { log, chunks in
            var header: SessionHeader = log.header
            if header.isImplied { header.changedAt = log.head(in: chunks.archive)?.timestamp ?? 0 }
            header.isImplied = false
            var details: [ChangeDetail] = []
            if let index = truncation.map({ max($0, log.first) }), index < log.next {
                for chunk in log.truncate(from: index) { chunks.remove(chunk) }
                chunks.archive.exchange(log.clampSpans(in: chunks.archive))
                (header.epoch, header.isTruncated) = (moment.revision, true)
                details.append(.truncation(next: index))
            }
            if let stageID, let stage = stage(stageID) {
                if stage.first != log.next {
                    details.append(stage.first < log.next ? .truncation(next: stage.first) : .trim(first: stage.first))
                    header.epoch = moment.revision
                    header.isTruncated = header.isTruncated || stage.first < log.next
                    log = SessionLog(first: stage.first)
                }
                log.append(stage: stage, sharing: &chunks)
                if !stage.isEmpty { details.append(.entries(stage.indexes)) }
            }
            log.append(messages, timestamp: moment.timestamp, sharing: &chunks) { appended in
                // Tokens would evict every other change from the history within seconds.
                if binds != true { details.append(appended) }
            }
            let needsEvent = details.isEmpty && (isCreated || changedAt != nil)
            let changesState = if let state { state != header.state } else { false }
            if changesState || ttl ?? header.ttl != header.ttl || status != header.status || needsEvent {
                header.status = status
                (header.state, header.ttl) = (state ?? header.state, ttl ?? header.ttl)
                details.append(.update)
            }
            let isUnchanged = details.isEmpty && messages.isEmpty
            if isUnchanged { header.renew(at: moment) } else { header.noteChange(at: moment) }
            if let changedAt {
                header.changedAt = changedAt
                header.lead = 0
            }
            log.header = header
            for (place, detail) in details.enumerated() {
                let kind: ResourceChange.Kind = isCreated && place == 0 ? .created : .updated
                history.append(Resource(.session, name), kind, detail, revision: moment.revision)
            }
            return SessionWritten(
                revision: header.revision, epoch: header.epoch, next: log.next, changedAt: header.changedAt,
                isCreated: isCreated)
        }
        guard let written else { invariantFailure("a session log is missing after its creation") }
        return written
    }

    /// - Returns: false if the log exists.
    private mutating func create(_ name: [UInt8], header: SessionHeader) -> Bool {
        guard !logs.contains(name) else { return false }
        put(name, SessionLog(header: header))
        return true
    }

    /// - Parameter knowsOrigin: false for the command of releases before 0.3.
    mutating func fork(
        _ name: [UInt8], to target: [UInt8], through chosen: UInt64?, knowsOrigin: Bool, _ moment: SessionMoment,
        history: inout ChangeHistory
    ) -> SessionOutcome {
        guard let source = get(name), !source.isEmpty else { return .sourceEmpty }
        let origin: SessionOrigin = SessionOrigin(session: name, last: chosen ?? source.next - 1)
        guard source.indexes.contains(origin.last) else { return .entryMissing }
        guard get(target) == nil else { return .targetExists }
        var fork: SessionLog = source.prefix(through: origin.last, origin: knowsOrigin ? origin : nil, in: archive)
        if moment.keepsHeaders || !source.header.isImplied {
            fork.header = SessionHeader(at: moment, forkOf: source.header)
        }
        put(target, fork)
        history.append(Resource(.session, target), .created, .fork(origin), revision: moment.revision)
        return .forked(revision: moment.revision)
    }

    /// Drops the entries before an index.
    mutating func trim(
        _ name: [UInt8], before index: UInt64, _ moment: SessionMoment, history: inout ChangeHistory
    ) -> SessionOutcome {
        var removed: UInt64 = 0
        change(name) { log, chunks in
            let first: UInt64 = log.first
            log.trim(before: index, sharing: &chunks)
            removed = log.first - first
            guard removed > 0 else { return }
            log.noteChange(at: moment)
            history.append(Resource(.session, name), .updated, .trim(first: log.first), revision: moment.revision)
        }
        return .trimmed(revision: moment.revision, removed: removed)
    }

    mutating func delete(_ name: [UInt8], revision: UInt64, history: inout ChangeHistory) -> SessionOutcome {
        let isDeleted: Bool = remove(name)
        if isDeleted { history.append(Resource(.session, name), .removed, revision: revision) }
        return .deleted(revision: revision, deleted: isDeleted)
    }

    /// Deletes logs whose names begin with `prefix`, in order, as many as one entry may.
    /// - Returns: their number, and the last name if more remain.
    mutating func delete(
        prefix: [UInt8], revision: UInt64, history: inout ChangeHistory
    ) -> (count: UInt64, next: [UInt8]?) {
        let (names, isCut) = deletionBatch(prefix: prefix)
        for name in names where remove(name) { history.append(Resource(.session, name), .removed, revision: revision) }
        return (UInt64(names.count), isCut ? names.last : nil)
    }

    /// Deletes logs whose deadline has passed, the earliest first, as many as one entry may.
    /// - Returns: their names.
    mutating func expire(at moment: SessionMoment, history: inout ChangeHistory) -> [[UInt8]] {
        reorderDeadlines()
        let names = expiryBatch(at: moment.clock)
        for name in names where remove(name) {
            history.append(Resource(.session, name), .removed, .expiry, revision: moment.revision)
        }
        return names
    }

    /// The first logs with a prefix that one entry may delete, and whether more remain.
    func deletionBatch(prefix: [UInt8]) -> (names: [[UInt8]], isCut: Bool) {
        var batch: PageFill = PageFill(limit: Self.maximumDeleted.logs, maxBytes: Self.maximumDeleted.chunks)
        var names: [[UInt8]] = []
        logs.forEach(from: prefix) { name, log in
            guard name.starts(with: prefix), batch.admits(log.referenceCount) else { return false }
            names.append(name)
            return true
        }
        return (names, batch.isCut)
    }

    /// The earliest expired logs that one entry may delete.
    func expiryBatch(at clock: UInt64) -> [[UInt8]] {
        var batch: PageFill = PageFill(limit: Self.maximumDeleted.logs, maxBytes: Self.maximumDeleted.chunks)
        var names: [[UInt8]] = []
        deadlines.forEach { name, deadline in
            guard deadline <= clock, batch.admits(get(name)?.referenceCount ?? 0) else { return false }
            names.append(name)
            return true
        }
        return names
    }
}
