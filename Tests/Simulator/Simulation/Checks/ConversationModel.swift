import Raft
import StateMachine

/// The conversations that the applied commands lead to, computed by the simplest means. Their names begin with ``prefix``.
struct ConversationModel {
    struct Log: Equatable {
        var first: UInt64 = 0
        var entries: [SessionEntry] = []
        var state: [[UInt8]: [UInt8]] = [:]
        var ttl: UInt64?
        var isTruncated: Bool = false
        var status: SessionStatus = .open
        /// The last index that came from the log which it was forked from.
        var forkedThrough: UInt64?
        var revision: UInt64
        var epoch: UInt64
        var changedAt: UInt64 = 0
        /// The clock at the last write.
        var renewedAt: UInt64 = 0

        var next: UInt64 { first + UInt64(entries.count) }
    }

    /// None is evicted: the load uses too few ids.
    private struct Stage {
        let first: UInt64
        var entries: [SessionEntry] = []
        /// The clock at the last batch.
        var writtenAt: UInt64 = 0

        var count: UInt64 { UInt64(entries.count) }
    }

    static let prefix: [UInt8] = Array("chat/".utf8)

    private(set) var logs: [[UInt8]: Log] = [:]
    /// By log and id.
    private var stages: [[UInt8]: [[UInt8]: Stage]] = [:]
    /// The tokens of the held leases whose names begin with ``prefix``.
    private var leases: [[UInt8]: UInt64] = [:]
    /// The index of the last entry that concerned conversations.
    private(set) var lastChange: UInt64 = 0
    private(set) var expiredCount: Int = 0
    /// The time that entries have covered, at most a minute each, in milliseconds.
    private var clock: UInt64 = 0
    private var lastTime: UInt64 = 0

    /// - Parameter time: the leader's, from the next entry.
    mutating func advance(to time: UInt64) {
        if time > lastTime { clock += min(time - lastTime, 60_000) }
        lastTime = time
    }

    /// The part of a log's TTL that is left.
    func remaining(of log: Log) -> UInt64? { log.ttl.map { $0 - min($0, clock - log.renewedAt) } }

    func isWriterLost(of log: Log) -> Bool { log.status.writer.map { leases[$0.name] != $0.token } ?? false }

    mutating func perform(_ command: LeaseCommand, at position: LogPosition) {
        switch command {
        case .grant(let name, _, _, _) where name.starts(with: Self.prefix):
            leases[name] = leases[name] ?? position.index
        case .expire(let claims, position.term):
            for claim in claims where leases[claim.name] == claim.token {
                leases[claim.name] = nil
                lastChange = position.index
            }
        default: break
        }
    }

    /// - Returns: `nil` if the operation does not concern conversations.
    mutating func perform(_ operation: Operation, index: UInt64, timestamp: UInt64) -> Outcome? {
        switch operation {
        case .session(let command) where command.session.starts(with: Self.prefix):
            lastChange = index
            return .session(perform(command, timestamp: timestamp))
        case .underLease(let claim, let ends, .session(let command)) where claim.name.starts(with: Self.prefix):
            lastChange = index
            guard leases[claim.name] == claim.token else { return .leaseLost }
            let outcome = perform(command, under: claim, timestamp: timestamp)
            switch outcome {
            case .written, .deleted: if ends { leases[claim.name] = nil }
            default: break
            }
            return .session(outcome)
        case .deleteSessions(let prefix):
            lastChange = index
            let count: Int = logs.count
            logs = logs.filter { !$0.key.starts(with: prefix) }
            stages = stages.filter { !$0.key.starts(with: prefix) }
            return .deletedAll(revision: index, count: UInt64(count - logs.count), next: nil)
        case .expireSessions:
            lastChange = index
            let kept: [[UInt8]: Log] = logs.filter { remaining(of: $0.value) != 0 }
            expiredCount += logs.count - kept.count
            stages = stages.filter { logs[$0.key] == nil || kept[$0.key] != nil }
                .mapValues { $0.filter { clock - $0.value.writtenAt < 600_000 } }
            logs = kept
            return .noted
        default: return nil
        }
    }

    private mutating func perform(_ command: SessionCommand, under claim: LeaseClaim? = nil, timestamp: UInt64)
        -> SessionOutcome
    {
        let (name, index): ([UInt8], UInt64) = (command.session, lastChange)
        let before: Log? = logs[name]
        var log: Log = before ?? Log(revision: index, epoch: index)
        switch command.action {
        case .write(let write):
            if let rejection = changeStatus(of: &log, by: write, under: claim) { return rejection }
            guard write.condition.holds(for: before?.revision) else {
                return .revisionMismatch(current: before?.revision)
            }
            Self.truncate(&log, from: write.truncation, index: index)
            if let staged = write.staged, let rejection = move(staged, to: &log, named: name) { return rejection }
            Self.apply(write, to: &log)
            log = store(log, as: name, timestamp: timestamp)
            return .written(
                SessionWritten(
                    revision: log.revision, epoch: log.epoch, next: log.next, changedAt: log.changedAt,
                    isCreated: before == nil))
        case .append(let entry, _, let expected, _):
            if log.status != .open { return log.status.closure == nil ? .logHasWriter : .logClosed }
            if expected != nil, log.isTruncated { return .logTruncated }
            guard expected ?? log.next == log.next else { return .indexMismatch(next: log.next) }
            log.entries.append(entry)
            store(log, as: name, timestamp: timestamp)
            return log.next == 1 && before != nil
                ? .appendedToEmpty(revision: index) : .appended(index: log.next - 1, revision: index)
        case .trim(let first):
            let count: Int = Int(min(max(first, log.first), log.next) - log.first)
            log.entries.removeFirst(count)
            log.first += UInt64(count)
            if count > 0 { store(log, as: name, timestamp: timestamp) }
            return .trimmed(revision: index, removed: UInt64(count))
        case .fork(let target, _), .copy(let target):
            guard !log.entries.isEmpty else { return .sourceEmpty }
            guard logs[target] == nil else { return .targetExists }
            (log.epoch, log.isTruncated, log.forkedThrough) = (index, false, log.next - 1)
            log.status = .open
            if case .copy = command.action { log.forkedThrough = nil }
            store(log, as: target, timestamp: timestamp)
            return .forked(revision: index)
        case .deleteIf(let condition) where !condition.holds(for: before?.revision):
            return .revisionMismatch(current: before?.revision)
        case .delete, .deleteIf:
            stages[name] = nil
            return .deleted(revision: index, deleted: logs.removeValue(forKey: name) != nil)
        case .stage(let batch): return stage(batch, for: name)
        case .discardStage(let id):
            return .deleted(revision: index, deleted: stages[name]?.removeValue(forKey: id) != nil)
        }
    }

