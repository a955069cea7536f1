import Bytes
import Raft
import Replay

/// The backups and the log that a prune removes.
struct PrunePlan {
    let expired: Set<BackupID>
    /// The backups that may be another writer's.
    let protected: Set<BackupID>
    /// Takes a chain, and the last entry of an object.
    let isLogExpired: (ClusterID, UInt64, LogIndex) -> Bool

    /// - Parameters:
    ///   - backups: all of these clusters, including unfinished ones.
    ///   - own: a backup that the caller has just taken.
    ///   - fallbacks: returns the backups that must stay since newer ones are damaged.
    init(
        _ retention: Retention, _ backups: [StoredBackup], _ inventories: [Inventory], own: BackupID?, now: UInt64,
        fallbacks: (_ expired: Set<BackupID>, _ protected: Set<BackupID>) throws -> [BackupID]
    ) throws {
        let foreign: [Set<History.ID>] = inventories.map { $0.protectedHistories(retention, own: own, now: now) }
        var protected: Set<BackupID> = []
        for (inventory, histories) in zip(inventories, foreign) where !histories.isEmpty {
            let ids: [BackupID] = backups.map(\.id).filter { $0.cluster == inventory.cluster }
            protected.formUnion(ids.filter { inventory.historyIDs[$0].map(histories.contains) ?? true })
        }
        let considered: [StoredBackup] = backups.filter { !protected.contains($0.id) }
        let old: Set<BackupID> = retention.expired(among: considered, now: now).filter { $0 != own }
        let expired: Set<BackupID> = old.subtracting(try fallbacks(old, protected))
        var logs: [ClusterID: ExpiredLog] = [:]
        for (inventory, histories) in zip(inventories, foreign) {
            let newest: BackupID? = inventory.backups.last { $0.status == .complete }?.id
            invariant(newest.map(expired.contains) != true, "the newest backup of \(inventory.cluster) has expired")
            logs[inventory.cluster] = inventory.expiredLog(without: expired, protecting: histories)
        }
        self.expired = expired
        self.protected = protected
        isLogExpired = { logs[$0]?.contains($1, $2) == true }
    }

    /// Removes one history, or else a whole cluster with these backups.
    init(removing number: UInt64?, of inventories: [Inventory], backups: [StoredBackup], in location: String) throws {
        let found: [Inventory] = inventories.filter {
            number == nil || $0.histories.contains { $0.id.number == number }
        }
        guard found.count <= 1 else {
            throw BackupFailure(
                "several clusters in \(location) match: give \(number == nil ? "a longer ID prefix" : "--cluster")")
        }
        let history: History? = found.first?.histories.last { $0.id.number == number }
        let expired: Set<BackupID> = Set((history?.backups ?? backups).map(\.id))
        if let number,
            found.first?.backups.contains(where: { $0.status == .complete && !expired.contains($0.id) }) != true
        {
            let reason: String = history == nil ? "does not exist" : "has the only complete backups of its cluster"
            throw BackupFailure("history \(number) in \(location) \(reason): see raftctl verify")
        }
        invariant(Set(expired.map(\.cluster)).count <= 1, "backups of several clusters would be removed")
        self.expired = expired
        protected = []
        isLogExpired = { cluster, chain, _ in
            cluster == found.first?.cluster && (number == nil || chain == history?.id.log)
        }
    }
}

extension Inventory {
    /// The histories that a prune must leave alone, since they may be another writer's.
    fileprivate func protectedHistories(_ retention: Retention, own: BackupID?, now: UInt64) -> Set<History.ID> {
        let ownID: History.ID? = own.flatMap { historyIDs[$0] }
        // Both writers' backups may name one chain, and only its log then tells them apart.
        let isShared: Bool =
            backups.last?.manifest?.chain.flatMap { listing.forks[$0] } != nil
            || backups.contains { historyIDs[$0.id]?.branch ?? 0 != $0.manifest?.origin?.branch ?? 0 }
        if isShared { return Set(histories.map(\.id)) }
        guard conflict == nil else { return Set(histories.map(\.id).filter { $0 != ownID }) }
        guard retention.waitsForCopies else { return [] }
        guard let newest = backups.last(where: { ownID == nil ? $0.manifest != nil : $0.id == own }), newest.knowsChain
        else { return [] }
        let others: [History] = histories.filter { $0.id != historyIDs[newest.id] }
        return others.contains { $0.mayBeActive(beside: newest, now: now) } ? Set(others.map(\.id)) : []
    }

    /// The objects of the log that go together with these backups.
    fileprivate func expiredLog(without removed: Set<BackupID>, protecting protected: Set<History.ID>) -> ExpiredLog {
        var expired = ExpiredLog(protected: Set(protected.compactMap(\.log)))
        let remaining: [StoredBackup] = backups.filter { !removed.contains($0.id) }
        for backup in remaining { expired.keep(backup, isOnChain: historyIDs[backup.id]?.branch ?? 0 == 0) }
        for history in histories {
            guard let base = history.backups.first(where: { !removed.contains($0.id) }),
                let next = log.path(from: base.id.revision + 1, in: history.id.log).first
            else { continue }
            invariant(!expired.contains(next.chain, next.end.revision), "\(base.id) is kept, and needs \(next)")
        }
        return expired
    }
}

/// The part of a cluster's log that no kept backup continues with.
private struct ExpiredLog {
    private let protected: Set<UInt64>
    /// The oldest revision of each chain. Under `nil`, that of the backups whose chain is unknown.
    private var oldest: [UInt64?: UInt64] = [:]
    /// The newest complete backup of each chain.
    private var newest: [UInt64?: BackupID] = [:]

    init(protected: Set<UInt64>) { self.protected = protected }

    mutating func keep(_ backup: StoredBackup, isOnChain: Bool) {
        let chain: UInt64? = backup.manifest?.chain
        if chain != nil && isOnChain || backup.manifest == nil {
            oldest[chain] = min(oldest[chain] ?? .max, backup.id.revision)
        }
        if backup.status == .complete { newest[chain] = backup.id }
    }

    /// True if no backup needs the entries up to `last`, and a complete one is newer. The first backup of a chain may
    /// still run.
    func contains(_ chain: UInt64, _ last: LogIndex) -> Bool {
        guard !protected.contains(chain), min(oldest[chain] ?? .max, oldest[nil] ?? .max) >= last else { return false }
        return newest.contains { other, backup in
            // A chain's number is the time of its start.
            guard let other else { return backup.revision >= last && backup.time >= chain }
            return other > chain || other == chain && backup.revision >= last
        }
    }
}
