public import Raft
public import Replay
public import StateMachine

extension Repository {
    /// The lists of a chain that are read before a revision: a new one is empty, and two may overlap.
    static let precedingLists: Int = 3
    /// The overlapping segments that are compared at the end of each chain.
    private static let comparedSegments: Int = 16

    /// The inventory of each cluster that has a backup or a log, ascending.
    public func inventories(_ catalog: Catalog) throws -> [Inventory] {
        let logs: [ClusterID: LogListing] = try listLogs()
        return Set(catalog.all.map(\.id.cluster)).union(logs.keys).sorted().map {
            Inventory(of: $0, catalog, logs[$0] ?? LogListing())
        }
    }

    /// - Parameter revision: limits the work to the log after it, as far as the segment lists have that.
    public func inventory(of cluster: ClusterID, _ catalog: Catalog? = nil, after revision: LogIndex? = nil) throws
        -> Inventory
    {
        let catalog: Catalog = try catalog ?? self.catalog(indexes: [:]) { $0.cluster == cluster }
        return Inventory(of: cluster, catalog, try listLog(of: cluster, after: revision))
    }

    /// The inventory for a replay that passes a moment and continues in the running cluster. It lists the whole log
    /// only if the segment lists do not cover that period.
    public func inventory(from goal: ReplayGoal, to live: LogHead, _ catalog: Catalog) throws -> Inventory {
        let shipment: Shipment? = live.shipping?.latest
        let base: StoredBackup? = catalog.finished.last {
            $0.id.cluster == live.cluster && $0.manifest?.chain == shipment?.chain
                && goal.includes(RestorePoint(revision: $0.id.revision, time: $0.id.time))
        }
        if let base, let shipment {
            let recent: Inventory = try inventory(of: live.cluster, catalog, after: base.id.revision)
            if recent.end(after: base)?.revision ?? base.id.revision >= shipment.through { return recent }
        }
        return try inventory(of: live.cluster, catalog)
    }

    /// Lists all segments.
    func listLogs() throws -> [ClusterID: LogListing] {
        progress("listing the log in \(location)")
        // First, so that they name no segment that is newer than the listing.
        let lists: [ClusterID: [SegmentList]] = Dictionary(grouping: try segmentLists(), by: \.name.cluster)
        var sizes: Listing = try store.list(.log)
        var logs: [ClusterID: ShippedLog] = ShippedLog.all(in: sizes.keys)
        // A listing can show a segment that was stored while it ran, and miss the one before.
        if logs.values.contains(where: \.hasHole) {
            sizes = try store.list(.log)
            let repeated: [ClusterID: ShippedLog] = ShippedLog.all(in: sizes.keys)
            for (cluster, log) in logs { logs[cluster] = repeated[cluster]?.limited(to: log) }
        }
        let clusters: Set<ClusterID> = Set(logs.keys).union(lists.keys)
        return try Dictionary(
            uniqueKeysWithValues: clusters.map { ($0, try listing(logs[$0] ?? ShippedLog(), sizes, lists[$0] ?? [])) })
    }

    /// - Parameter revision: `nil` to list all segments. Otherwise only the lists from that revision on are read.
    func listLog(of cluster: ClusterID, after revision: LogIndex?) throws -> LogListing {
        guard let revision else { return try listLogs()[cluster] ?? LogListing() }
        let lists: [SegmentList] = try segmentLists(of: cluster, after: revision)
        let segments = lists.flatMap(\.segments)
        let sizes = Listing(segments.map { ("\($0.name)", $0.size) }) { $1 }
        return try listing(ShippedLog(Set(segments.map(\.name))), sizes, lists)
    }

    /// The intact lists. A reader that misses a segment in them lists the log.
    func segmentLists(of cluster: ClusterID? = nil, after revision: LogIndex = .max) throws -> [SegmentList] {
        var wanted: Listing = [:]
        for chain in SegmentList.Name.chains(in: try store.list(.lists))
        where cluster == nil || chain[0].cluster == cluster {
            for name in chain.suffix(chain.count { $0.first > revision } + Self.precedingLists) {
                wanted["\(name)"] = 0
            }
        }
        var lists: [SegmentList] = []
        // Twice, since a list may be read while it is replaced.
        for _ in 0..<2 where !wanted.isEmpty {
            try store.read(wanted, in: .lists) { text, source in
                var damage: [DamagedObject] = []
                guard let source, let bytes = try Repository.noting(&damage, source.readAll),
                    let list = SegmentList.Name(text).flatMap({ SegmentList(bytes, named: $0) })
                else { return }
                lists.append(list)
                wanted[text] = nil
            }
        }
        return lists
    }

    /// Segments overlap after a takeover, but also if two copies of a cluster continue one chain.
    private func listing(_ log: ShippedLog, _ sizes: Listing, _ lists: [SegmentList]) throws -> LogListing {
        var forks: [UInt64: LogIndex] = [:]
        for (chain, overlapping) in log.overlaps {
            var checksums: [LogIndex: UInt32] = [:]
            let compared = Listing(overlapping.suffix(Self.comparedSegments).map { ("\($0)", 0) }) { $1 }
            try store.read(compared, in: .log) { text, source in
                // discarded: a replay reports the segments that it cannot read
                guard let name = SegmentName(text), let segment = try? Segment(source?.readAll() ?? [], named: name)
                else { return }
                for entry in segment.page.entries {
                    let other: UInt32? = checksums.updateValue(entry.checksum, forKey: entry.index)
                    if let other, other != entry.checksum { forks[chain] = min(forks[chain] ?? .max, entry.index) }
                }
            }
        }
        let agreed = forks.isEmpty ? log : ShippedLog(log.segments.filter { $0.end.revision < forks[$0.chain] ?? .max })
        return LogListing(shipped: agreed, sizes: sizes, lists: lists, forks: forks)
    }
}
