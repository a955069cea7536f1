import Raft

/// The backups that a prune keeps, for each cluster: the newest `count`, and all that are younger than `days`.
public struct Retention: Sendable {
    private let count: Int
    private let days: UInt64
    /// True to keep a history that looks rolled back, as long as another copy of the cluster may still write to it.
    public var waitsForCopies: Bool

    /// The newest complete backup is always kept, and the newest partial one after it.
    public init(count: Int?, days: Int?, waitsForCopies: Bool = true) {
        self.waitsForCopies = waitsForCopies
        self.count = max(1, count ?? 1)
        self.days = UInt64(clamping: days ?? 0)
    }

    /// Only complete backups replace a complete one. An unfinished backup expires when it would have as a complete one,
    /// so it does not matter whether it is still running.
    /// - Parameter now: Unix time in milliseconds.
    func expired(among backups: [StoredBackup], now: UInt64) -> Set<BackupID> {
        var newer: [ClusterID: (complete: Int, partial: Int)] = [:]
        var expired: Set<BackupID> = []
        for backup in backups.reversed() {
            var seen = newer[backup.id.cluster] ?? (0, 0)
            let age: UInt64 = (now - min(now, backup.id.time)) / 86_400_000
            let successors = seen.complete + (backup.status == .partial ? seen.partial : 0)
            if successors >= count, age >= days { expired.insert(backup.id) }
            if backup.status == .complete { seen.complete += 1 }
            if backup.status == .partial { seen.partial += 1 }
            newer[backup.id.cluster] = seen
        }
        return expired
    }
}