    /// - Returns: the rejection, if there is one.
    private func changeStatus(of log: inout Log, by write: SessionWrite, under claim: LeaseClaim?) -> SessionOutcome? {
        let changesEntries = !write.messages.isEmpty || write.truncation != nil || write.staged != nil
        let writer = log.status.writer
        if log.status.closure != nil { return changesEntries || write.binds != nil ? .logClosed : nil }
        if write.binds == true, let claim {
            guard writer == nil || writer == claim || isWriterLost(of: log) else { return .logHasWriter }
            log.status = write.closure.map(SessionStatus.closed) ?? .bound(claim)
        } else if writer != nil, changesEntries {
            return .logHasWriter
        } else if let closure = write.closure {
            log.status = .closed(SessionClosure(reason: closure.reason, isStopped: writer != nil))
        }
        return nil
    }

    private mutating func stage(_ batch: StageBatch, for name: [UInt8]) -> SessionOutcome {
        let before = stages[name]?[batch.stage.id]
        var stage = before ?? Stage(first: batch.firstIndex)
        guard (stage.first, stage.count) == (batch.firstIndex, batch.stage.count) else {
            return .stageMismatch(count: before?.count)
        }
        stage.entries += batch.entries.map(\.entry)
        stage.writtenAt = clock
        stages[name, default: [:]][batch.stage.id] = stage
        return .staged(count: stage.count)
    }

    /// - Returns: the rejection, if there is one.
    private mutating func move(_ staged: StageReference, to log: inout Log, named name: [UInt8]) -> SessionOutcome? {
        let found = stages[name]?[staged.id]
        guard let stage = found, stage.count == staged.count else { return .stageMismatch(count: found?.count) }
        if stage.first != log.next {
            guard log.entries.isEmpty else { return .indexMismatch(next: log.next) }
            if stage.first < log.next { log.isTruncated = true }
            log.first = stage.first
            log.epoch = lastChange
            log.forkedThrough = nil
        }
        log.entries += stage.entries
        stages[name]?[staged.id] = nil
        return nil
    }

    private static func truncate(_ log: inout Log, from end: UInt64?, index: UInt64) {
        while let end, log.next > end, !log.entries.isEmpty {
            log.entries.removeLast()
            (log.epoch, log.isTruncated) = (index, true)
            if log.forkedThrough == log.next { log.forkedThrough = log.next == 0 ? nil : log.next - 1 }
        }
    }

    private static func apply(_ write: SessionWrite, to log: inout Log) {
        log.entries += write.messages.map(SessionEntry.init)
        for change in write.stateChanges { log.state[change.name] = change.value }
        if let ttl = write.ttl { log.ttl = ttl == 0 ? nil : ttl }
    }

    /// Restarts the TTL, and gives the log a new revision if it differs from the stored one.
    @discardableResult
    private mutating func store(_ log: Log, as name: [UInt8], timestamp: UInt64) -> Log {
        var log: Log = log
        if log != logs[name] { (log.revision, log.changedAt) = (lastChange, timestamp) }
        log.renewedAt = clock
        logs[name] = log
        return log
    }

    /// - Returns: how a state differs from the model; `nil` if it does not.
    func difference(from answer: (SessionQuery) -> SessionAnswer) -> String? {
        let names: [[UInt8]] = logs.keys.sorted { $0.lexicographicallyPrecedes($1) }
        let listed: SessionAnswer = answer(
            .names(prefix: Self.prefix, startAfter: nil, limit: .max, maxBytes: .max))
        guard listed == .names(names, next: nil) else { return "other conversations than \(names.map(\.text))" }
        for name in names {
            let all: SessionQuery = .entries(session: name, startAfter: nil, limit: .max, maxBytes: .max)
            guard let log = logs[name],
                case .summarized(.entries(let entries, _), let found?) = answer(
                    .summarized(all, session: name, withState: true))
            else { return "no \(name.text)" }
            var values: [[UInt8]: [UInt8]] = [:]
            found.state?.forEach { values[Array($0)] = Array($1) }
            guard entries.map(\.entry) == log.entries, found.indexes == log.first..<log.next, values == log.state,
                found.status == log.status, found.isWriterLost == isWriterLost(of: log),
                (found.revision, found.epoch, found.changedAt) == (log.revision, log.epoch, log.changedAt),
                (found.ttl, found.remaining, found.origin?.last) == (log.ttl, remaining(of: log), log.forkedThrough)
            else { return "\(found) as \(name.text), where \(log) belongs" }
        }
        return nil
    }
}

extension [UInt8] {
    fileprivate var text: String { String(decoding: self, as: UTF8.self) }
}
