import Bytes
import Replay

/// Backups and log of a cluster that follow from each other. A gap, a rollback or a copy of its disks begins another.
struct History: Sendable, CustomStringConvertible {
    struct ID: Sendable, Hashable {
        /// The chain that its snapshots name.
        let chain: UInt64?
        /// 0, or the time of a backup that did not follow from the chain's log or earlier backups.
        var branch: UInt64 = 0

        /// The ID that users see. A later history has a greater one.
        var number: UInt64 { branch == 0 ? chain ?? 0 : branch }
        /// The chain whose log continues its backups.
        var log: UInt64? { branch == 0 ? chain : nil }
    }

    /// In milliseconds: the tolerated difference between clocks, and the time for a stopped shipper to return.
    private static let clockSkew: UInt64 = 60_000
    private static let shipperOutage: UInt64 = 900_000
    private static let day: UInt64 = 86_400_000

    let id: ID
    /// Oldest first.
    let backups: [StoredBackup]
    /// Its log, including what is pruned or lost. No earlier chain had an entry after `start` when this one began.
    let start: UInt64
    let shipped: RestorePoint

    init(_ id: ID, backups: [StoredBackup], log: LogListing) {
        self.id = id
        self.backups = backups
        let origins: [BackupOrigin] = id.log == nil ? [] : backups.compactMap(\.manifest?.origin)
        let lists: [SegmentList] = log.lists.filter { $0.chain == id.log }
        let starts: [UInt64] = lists.map(\.chainStart) + origins.map(\.chainStart)
        start = starts.filter { $0 > 0 }.min() ?? id.number + Self.clockSkew
        let ends: [RestorePoint] =
            origins.map(\.shipped) + lists.compactMap(\.end) + log.shipped.runs.filter { $0.chain == id.log }.map(\.end)
        shipped = RestorePoint(revision: ends.map(\.revision).max() ?? 0, time: ends.map(\.time).max() ?? 0)
    }

    /// Unix time in milliseconds.
    var lastWrite: UInt64 { max(shipped.time, backups.last?.id.time ?? 0) }

    var description: String {
        let backup: String = backups.last.map { "newest backup \($0.id.short)" } ?? "no backup"
        return "\(id.number) (\(backup), last written \(UTCTime.text(milliseconds: lastWrite)))"
    }

    /// True if both grew at the same time, which takes two writers.
    func conflicts(with other: History) -> Bool { grew(during: other) || other.grew(during: self) }

    /// True if its writer may still run, although another history has this backup.
    func mayBeActive(beside backup: StoredBackup, now: UInt64) -> Bool {
        let origin: BackupOrigin? = backups.last?.manifest?.origin
        let chain: UInt64? = backup.manifest?.chain
        func isRecent(_ time: UInt64, _ limit: UInt64) -> Bool { max(now, time) - min(now, time) < limit }
        if chain == id.chain || backup.id.revision < max(shipped.revision, backups.last?.id.revision ?? 0) {
            let scheduled: UInt64 = origin?.backupInterval ?? 0
            guard id.chain == nil else { return isRecent(lastWrite, max(Self.shipperOutage, 2 * scheduled)) }
            return isRecent(lastWrite, 2 * (scheduled > 0 ? scheduled : observedInterval))
        }
        // Shorter than a shipper waits before it accepts a gap, so that a gap delays no erasure.
        return chain != nil && id.log != nil && isRecent(shipped.time, 10 * (origin?.shippingInterval ?? 5000))
    }

    /// The interval of backups that have no schedule, as from cron: the longest between two of them, and at least a day.
    private var observedInterval: UInt64 {
        let times: [UInt64] = backups.map(\.id.time).sorted()
        return zip(times, times.dropFirst()).reduce(Self.day) { max($0, min($1.1 - $1.0, 366 * Self.day)) }
    }

    private func grew(during other: History) -> Bool {
        if id.chain == other.id.chain { return id.branch < other.id.branch && lastWrite > other.id.branch }
        guard let chain = other.id.log else { return false }
        if let own = id.log, own < chain, shipped.time > other.start { return true }
        return backups.compactMap(\.manifest?.origin?.entryTime).contains {
            other.start + Self.clockSkew < $0 && $0 + Self.clockSkew < other.shipped.time
        }
    }
}
