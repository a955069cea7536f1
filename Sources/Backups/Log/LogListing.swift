import Raft
import Replay
import StateMachine

/// The log objects of one cluster.
struct LogListing: Sendable {
    /// The most segments, and the most of their bytes, that are downloaded together.
    private static let window: (count: Int, bytes: UInt64) = (1000, 32 << 20)

    /// A chain ends before its fork.
    var shipped: ShippedLog = ShippedLog()
    /// May include other objects of the folder.
    var sizes: Listing = [:]
    /// At least the newest of each chain.
    var lists: [SegmentList] = []
    /// By chain, a revision that two segments have with different entries.
    var forks: [UInt64: LogIndex] = [:]

    /// The first of these segments that fit into one download.
    func window(of segments: some Sequence<SegmentName>) -> [SegmentName] {
        var bytes: UInt64 = 0
        return segments.prefix(Self.window.count).prefix { name in
            defer { bytes += sizes["\(name)"] ?? 0 }
            return bytes < Self.window.bytes
        }
    }
}

extension Repository {
    /// The lists of a chain that are read before a revision: a new one is empty, and two may overlap.
    static let precedingLists: Int = 3
    /// The overlapping segments that are compared at the end of each chain.
    private static let comparedSegments: Int = 16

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
