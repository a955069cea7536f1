import Bytes
import HTTP

/// Writes the records of an export to a cluster, a window of them at a time.
public final class Import {
    /// The treatment of a log or key that exists with other contents.
    public enum Existing: Sendable { case report, skip, overwrite }

    /// The end of one log or key.
    enum Outcome {
        case imported, unchanged, differs
        case rejected(ExportFailure)
    }

    /// Bounds the memory and the requests in flight.
    private static let window: (items: Int, bytes: Int) = (64, 8 << 20)

    public private(set) var imported: Totals = Totals()
    /// The numbers of logs and keys that existed with the same or other contents, or that the cluster rejected.
    public private(set) var unchanged: UInt64 = 0
    public private(set) var differing: UInt64 = 0
    public private(set) var rejected: UInt64 = 0
    /// The first line that may not have been imported yet.
    public var pendingLine: Int? { file?.line ?? (logs.map(\.line) + keys.map(\.line)).min() }
    /// Needed for input that has files or heaps.
    public var makeUpload: (() throws -> any FileUpload)?

    private let cluster: any Cluster
    private let existing: Existing
    /// If set, it gets each outcome instead of the totals and `warn`.
    var onEnd: ((any ImportTask) -> Void)?
    private let runID: String
    private let warn: (String) -> Void
    /// Only the last one may be incomplete.
    private var logs: [LogImport] = []
    private var keys: [KeyImport] = []
    /// It is imported alone.
    private var file: (any PartsImport)?
    private var byteCount: Int = 0

    /// - Parameter runID: random; it names stages and idempotency keys.
    public init(to cluster: any Cluster, existing: Existing, runID: String, warn: @escaping (String) -> Void) {
        self.cluster = cluster
        self.existing = existing
        self.runID = runID
        self.warn = warn
    }

    /// - Parameter concurrently: reads the next window while the cluster writes this one.
    public func run(_ reader: inout ExportReader, concurrently: Concurrently? = nil) throws {
        let policy = WritePolicy(replaced: existing == .overwrite ? .anything : .nothing)
        func write(_ record: ExportReader.Record, line: Int) throws { try take(record, line: line, policy) }
        try run {
            guard let concurrently else { return try reader.forEach(write) }
            try reader.forEach(readingAhead: Self.window.bytes, concurrently, write)
        }
    }

    /// - Parameter feed: calls ``take(_:line:_:)``.
    func run(_ feed: () throws -> Void) throws {
        do {
            try feed()
            try flush()
        } catch let failure as ExportFailure {
            // discarded: stages expire by themselves
            _ = try? cluster.send(logs.compactMap(\.cleanup))
            throw failure
        }
    }

    func take(_ record: ExportReader.Record, line: Int, _ policy: WritePolicy) throws {
        switch record {
        case .key(let key):
            if keys.contains(where: { $0.record.key == key.key }) { try flush() }
            keys.append(KeyImport(key, line: line, policy))
            byteCount += key.value.count
        case .session(let session):
            if logs.contains(where: { $0.record.name == session.name }) { try flush() }
            logs.append(LogImport(session, line: line, id: "\(runID)-\(line)", policy))
            byteCount += session.state.count
            return
        case .entry(let entry):
            logs.last?.add(entry, line: line)
            byteCount += entry.members.capacity
            guard byteCount >= Self.window.bytes else { return }
        case .endOfSession(let lastTimestamp): logs.last?.end(lastTimestamp: lastTimestamp)
        case .file(let stored):
            try flush()
            file = FileImport(
                stored, line: line, overwrites: existing == .overwrite, through: try upload(), to: cluster)
        case .heap(let heap, let keepsName):
            try flush()
            // A copy under another name must not change what the original uses.
            file = HeapImport(
                heap, line: line, id: "\(runID)-\(line)", overwrites: existing == .overwrite && !keepsName,
                through: heap.hasContents ? try upload() : nil, to: cluster)
        case .part(let bytes): try file?.add(bytes)
        case .endOfParts: try finishParts()
        }
        if logs.count + keys.count >= Self.window.items || byteCount >= Self.window.bytes { try flush() }
    }

    private func upload() throws -> any FileUpload {
        guard let makeUpload else { invariantFailure("contents are imported without `makeUpload`") }
        return try makeUpload()
    }

    private func finishParts() throws {
        guard let task = file else { return }
        if count(try task.finish(), task.noun, task.name, line: task.line) {
            if task is HeapImport { imported.heaps += 1 } else { imported.keys += 1 }
        }
        file = nil
    }

    private func flush() throws {
        var tasks: [any ImportTask] = logs + keys
        while !tasks.isEmpty {
            let round = tasks.compactMap { task in task.request().map { (task: task, request: $0) } }
            tasks = round.map(\.task)
            var failure: ExportFailure?
            for (task, response) in zip(tasks, try cluster.send(round.map(\.request))) {
                do { try task.take(response) } catch let error as ExportFailure {
                    failure = failure ?? (onEnd == nil ? error.at(line: task.line) : error)
                }
            }
            countFinished()
            if let failure { throw failure }
        }
        byteCount = 0
    }

    private func countFinished() {
        defer {
            logs.removeAll { $0.outcome != nil }
            keys.removeAll { $0.outcome != nil }
        }
        if let onEnd {
            for task in logs as [any ImportTask] + keys where task.outcome != nil { onEnd(task) }
            return
        }
        for log in logs where count(log.outcome, "conversation", log.record.name, line: log.line) {
            imported.sessions += 1
            imported.entries += log.count
        }
        for key in keys where count(key.outcome, "key", key.record.key, line: key.line) { imported.keys += 1 }
    }

    /// - Returns: true if the item was imported.
    private func count(_ outcome: Outcome?, _ kind: String, _ name: [UInt8], line: Int) -> Bool {
        switch outcome {
        case nil: break
        case .imported: return true
        case .unchanged: unchanged += 1
        case .differs:
            differing += 1
            if existing != .skip { warn("line \(line): the \(kind) \(name.shown) exists with other contents") }
        case .rejected(let failure):
            rejected += 1
            warn("\(failure); the \(kind) \(name.shown) was not imported")
        }
        return false
    }
}

/// The import of one log or key, as a sequence of requests.
protocol ImportTask: AnyObject {
    var line: Int { get }
    /// `nil` until it has ended.
    var outcome: Import.Outcome? { get }
    /// Deletes the item that it has created, unless that was changed since.
    var deletion: HTTPClientRequest? { get }

    /// The next request; `nil` if the task has ended, or needs more input.
    func request() -> HTTPClientRequest?
    /// - Throws: if the whole import must stop.
    func take(_ response: HTTPClientResponse) throws
}

/// The treatment of one log or key that exists.
struct WritePolicy {
    enum Replaced: Equatable {
        case nothing, anything
        /// - Parameter value: identifies the version of a key in etcd's API, whose revisions differ.
        case version(revision: UInt64, value: [UInt8])
    }

    let replaced: Replaced
    /// True if a log counts as unchanged when it begins with the same entries.
    var acceptsContinuation: Bool = false
    /// True to report as imported what would be, without writing.
    var isDryRun: Bool = false

    func replaces(revision: UInt64) -> Bool {
        if case .version(let replaced, _) = replaced { replaced == revision } else { replaced == .anything }
    }
}
