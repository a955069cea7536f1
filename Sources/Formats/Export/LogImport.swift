import Bytes
import HTTP
import StateMachine

/// Imports one session log: it stages the entries, and commits them in one write
/// (docs/internals/session-logs.md#staged-writes). A log that exists and is not overwritten is compared instead, so
/// that a repeated import succeeds.
final class LogImport: ImportTask {
    private enum Step {
        case lookUp, compare, stage, commit
        /// Deletes the stage, then ends with this outcome.
        case discard(Import.Outcome)
        case done(Import.Outcome)
    }

    private static let batchBytes: Int = 2 << 20
    /// For a log that others change between the lookup and the commit.
    private static let maximumCommits: Int = 10

    let line: Int
    private(set) var record: SessionRecord
    /// The entries that were staged or compared.
    private(set) var count: UInt64 = 0
    private let id: String
    private(set) var deletion: HTTPClientRequest?
    private let policy: WritePolicy
    private var step: Step = .lookUp
    private var stored: (record: SessionRecord, revision: UInt64)?
    private var pending: ArraySlice<(entry: EntryRecord, line: Int)> = []
    private var isComplete: Bool = false
    private var hasStage: Bool = false
    /// The entries in the last batch, and the most in the next. A rejected batch is halved to find its cause.
    private var batchCount: Int = 0
    private var batchLimit: Int = SessionWrite.maximumMessages
    private var commits: Int = 0

    init(_ record: SessionRecord, line: Int, id: String, _ policy: WritePolicy) {
        self.record = record
        self.line = line
        self.id = id
        self.policy = policy
    }

    /// `nil` until all its lines were read and it has ended.
    var outcome: Import.Outcome? { if case .done(let outcome) = step, isComplete { outcome } else { nil } }

    /// The request that deletes its stage, if it has one.
    var cleanup: HTTPClientRequest? {
        hasStage ? HTTPClientRequest(.delete, "\(record.name.sessionPath)/stage?id=\(id)") : nil
    }

    func add(_ entry: EntryRecord, line: Int) {
        if case .done = step { return }
        pending.append((entry, line))
    }

    func end(lastTimestamp: UInt64?) {
        record.changedAt = record.changedAt ?? lastTimestamp
        isComplete = true
    }

    func request() -> HTTPClientRequest? {
        switch step {
        case .lookUp: return .summary(of: record.name)
        case .compare where !pending.isEmpty:
            let start = record.firstIndex + count
            return .entries(start..<start + UInt64(pending.count), of: record.name)
        case .compare:
            if isComplete { finish(count == stored?.record.entryCount || isContinued ? .unchanged : .differs) }
            return nil
        case .stage where !pending.isEmpty || !hasStage: return batch()
        case .stage, .commit:
            guard isComplete else { return nil }
            step = .commit
            return commit()
        case .discard: return cleanup
        case .done: return nil
        }
    }

    func take(_ response: HTTPClientResponse) throws {
        switch step {
        case .lookUp: try takeSummary(try response.summary())
        case .compare:
            let page = try response.fields(list: .entries)
            guard !page.items.isEmpty, try page.number(.revision) == stored?.revision || isContinued,
                try zip(pending, page.items).allSatisfy({ try $0.entry.matches($1) })
            else { return finish(.differs) }
            advance(by: min(page.items.count, pending.count))
        case .stage: try takeStaged(response)
        case .commit where response.status == .ok:
            step = .done(.imported)
            guard stored == nil, let revision = response.object["revision"]?.uint64 else { return }
            // The attached logs are not this record's.
            deletion = HTTPClientRequest(
                .delete, "\(record.name.sessionPath)?attached=false", headers: [.ifMatch(revision)])
        case .commit where response.status == .preconditionFailed:
            if policy.replaced == .anything, commits < Self.maximumCommits { step = .lookUp } else { finish(.differs) }
        case .commit: try reject(response, line: line)
        case .discard(let outcome), .done(let outcome): step = .done(outcome)
        }
    }

