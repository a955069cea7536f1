import Bytes
public import Raft

// The commands of session logs, with the keys and tags that change in the same entry.

extension StateMachine {
    /// - Parameter claim: the held lease under which the command runs.
    mutating func perform(_ command: SessionCommand, under claim: LeaseClaim?, index: LogIndex) -> Outcome {
        let name: [UInt8] = command.session
        let moment: SessionMoment = sessionMoment(index)
        changedSessionLogs.note(name, at: index)
        switch command.action {
        case .append(let entry, let head, let expectedIndex, _):
            if let tagging = command.tagging, !heapTags.admits(tagging) { return .heap(.tooMany) }
            if let rejection = sizeRejection(of: command, { $0.size + entry.storedSize }) { return rejection }
            let outcome: SessionOutcome = sessionLogs.append(
                entry, to: name, expecting: head, at: expectedIndex, moment, history: &history)
            if outcome.appendedStep != nil, let tagging = command.tagging {
                // discarded: the tags were admitted above
                _ = heapTags.perform(tagging, revision: index, history: &history)
            }
            return .session(outcome)
        case .write(let write): return perform(write, of: command, under: claim, moment)
        case .fork(let target, let last):
            noteWork(on: cost(of: command), perUnit: 4)
            return .session(
                sessionLogs.fork(name, to: target, through: last, knowsOrigin: true, moment, history: &history))
        case .copy(let target):
            noteWork(on: cost(of: command), perUnit: 4)
            return .session(
                sessionLogs.fork(name, to: target, through: nil, knowsOrigin: false, moment, history: &history))
        case .trim(let first): return .session(sessionLogs.trim(name, before: first, moment, history: &history))
        case .deleteIf(let condition):
            return condition.mismatch(with: sessionLogs.get(name)?.revision) ?? delete(command, index: index)
        case .delete: return delete(command, index: index)
        case .stage(let batch):
            let rejection = sizeRejection(of: command) { _ in
                batch.entries.reduce(sessionStages.get(batch.stage.id, of: name)?.size ?? 0) {
                    $0 + $1.entry.storedSize
                }
            }
            // The retry of an applied batch must get its mismatch.
            if let rejection, sessionStages.get(batch.stage.id, of: name)?.count ?? 0 == batch.stage.count {
                return rejection
            }
            return .session(sessionStages.append(batch, to: name, moment, archive: &sessionLogs.archive))
        case .discardStage(let id):
            return .session(
                .deleted(revision: index, deleted: sessionStages.remove(id, of: name, archive: &sessionLogs.archive)))
        }
    }

    /// Stages are deleted first, so that none outlives its log.
    mutating func deleteSessions(prefix: [UInt8], index: LogIndex) -> Outcome {
        guard sessionStages.removeAll(prefix: prefix, archive: &sessionLogs.archive) else {
            return .deletedAll(revision: index, count: 0, next: prefix)
        }
        let (count, next) = sessionLogs.delete(prefix: prefix, revision: index, history: &history)
        return .deletedAll(revision: index, count: count, next: next)
    }

    mutating func expireSessions(at moment: SessionMoment) {
        for name in sessionLogs.expire(at: moment, history: &history) {
            sessionStages.removeAll(of: name, archive: &sessionLogs.archive)
        }
        sessionStages.expire(at: moment, archive: &sessionLogs.archive)
    }

    /// Attached logs go also if the log itself is absent: a new conversation may have only pending messages.
    private mutating func delete(_ command: SessionCommand, index: LogIndex) -> Outcome {
        let outcome = deleteSession(command.session, index: index)
        for name in command.attached.map({ names(of: $0, to: command.session) }) ?? [] {
            changedSessionLogs.note(name, at: index)
            // discarded: the outcome is that of the named log
            _ = deleteSession(name, index: index)
        }
        return outcome
    }

    private mutating func deleteSession(_ name: [UInt8], index: LogIndex) -> Outcome {
        sessionStages.removeAll(of: name, archive: &sessionLogs.archive)
        return .session(sessionLogs.delete(name, revision: index, history: &history))
    }

    /// The findings of the checks of a write.
    private struct WritePlan {
        /// The log's status before the write; `nil` if the log is absent.
        var status: SessionStatus?
        /// The log's state after the write; `nil` if the write leaves it alone.
        var state: SessionState?
        /// True if the write was rejected for a stage that can never be appended.
        var discardsStage: Bool = false
    }

