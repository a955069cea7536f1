import Backups
import DataFiles
import Raft
import Replay
import StateMachine

/// A cluster with continuous backup to a bucket in memory. An interval is a second.
final class LogWorld: ShippedCluster, BackupRunner {
    struct Restored {
        let state: StateMachine
        let base: StateMachine
        /// The chunks of the state that are in no bundle and no backup.
        let missing: Set<Chunk>
        let reader: LogReader
    }

    let source: Source
    let bucket: Bucket
    var firstIndex: LogIndex
    var pageEntries = Int.max
    /// The chunks that the cluster has collected.
    var swept: Set<UInt8> = []
    /// While true, a backup that was started stays running.
    var delaysBackups = false
    /// True to log each backup, as raftctl does.
    var recordsBackups = false
    /// Runs once.
    var beforeDownload: (() throws -> Void)?
    private(set) var isRunning = false
    private(set) var reports: [String] = []
    private var shippers: UInt64

    /// - Parameter shippers: the number before that of its first shipper.
    init(_ source: Source, _ bucket: Bucket, shippers: UInt64) {
        self.source = source
        self.bucket = bucket
        self.shippers = shippers
        firstIndex = source.base.lastApplied + 1
    }

    convenience init() {
        self.init(Source(), Bucket(), shippers: 0)
        source.time = 1_000_000
        source.apply(.upgrade(to: .newest))
    }

    var repository: Repository { Repository(MemoryStore(bucket)) }
    var shipping: Shipping? { source.state.backups.shipping }
    var revision: LogIndex { source.state.lastApplied }
    var segments: [SegmentName] { bucket[.log].keys.compactMap(SegmentName.init).sorted() }

    func newShipper(on host: String = "a", location: String = "memory") -> Shipper {
        shippers += 1
        let identity = Shipment(shipper: shippers, host: host, location: location, interval: 1000)
        return Shipper(identity, backups: self) { [unowned self] in reports.append($0) }
    }

    /// Lets some intervals pass.
    func run(_ shipper: Shipper, intervals: Int = 1, to repository: Repository? = nil) throws {
        for _ in 0..<intervals {
            source.time += 1000
            for _ in 0..<100 {
                guard try shipper.step(from: self, to: repository ?? self.repository, now: source.time) else { break }
            }
        }
    }

    /// A shipper whose chain has its backup.
    func follow() throws -> Shipper {
        let shipper = newShipper()
        try run(shipper, intervals: 2)
        return shipper
    }

    @discardableResult
    func put(_ value: String) -> LogIndex {
        source.time += 10
        source.apply(.put(key: [0x6B], value: Array(value.utf8), condition: .none))
        return revision
    }

    @discardableResult
    func putHeap(_ number: UInt8) -> LogIndex {
        source.time += 10
        let manifest = Manifest(chunks: [Source.chunk(number)])
        source.apply(.contents(.put(heap: [0x68], manifest, .none, .init(holders: [source.instance]))))
        return revision
    }

    @discardableResult
    func backUp(to other: Repository? = nil) throws -> BackupID {
        isRunning = false
        let id = try (other ?? repository).backUp { sink in
            let receiver = try SnapshotReceiver(sink)
            try receiver.add(source.snapshot)
            return try receiver.finish(time: source.time)
        } fetch: {
            try download($0, $1)
        }.manifest.id
        if recordsBackups {
            source.apply(
                .backup(.complete(id: 1, revision: id.revision, size: 1, location: "memory", isScheduled: false)))
        }
        return id
    }

    func restore(
        _ goal: ReplayGoal, from repository: Repository? = nil, _ known: Inventory? = nil,
        among selection: BackupSelection = BackupSelection(), isLive: Bool = false
    ) throws -> Restored {
        let repository = repository ?? self.repository
        let inventory =
            try known
            ?? (isLive
                ? repository.inventory(from: goal, to: head(), repository.catalog())
                : repository.inventory(of: source.instance))
        let bases = try inventory.bases(for: goal, among: selection, live: isLive ? head() : nil)
        guard let base = bases.first else { throw ReplayFailure("no backup") }
        let start = try repository.state(of: base.id, base.manifest)
        var replay = Replay(from: start, within: MemoryBudget(bytes: .max))
        let reader = LogReader(after: base, start, in: repository, inventory, then: isLive ? self : nil)
        let state = try reader.state(at: goal, from: &replay, now: source.time).state
        var missing = Set(SnapshotOutline(state).chunks()).subtracting(try repository.index(of: base.id).map(\.chunk))
        _ = try reader.copy(missing) { chunk, _ in missing.remove(chunk) }
        return Restored(state: state, base: start, missing: missing, reader: reader)
    }

    /// The revisions whose restore fails, differs from the cluster's state, or lacks a chunk.
    func unrestorable(_ revisions: ClosedRange<LogIndex>) -> [LogIndex] {
        revisions.filter { revision in
            guard let restored = try? restore(.revision(revision)) else { return true }
            return restored.state.hash != source.state(at: revision).hash || !restored.missing.isEmpty
        }
    }

    func failure(_ goal: ReplayGoal) -> String {
        do { return "restored revision \(try restore(goal).state.lastApplied)" } catch { return "\(error)" }
    }

    // MARK: As the shipper sees it

    func head() -> LogHead { LogHead(source.state, firstIndex: firstIndex) }

    func page(from index: LogIndex) throws -> LogResponse? {
        guard (firstIndex...revision + 1).contains(index) else { return nil }
        let place = Int(index - source.base.lastApplied) - 1
        let page = LogPage(
            head(), first: index, previous: index > firstIndex ? source.entries[place - 1] : nil,
            entries: Array(source.entries.dropFirst(place).prefix(pageEntries))
        ) { id, index in SnapshotOutline(source.state(at: index - 1)).chunks().contains { $0.id == id } }
        return try LogResponse(page.encoded)
    }

    func download(_ chunks: [Chunk], _ body: (Chunk, [UInt8]?) throws -> Void) throws {
        try beforeDownload.take()?()
        for chunk in chunks {
            let number = UInt8(chunk.size - 10)
            try body(chunk, swept.contains(number) ? nil : Source.bytes(number))
        }
    }

    func record(_ shipment: Shipment) { source.apply(.backup(.ship(shipment))) }

    func start() {
        isRunning = true
        if !delaysBackups { _ = try? backUp() }
    }
}