    private func takeSummary(_ summary: Fields?) throws {
        stored = try summary.map { (try SessionRecord(record.name, $0), try $0.number(.revision) ?? 0) }
        step = policy.isDryRun ? .done(.imported) : .stage
        // A closed log cannot be overwritten, but a repeated import must succeed.
        guard let other = stored?.record, !overwrites || other.closure != nil else { return }
        let isAlike =
            other.firstIndex == record.firstIndex && other.ttl == record.ttl && other.stateValues == record.stateValues
            && other.closure == record.closure
        if isAlike || isContinued, !hasStage { step = .compare } else { finish(.differs) }
    }

    private var overwrites: Bool { stored.map { policy.replaces(revision: $0.revision) } ?? false }

    /// True if only the entries of the record are compared.
    private var isContinued: Bool {
        policy.acceptsContinuation && !overwrites && stored?.record.firstIndex == record.firstIndex
    }

    private func batch() -> HTTPClientRequest {
        var body = Array(#"{"id":"\#(id)","first_index":\#(record.firstIndex),"offset":\#(count),"append":["#.utf8)
        batchCount = 0
        for (entry, _) in pending.prefix(batchLimit) {
            guard batchCount == 0 || body.count + entry.members.count <= Self.batchBytes else { break }
            if batchCount > 0 { body.append(UInt8(ascii: ",")) }
            entry.writeObject(to: &body)
            batchCount += 1
        }
        body += "]}".utf8
        return .post("\(record.name.sessionPath)/stage", body)
    }

    private func takeStaged(_ response: HTTPClientResponse) throws {
        // The retry of a batch that was applied gets 409, with the same count.
        if response.object["count"]?.uint64 == count + UInt64(batchCount) {
            hasStage = true
            advance(by: batchCount)
            batchLimit = min(2 * batchLimit, SessionWrite.maximumMessages)
        } else if response.rejectsItem, batchCount > 1 {
            batchLimit = batchCount / 2
        } else if response.status == .badRequest, let text = try pending.first?.entry.asText() {
            // Data that is not strict JSON is stored as text, as the clients do.
            pending[pending.startIndex].entry = text
        } else {
            try reject(response, line: pending.first?.line ?? line)
        }
    }

    private func commit() -> HTTPClientRequest {
        commits += 1
        var body = Array(#"{"truncate":0,"staged":{"id":"\#(id)","count":\#(count)},"set":"#.utf8) + record.state
        body.append(.changedAt, time: record.changedAt)
        body.append(.ttl, json: (record.ttl.map(JSONValue.init(milliseconds:)) ?? .null).encoded[...])
        if let text = record.closureText { body += #","close":"#.utf8 + text }
        if let stored {
            let names = Set(stored.record.stateValues.keys).subtracting(record.stateValues.keys)
            body += #","unset":["#.utf8
            body += names.map(\.quoted).joined(separator: ",".utf8)
            body += "]".utf8
        }
        body += "}".utf8
        let condition = stored.map { HTTPHeader.ifMatch($0.revision) } ?? HTTPHeader("If-None-Match", "*")
        return .post(
            record.name.sessionPath, body, headers: [condition, HTTPHeader("Idempotency-Key", "\(id)-\(commits)")])
    }

    private func advance(by entries: Int) {
        count += UInt64(entries)
        pending.removeFirst(entries)
        // A slice keeps its removed elements alive.
        if pending.isEmpty { pending = [] }
    }

    private func reject(_ response: HTTPClientResponse, line: Int) throws {
        guard response.rejectsItem || response.status == .conflict else { throw response.failure }
        finish(.rejected(response.failure.at(line: line)))
    }

    private func finish(_ outcome: Import.Outcome) {
        if case .differs = outcome, overwrites, stored?.record.closure != nil {
            let failure = ExportFailure("the stored session log differs, and is closed: delete it first")
            return finish(.rejected(failure.at(line: line)))
        }
        step = hasStage ? .discard(outcome) : .done(outcome)
    }
}