    /// The outcome that a write of a session log would have now, unless it would succeed.
    /// - Precondition: `operation` is such a write, with or without a lease.
    public func rejection(ofSessionWrite operation: Operation, under claim: LeaseClaim? = nil) -> Outcome? {
        if case .underLease(let claim, _, let inner) = operation {
            return leases.isHeld(claim) ? rejection(ofSessionWrite: inner, under: claim) : .leaseLost
        }
        guard case .session(let command) = operation, case .write(let write) = command.action else {
            invariantFailure("only a write of a session log has a dry run")
        }
        var plan: WritePlan = WritePlan()
        return rejection(of: write, of: command, under: claim, &plan)
    }

    @inline(__always)
    private func rejection(
        of write: SessionWrite, of command: SessionCommand, under claim: LeaseClaim?, _ plan: inout WritePlan
    ) -> Outcome? {
        let name = command.session
        // Not the log itself: a second reference would make the write copy its entries.
        let found = sessionLogs.logs.read(name) {
            (status: $0.status, stateBytes: $0.header.state.byteCount, revision: $0.revision)
        }
        plan.status = found?.status
        let status = found?.status ?? .open
        if write.binds == true, claim == nil { return .leaseLost }
        if let rejection = status.rejection(of: write, under: claim, isHeld: { leases.isHeld($0) }) {
            return .session(rejection)
        }
        if let mismatch = write.condition.mismatch(with: found?.revision) { return mismatch }
        if !write.stateChanges.isEmpty {
            let current = sessionLogs.logs.read(name) { $0.header.state } ?? SessionState()
            plan.state = current.applying(write.stateChanges, hashesPairs: diskFormat >= .v8)
        }
        let stateBytes = plan.state?.byteCount ?? found?.stateBytes ?? 0
        guard stateBytes <= SessionState.maximumBytes else {
            return .session(.stateTooLarge(byteCount: UInt64(stateBytes)))
        }
        let stageID = write.staged?.id
        if let staged = write.staged,
            let rejection = rejection(of: staged, for: name, truncation: write.truncation, &plan)
        {
            return .session(rejection)
        }
        if command.sizeLimit != nil {
            let stage = stageID.flatMap { sessionStages.get($0, of: name) }
            let added = write.messages.reduce(stateBytes + (stage?.size ?? 0)) { $0 + SessionEntry($1).storedSize }
            let (truncation, growth) = (write.truncation ?? .max, added - (found?.stateBytes ?? 0))
            let rejection = sizeRejection(of: command) {
                $0.size - $0.size(from: truncation, in: sessionLogs.archive) + growth
            }
            if let rejection { return rejection }
        }
        return nil
    }

    /// Checks everything before it changes anything. Keys come first, since their events are numbered from 0.
    private mutating func perform(
        _ write: SessionWrite, of command: SessionCommand, under claim: LeaseClaim?, _ moment: SessionMoment
    ) -> Outcome {
        let name = command.session
        let stageID = write.staged?.id
        var plan: WritePlan = WritePlan()
        if let rejection = rejection(of: write, of: command, under: claim, &plan) {
            if plan.discardsStage, let stageID {
                sessionStages.remove(stageID, of: name, archive: &sessionLogs.archive)
            }
            return rejection
        }
        // Afterwards, so that its blocks never lack a reference.
        defer { if let stageID { sessionStages.remove(stageID, of: name, archive: &sessionLogs.archive) } }
        if !write.keys.isEmpty {
            // discarded: puts and deletes without comparisons cannot fail
            _ = keys.perform(write.keyTransaction, revision: moment.revision, history: &history)
        }
        let written = sessionLogs.write(
            write, state: plan.state, status: (plan.status ?? .open).after(write, under: claim), to: name,
            isCreated: plan.status == nil, moment,
            history: &history, stage: { sessionStages.get($0, of: name) })
        return .session(.written(written))
    }

