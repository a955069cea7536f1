import Raft
import Replay
import StateMachine

/// The end of a cluster's recorded chain in a repository, at which a shipper takes over.
struct ChainEnd {
    let inventory: Inventory
    /// The last entry in an intact segment.
    private(set) var last: (point: RestorePoint, checksum: UInt32)?
    /// See ``Shipment/neededBackup``.
    private(set) var neededBackup: LogIndex?
    private let record: Shipment
    private let location: String

    /// - Parameter recent: from the segment lists. The whole log is listed unless they agree with the record.
    init(of record: Shipment, _ recent: Inventory, _ catalog: Catalog, in repository: Repository) throws {
        self.record = record
        location = repository.location
        neededBackup = record.neededBackup
        let isListed: Bool = try Self.isIntact(recent, through: record, in: repository)
        inventory = isListed ? recent : try repository.inventory(of: recent.cluster, catalog)
        // A shipper may have died while it wrote the last segment.
        let newest = inventory.log.segments.filter { $0.chain == record.chain }.suffix(16)
        for name in newest.sorted(by: { $0.end.revision > $1.end.revision }) {
            var damage: [DamagedObject] = []
            if let entry = try Repository.noting(&damage, { try repository.segment(name) })?.page.entries.last {
                last = (name.end, entry.checksum)
                // An older backup does not lead across a lost segment.
                let run = inventory.log.runs.last { $0.first <= entry.index && $0.chain == record.chain }
                neededBackup = max(neededBackup ?? 0, isListed ? 0 : (run?.first ?? 1) - 1)
                return
            }
            if let failure = damage.first, failure.reason == .unreadable { throw failure }
            // discarded: the credentials may not allow it, and its entries are shipped again
            try? repository.store.remove(["\(name)"], in: .log)
        }
    }

    /// True if the repository has no trace of the chain's log.
    var isElsewhere: Bool { last == nil && lists.isEmpty }

    var newestChain: UInt64 { max(record.chain, inventory.log.runs.last?.chain ?? 0) }

    /// The reason why the chain cannot be continued.
    var obstacle: String? {
        let rivals: [History.ID] = inventory.rivals(of: History.ID(chain: record.chain))
        let known: LogIndex = max(record.through, last?.point.revision ?? 0)
        if inventory.listing.forks[record.chain] != nil {
            return "another copy of the cluster has shipped to the same chain"
        }
        if inventory.log.runs.contains(where: {
            $0.chain > record.chain && !rivals.contains(History.ID(chain: $0.chain))
        })
            || lists.contains(where: { $0.end?.revision ?? 0 > known })
        {
            return "the repository has a later log than the cluster knows"
        }
        return last == nil && record.time != 0 ? "\(location) lacks the log so far" : nil
    }

    /// See ``History/start``.
    /// - Parameter time: of the record's entry.
    func chainStart(recordedAt time: UInt64) -> UInt64 {
        if let start = lists.map(\.chainStart).min() { return start }
        let own: History? = inventory.histories.first { $0.id.log == record.chain && last != nil }
        return own?.start ?? inventory.histories.reduce(time) { max($0, $1.shipped.time) }
    }

    private var lists: [SegmentList] { inventory.listing.lists.filter { $0.chain == record.chain } }

    /// True if the lists reach the record without a gap, and their newest segments since the last backup exist.
    private static func isIntact(_ recent: Inventory, through record: Shipment, in repository: Repository) throws
        -> Bool
    {
        guard let run = recent.log.runs.last(where: { $0.chain == record.chain }), run.end.revision >= record.through,
            let base = recent.backups(of: record.chain).last?.id.revision,
            run.first <= base + 1 || recent.log.runs.count(where: { $0.chain == record.chain }) == 1
        else { return false }
        let needed: [SegmentName] = recent.log.segments.filter {
            $0.chain == record.chain && $0.end.revision >= min(base + 1, run.end.revision)
        }
        return try repository.download(recent.listing.window(of: needed.reversed())).values.allSatisfy {
            if case .success = $0 { true } else { false }
        }
    }
}
