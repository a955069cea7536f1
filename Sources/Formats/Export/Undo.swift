import Bytes
import HTTP
public import Raft
public import Replay
public import StateMachine

/// Writes the items of an ``Accident`` back to a running cluster. It never replaces a later write
/// (docs/internals/backups.md#undo).
public final class Undo {
    public enum Result: Equatable {
        case restored
        /// It is there already, as after an earlier run.
        case unchanged
        /// It was written again, so the lost version is stored under this name.
        case copied(to: [UInt8])
        case alreadyCopied(to: [UInt8])
        case writtenAgain
        case deletedAgain(at: LogIndex)
        /// Its TTL would have passed.
        case expired
        case leased
        case failed(String)
    }

    /// The items between two reads of the cluster's log.
    private static let window: Int = 1000
    private static let pageBytes: Int = 4 << 20

    public var isDryRun: Bool = false
    private let accident: Accident
    private let cluster: any Cluster
    private let runID: String
    private let now: UInt64
    private let load: (ArchivedBlock) throws -> LoadedBlock?
    /// The names of the copies so far.
    private var copies: Set<ItemName> = []

    /// - Parameters:
    ///   - runID: random; it names stages and idempotency keys.
    ///   - now: Unix time in milliseconds.
    ///   - load: returns `nil` for a block that is missing or corrupt.
    public init(
        _ accident: Accident, in cluster: any Cluster, runID: String, now: UInt64,
        load: @escaping (ArchivedBlock) throws -> LoadedBlock?
    ) {
        self.accident = accident
        self.cluster = cluster
        self.runID = runID
        self.now = now
        self.load = load
    }

    /// - Parameters:
    ///   - catchUp: makes the accident scan the cluster's log up to the present.
    ///   - check: throws if no more items may be restored.
    public func run(catchUp: () throws -> Void, check: () throws -> Void, report: (LostItem, Result) -> Void) throws {
        for start in stride(from: 0, to: accident.items.count, by: Self.window) {
            try check()
            let places: Range<Int> = start..<min(start + Self.window, accident.items.count)
            var results: [Int: Result] = [:]
            var deletions: [Int: HTTPClientRequest] = [:]
            for place in places { results[place] = try obstacle(to: accident.items[place]) }
            let restorable = places.filter { results[$0] == nil }.map { ($0, accident.items[$0].name.name) }
            try write(restorable, asCopies: false, &results, &deletions)
            var copyNames: [Int: [UInt8]] = [:]
            func deletedAt(_ place: Int) -> LogIndex? {
                let item: LostItem = accident.items[place]
                return item.deletedAgainAt ?? copyNames[place].flatMap { item.copyDeletedAt[$0] }
            }
            for place in places where results[place] == .writtenAgain {
                copyNames[place] =
                    accident.copyNames(of: accident.items[place]).first { copies.insert($0).inserted }?.name
                if let revision = deletedAt(place) { results[place] = .deletedAgain(at: revision) }
            }
            let named = places.filter { deletedAt($0) == nil }.compactMap { place in
                copyNames[place].map { (place, $0) }
            }
            try write(named, asCopies: true, &results, &deletions)
            // A client may have deleted an item while it was absent, after the last read of the log.
            try catchUp()
            for place in places {
                if let revision = deletedAt(place), let deletion = deletions[place] {
                    let response: HTTPClientResponse = try cluster.send(deletion)
                    guard response.status.hundreds == 2 || response.status == .preconditionFailed else {
                        throw response.failure
                    }
                    results[place] = .deletedAgain(at: revision)
                }
                if let result = results[place] { report(accident.items[place], result) }
            }
        }
    }

    /// - Returns: `nil` if the item can be restored under its own name.
    private func obstacle(to item: LostItem) throws -> Result? {
        if let revision = item.deletedAgainAt { return .deletedAgain(at: revision) }
        if case .leasedKey = item.contents { return .leased }
        if item.deadline ?? .max <= now { return .expired }
        if try item.archivedBlocks.contains(where: { try load($0) == nil }) {
            return .failed("its archived entries are missing or corrupt")
        }
        return item.isSuperseded ? .writtenAgain : nil
    }

    private func write(
        _ targets: [(place: Int, name: [UInt8])], asCopies: Bool, _ results: inout [Int: Result],
        _ deletions: inout [Int: HTTPClientRequest]
    ) throws {
        let job = Import(to: cluster, existing: .report, runID: asCopies ? "\(runID)-copy" : runID) { _ in }
        var tasks: [Int: (outcome: Import.Outcome?, deletion: HTTPClientRequest?)] = [:]
        job.onEnd = { tasks[$0.line] = ($0.outcome, $0.deletion) }
        try job.run {
            for (place, name) in targets {
                try feed(accident.items[place], as: name, line: place, isCopy: asCopies, to: job)
            }
        }
        for (place, name) in targets {
            deletions[place] = tasks[place]?.deletion
            results[place] =
                switch tasks[place]?.outcome {
                case .imported: asCopies ? .copied(to: name) : .restored
                case .unchanged: asCopies ? .alreadyCopied(to: name) : .unchanged
                case .differs: asCopies ? .failed("\(name.shown) exists with other contents") : .writtenAgain
                case .rejected(let failure): .failed(failure.reason)
                case nil: invariantFailure("the import of item \(place) has not ended")
                }
        }
    }

    private func feed(_ item: LostItem, as name: [UInt8], line: Int, isCopy: Bool, to job: Import) throws {
        let remains: LostItem.Version? = isCopy ? nil : item.remains
        var policy = WritePolicy(replaced: remains.map { .version(revision: $0.revision, value: $0.value) } ?? .nothing)
        policy.isDryRun = isDryRun
        switch item.contents {
        case .leasedKey: invariantFailure("a leased key is not restored")
        case .key(let value, _):
            let ttl: UInt64? = item.deadline.map { min(max($0 - now, Lease.times.lowerBound), Lease.times.upperBound) }
            try job.take(.key(KeyRecord(key: name, value: value, ttl: ttl)), line: line, policy)
        case .session(let summary, let view, let hasLostEntries):
            // A repeated undo finds a log that its user has continued.
            policy.acceptsContinuation = hasLostEntries && !summary.indexes.isEmpty
            let record = SessionRecord(
                name: name, firstIndex: summary.indexes.lowerBound, entryCount: UInt64(summary.indexes.count),
                changedAt: summary.changedAt, ttl: summary.ttl, state: (summary.state ?? SessionState()).text,
                closure: summary.status.closure)
            try job.take(.session(record), line: line, policy)
            var next: UInt64 = view.indexes.lowerBound
            while next < view.indexes.upperBound {
                let page: Range<UInt64> = view.page(from: next, maxBytes: Self.pageBytes)
                let loaded: SessionView = try loading(page, of: view, named: item.name.name)
                for index in page { try job.take(.entry(EntryRecord(loaded[index])), line: line, policy) }
                next = page.upperBound
            }
            try job.take(.endOfSession(lastTimestamp: nil), line: line, policy)
        }
    }

    private func loading(_ page: Range<UInt64>, of view: SessionView, named name: [UInt8]) throws -> SessionView {
        var blocks: LoadedBlocks = [:]
        for block in view.blocksToLoad(for: page) ?? [] { blocks[block.id] = try load(block) }
        let loaded: SessionView = view.with(blocks)
        guard loaded.blocksToLoad(for: page) == nil else {
            throw ExportFailure("the archived entries of \(name.shown) are missing or corrupt")
        }
        return loaded
    }
}