    /// `nil` if the stage can be appended to its log.
    private func rejection(of staged: StageReference, for name: [UInt8], truncation: UInt64?, _ plan: inout WritePlan)
        -> SessionOutcome?
    {
        let stage = sessionStages.get(staged.id, of: name)
        guard let stage, stage.count == staged.count else { return .stageMismatch(count: stage?.count) }
        let indexes = sessionLogs.get(name)?.indexes ?? 0..<0
        let end = min(indexes.upperBound, truncation ?? .max)
        guard end <= indexes.lowerBound || end == stage.first else { return .indexMismatch(next: end) }
        // Spans cannot follow resident entries, which the log has only if it was rewritten during the staging.
        guard stage.spans.isEmpty || end <= sessionLogs.get(name)?.firstResident ?? end else {
            plan.discardsStage = true
            return .stageMismatch(count: nil)
        }
        return nil
    }

    /// A log that is above the limit already accepts the writes that do not grow it.
    private func sizeRejection(of command: SessionCommand, _ newSize: (SessionLog) -> Int) -> Outcome? {
        guard let limit = command.sizeLimit else { return nil }
        let log = sessionLogs.get(command.session) ?? SessionLog()
        let isTooLarge = newSize(log) > max(log.size, Int(clamping: limit))
        return isTooLarge ? .session(.logTooLarge(name: command.session, limit: limit)) : nil
    }

    func sessionMoment(_ index: LogIndex) -> SessionMoment {
        SessionMoment(
            revision: index, timestamp: lastTimestamp, clock: clock.now, keepsHeaders: diskFormat >= .v7,
            lead: changeOrder.lead(over: lastTimestamp))
    }

    /// Like ``Operation/mayGrowState``, but a write to an existing log does not count as its creation.
    public func mayGrow(by operation: Operation) -> Bool {
        if case .underLease(_, _, let inner) = operation { return mayGrow(by: inner) }
        guard case .session(let command) = operation, case .write(let write) = command.action,
            sessionLogs.logs.contains(command.session)
        else { return operation.mayGrowState }
        return write.addsData
    }

    /// True for a write that makes its log smaller, and for a batch of a stage that still would.
    public func shrinksLog(by operation: Operation) -> Bool {
        if case .underLease(_, _, let inner) = operation { return shrinksLog(by: inner) }
        guard case .session(let command) = operation, let log = sessionLogs.get(command.session) else { return false }
        func size(ofStage id: [UInt8]?) -> Int { id.flatMap { sessionStages.get($0, of: command.session)?.size } ?? 0 }
        switch command.action {
        case .write(let write):
            let messages: Int = write.messages.reduce(0) { $0 + SessionEntry($1).storedSize - $1.byteCount }
            let removed: Int = log.size(from: write.truncation ?? .max, in: sessionLogs.archive)
            return write.byteCount + messages + size(ofStage: write.staged?.id) < removed
        case .stage(let batch):
            let added: Int = batch.entries.reduce(size(ofStage: batch.stage.id)) { $0 + $1.entry.storedSize }
            return added < log.size(from: batch.firstIndex, in: sessionLogs.archive)
        default: return false
        }
    }

    /// Up to `limit` stages that have had no batch since an entry, each with the command that discards it and the Unix
    /// time of its last batch in milliseconds.
    /// - Complexity: O(stages).
    public func stages(idleSince index: LogIndex, limit: Int) -> [(discard: Operation, writtenAt: UInt64)] {
        var found: [(discard: Operation, writtenAt: UInt64)] = []
        sessionStages.logs.logs.forEach { key, stage in
            guard stage.revision < index else { return true }
            let (session, id) = StageKey.split(key)
            found.append((.session(SessionCommand(session, .discardStage(id: id))), stage.header.changedAt))
            return found.count < limit
        }
        return found
    }

    /// The ``LogClock`` time and a lower bound for the deadlines of logs and stages, in milliseconds; `nil` without any.
    @inline(__always)
    public var sessionExpiry: (clock: UInt64, deadline: UInt64)? {
        let deadline = min(sessionLogs.deadlines.first ?? .max, sessionStages.logs.deadlines.first ?? .max)
        return deadline == .max ? nil : (clock.now, deadline)
    }
}

extension Condition {
    /// - Parameter revision: of a session log; `nil` if it is absent.
    fileprivate func mismatch(with revision: UInt64?) -> Outcome? {
        holds(for: revision) ? nil : .session(.revisionMismatch(current: revision))
    }
}
