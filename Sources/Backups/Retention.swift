import Raft

/// The backups that a prune keeps, for each cluster: the newest `count`, and all that are younger than `days`.
public struct Retention: Sendable {
    private let count: Int
    private let days: UInt64

    /// The newest backup is always kept.
    public init(count: Int?, days: Int?) {
        self.count = max(1, count ?? 1)
        self.days = UInt64(clamping: days ?? 0)
    }

    /// An unfinished backup expires when it would have if it were complete, so it does not matter whether it is still
    /// running.
    /// - Parameter now: Unix time in milliseconds.
    func expired(complete: Set<BackupID>, unfinished: Set<BackupID>, now: UInt64) -> Set<BackupID> {
        var newer: [ClusterID: Int] = [:]
        var expired: Set<BackupID> = []
        for id in complete.union(unfinished).sorted(by: >) {
            let age: UInt64 = (now - min(now, id.time)) / 86_400_000
            if newer[id.cluster, default: 0] >= count, age >= days { expired.insert(id) }
            if complete.contains(id) { newer[id.cluster, default: 0] += 1 }
        }
        return expired
    }
}
