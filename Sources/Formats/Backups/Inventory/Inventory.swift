import Bytes
public import Raft
public import Replay

/// The restorable data of one cluster in a repository: its backups, chains, gaps and conflicts
/// (docs/internals/backups.md#continuous-backup).
public struct Inventory: Sendable {
    public let cluster: ClusterID
    /// The finished ones, oldest first.
    public let backups: [StoredBackup]
    let listing: LogListing
    /// Oldest first.
    let histories: [History]
    /// A backup with a damaged manifest has none.
    let historyIDs: [BackupID: History.ID]

    init(of cluster: ClusterID, _ catalog: Catalog, _ listing: LogListing) {
        self.cluster = cluster
        self.listing = listing
        backups = catalog.finished.filter { $0.id.cluster == cluster }
        var ids: [BackupID: History.ID] = [:]
        var members: [History.ID: [StoredBackup]] = [:]
        for run in listing.shipped.runs { members[History.ID(chain: run.chain)] = [] }
        for list in listing.lists where list.end != nil { members[History.ID(chain: list.chain)] = [] }
        var lastBranch: (id: History.ID, shipped: RestorePoint?)?
        for backup in backups.sorted(by: { $0.id.time < $1.id.time }) {
            guard let manifest = backup.manifest else { continue }
            var id = History.ID(chain: manifest.chain, branch: manifest.origin?.branch ?? 0)
            // After a rollback, later backups pass the end of the abandoned log, which then contradicts none of them.
            if let (branch, shipped) = lastBranch, let chain = id.log, branch.chain == chain,
                shipped == manifest.origin?.shipped,
                !listing.shipped.runs.contains(where: { $0.chain == chain && $0.end.time > branch.branch })
            {
                id = branch
            } else if let chain = id.log, let time = manifest.origin?.entryTime,
                listing.shipped.contradicts(RestorePoint(revision: backup.id.revision, time: time), in: chain)
            {
                id.branch = backup.id.time
            }
            if id.branch != 0 { lastBranch = (id, manifest.origin?.shipped) }
            ids[backup.id] = id
            members[id, default: []].append(backup)
        }
        historyIDs = ids
        histories = members.map { History($0, backups: $1.sorted(), log: listing) }.sorted {
            $0.id.number < $1.id.number
        }
        invariant(listing.shipped.segments.last?.cluster ?? cluster == cluster, "the log is not of \(cluster)")
    }

    public var log: ShippedLog { listing.shipped }
    /// The highest revision that is known to have been shipped.
    public var highestIndex: LogIndex { histories.map(\.shipped.revision).max() ?? 0 }

    /// Describes the histories that two writers have stored at the same time; `nil` if there are none.
    public var conflict: String? {
        let rivals: [String] = histories.filter { !self.rivals(of: $0.id).isEmpty }.map(\.description)
        guard !rivals.isEmpty else { return nil }
        return """
            two copies of cluster \(cluster) have written to this repository, which has the conflicting histories \
            \(rivals.joined(separator: " and ")). Choose what to restore with --backup. Stop the backups of the wrong \
            copy, and run raftctl prune --remove-history with the number of its history
            """
    }

    /// The number of a backup's history.
    public func history(of backup: BackupID) -> UInt64? { historyIDs[backup]?.number }

    /// The last moment to which the log leads from a backup; `nil` if it lacks the next entry.
    public func end(after backup: StoredBackup) -> RestorePoint? {
        log.end(after: backup.id.revision, in: historyIDs[backup.id]?.log)
    }

    /// The highest revision of a chain that can be restored; `nil` if the chain has no backup, or has forked.
    public func lastRevision(of chain: UInt64?) -> LogIndex? {
        guard chain.flatMap({ listing.forks[$0] }) == nil else { return nil }
        return backups(of: chain).map { end(after: $0)?.revision ?? $0.id.revision }.max()
    }

    /// The periods in which every moment can be restored, by the names of the segments.
    public func periods(from selection: BackupSelection) -> [(start: RestorePoint, end: RestorePoint)] {
        var periods: [(start: RestorePoint, end: RestorePoint)] = []
        for backup in backups where selection.includes(backup.id) {
            guard let end = end(after: backup), !periods.contains(where: { $0.end == end }) else { continue }
            invariant(backup.id.revision < end.revision, "the log after \(backup.id) ends at \(end)")
            periods.append((RestorePoint(revision: backup.id.revision, time: backup.id.time), end))
        }
        return periods
    }

    /// The backups that a chain's log continues, oldest first.
    func backups(of chain: UInt64?) -> [StoredBackup] {
        histories.first { $0.id == History.ID(chain: chain) }?.backups ?? []
    }

    func rivals(of id: History.ID?) -> [History.ID] {
        guard let own = histories.first(where: { $0.id == id }) else { return [] }
        return histories.filter(own.conflicts).map(\.id)
    }

    /// The next backup of the same history that has a later revision.
    func successor(of backup: StoredBackup) -> StoredBackup? {
        histories.first { $0.id == historyIDs[backup.id] }?.backups.first {
            $0 > backup && $0.id.revision > backup.id.revision
        }
    }

    /// Assigns a new backup to a history. The log must have been listed before its snapshot was taken.
    /// - Parameter earlier: the backups that had finished by then.
    func place(_ origin: inout BackupOrigin, of id: BackupID, chain: UInt64?, after earlier: Set<BackupID>) {
        let lists: [SegmentList] = listing.lists.filter { $0.chain == chain }
        if let start = lists.map(\.chainStart).min(),
            lists.allSatisfy({ $0.end?.revision ?? 0 <= id.revision && $0.recorded <= origin.shipped.revision })
        {
            return origin.chainStart = start
        }
        let related: [History] = histories.filter { $0.id.chain == chain }
        guard !related.isEmpty || !lists.isEmpty else { return }
        let continued: [History] = related.filter { history in
            guard lists.isEmpty || history.id.branch != 0 else { return false }
            guard let last = history.backups.last(where: { earlier.contains($0.id) })?.manifest else { return true }
            return last.id.revision <= id.revision && last.origin?.previousBackup ?? 0 <= origin.previousBackup
        }
        let own: History? =
            continued.last { $0.backups.last?.id.revision == origin.previousBackup }
            ?? continued.last { $0.id == related.last?.id }
        origin.branch = own?.id.branch ?? related.reduce(id.time) { max($0, $1.lastWrite, $1.id.number + 1) }
    }
}
