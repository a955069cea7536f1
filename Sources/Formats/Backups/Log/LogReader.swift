import Bytes
public import DataFiles
public import Raft
public import Replay
public import StateMachine

/// The log of a running cluster.
public protocol LiveLog: AnyObject {
    func head() throws -> LogHead
    /// - Returns: `nil` if the entry was compacted, or the log does not reach it.
    func page(from index: LogIndex) throws -> LogResponse?
    /// See ``ChunkFetcher``.
    func download(_ chunks: [Chunk], _ body: (Chunk, [UInt8]?) throws -> Void) throws
}

/// Reads a cluster's log in order: from a repository, and then from the cluster.
public final class LogReader {
    public enum End: Equatable {
        /// The caller has read enough.
        case stopped
        /// The cluster has no later entry.
        case present
        /// The repository has no later segment.
        case lastSegment
        /// The next entry is unavailable, for this reason.
        case gap(String)
    }

    /// The index of the next entry.
    public private(set) var next: LogIndex
    /// The segments that were read and are damaged, even if others have the same entries.
    public private(set) var damage: [SegmentName: DamagedObject] = [:]
    private(set) var chain: UInt64?
    private let cluster: ClusterID
    private var repository: Repository?
    private var listing: LogListing = LogListing()
    private var unrelatedChains: Set<UInt64> = []
    /// The reason why the stored log ends early.
    private(set) var loss: String?
    private let live: (any LiveLog)?
    /// Of the entry before `next`.
    private var checksum: UInt32?
    /// The chunks of the pages that were read, each with its place and the last moment that does not need it.
    private var chunks: [Chunk: (place: Segment.Place?, before: RestorePoint)] = [:]
    private var time: UInt64

    /// Reads only the running cluster.
    /// - Parameter start: the moment after which it reads.
    public init(of cluster: ClusterID, after start: RestorePoint, live: (any LiveLog)?) {
        self.cluster = cluster
        self.live = live
        next = start.revision + 1
        time = start.time
    }

    /// - Parameter state: of the backup.
    public convenience init(
        after backup: StoredBackup, _ state: StateMachine, in repository: Repository, _ inventory: Inventory,
        then live: (any LiveLog)?
    ) {
        invariant(backup.id.cluster == inventory.cluster, "\(backup.id) is not of \(inventory.cluster)")
        self.init(of: inventory.cluster, after: RestorePoint(state), live: live)
        self.repository = repository
        listing = inventory.listing
        chain = backup.manifest == nil ? state.backups.shipping?.latest.chain : inventory.historyIDs[backup.id]?.log
        unrelatedChains = inventory.chains(unrelatedTo: backup)
        loss = inventory.loss(after: backup)
    }

    var log: ShippedLog { listing.shipped }

    /// Calls `body` with each page and the first of its entries that is new, until it returns false.
    public func read(_ body: (LogPage, _ from: LogIndex) throws -> Bool) throws -> End {
        // The cluster may compact what was shipped after the listing. The segment lists are tried first.
        var attempts: Int = 0
        while true {
            let start: LogIndex = next
            let end: End = try readListed(body)
            attempts = next > start ? 1 : attempts + 1
            guard case .gap = end, live != nil, attempts <= 2, let repository else { return end }
            listing = try repository.listLog(of: cluster, after: attempts == 1 ? next : nil)
            damage = [:]
        }
    }

    private func readListed(_ body: (LogPage, LogIndex) throws -> Bool) throws -> End {
        guard try readSegments(body) else { return .stopped }
        let damaged: DamagedObject? = damage.first { $0.key.indexes.contains(next) }?.value
        guard let live else {
            if let reason = damaged?.description ?? loss { return .gap(reason) }
            return log.run(after: next - 1, in: chain, ignoring: unrelatedChains) == nil
                ? .lastSegment : .gap("the log has a gap at revision \(next)")
        }
        while let page = try live.page(from: next)?.page {
            guard page.head.cluster == cluster else {
                return .gap("the backup is of cluster \(cluster), but the nodes belong to \(page.head.cluster)")
            }
            guard page.previous == nil || checksum == nil || page.previous == checksum else {
                return .gap("the cluster has another revision \(next - 1), so its disks were rolled back")
            }
            guard try take(page, chunks: page.chunks.map { ($0, nil) }, body) else { return .stopped }
            if page.reachesHead { return .present }
        }
        return .gap(
            damaged?.description
                ?? "the cluster no longer has revision \(next)\(repository == nil ? "" : ", and it was not shipped")")
    }

    /// Moves to the first entry after a gap.
    /// - Returns: false if there is none.
    public func skipGap() throws -> Bool {
        let hadChecksum: Bool = checksum.take() != nil
        let intact = ShippedLog(log.segments.filter { damage[$0] == nil })
        if let run = intact.run(after: next - 1, in: chain, ignoring: unrelatedChains),
            run.first > next || run.chain != chain
        {
            next = chain == nil ? max(next, run.first) : run.first
            chain = run.chain
            return true
        }
        guard let head = try live?.head(), head.cluster == cluster, head.firstIndex > next || hadChecksum else {
            return false
        }
        // Later than every chain, so that only the cluster is read.
        chain = .max
        next = head.firstIndex
        return true
    }

    /// Calls `body` for those of the chunks that are in intact bundles of the segments that were read.
    /// - Parameter wanted: `nil` for all.
    /// - Returns: the damaged bundles.
    public func copy(_ wanted: Set<Chunk>?, _ body: (Chunk, [UInt8]) throws -> Void) throws -> [DamagedObject] {
        let found = chunks.compactMap { chunk, origin in
            wanted?.contains(chunk) == false ? nil : origin.place.map { (chunk: chunk, place: $0) }
        }
        return try repository?.readBundles(found, body) ?? []
    }

    /// The last moment before one of these chunks was added; `nil` if the log has added none of them.
    public func lastMoment(without missing: Set<Chunk>) -> RestorePoint? {
        missing.compactMap { chunks[$0]?.before }.min { $0.revision < $1.revision }
    }

    /// - Returns: false if `body` has.
    private func readSegments(_ body: (LogPage, LogIndex) throws -> Bool) throws -> Bool {
        guard let repository else { return true }
        var path: ArraySlice<SegmentName> = log.path(from: next, in: chain, without: Set(damage.keys))[...]
        var downloads: [String: Result<[UInt8], DamagedObject>] = [:]
        while let name = path.first {
            if downloads["\(name)"] == nil { downloads = try repository.download(listing.window(of: path)) }
            var found: [DamagedObject] = []
            let download = downloads.removeValue(forKey: "\(name)")
            guard let segment = try Repository.noting(&found, { try repository.segment(name, from: download) }) else {
                damage[name] = found.first
                path = log.path(from: next, in: chain, without: Set(damage.keys))[...]
                continue
            }
            repository.progress("\(name.end) read")
            guard try take(segment.page, chunks: segment.chunks(as: name), body) else { return false }
            path.removeFirst()
        }
        return true
    }

    private func take(
        _ page: LogPage, chunks added: [(chunk: Chunk, place: Segment.Place?)],
        _ body: (LogPage, LogIndex) throws -> Bool
    ) throws -> Bool {
        invariant(page.first <= next, "the page at \(page.first) skips revision \(next)")
        let before = RestorePoint(revision: next - 1, time: time)
        for (chunk, place) in added where chunks[chunk]?.place == nil {
            chunks[chunk] = (place, chunks[chunk]?.before ?? before)
        }
        next = page.last + 1
        checksum = page.entries.last?.checksum ?? checksum
        time = page.times?.upperBound ?? time
        return try body(page, before.revision + 1)
    }
}
