import Raft
public import Replay
public import StateMachine

extension Inventory {
    /// The selected backups from which a replay to a goal can begin, the best first.
    /// - Parameter live: of the running cluster, if the replay continues there.
    /// - Throws: if it would have to choose between conflicting histories.
    public func bases(for goal: ReplayGoal, among selection: BackupSelection, live: LogHead? = nil) throws
        -> [StoredBackup]
    {
        let earlier: [StoredBackup] = backups(among: selection, live: live).reversed().filter {
            goal.includes(RestorePoint(revision: $0.id.revision, time: $0.id.time))
        }
        if live == nil, !selection.namesBackup, goal == .latest || areInConflict(earlier), let conflict {
            throw BackupFailure(conflict)
        }
        func reachesGoal(_ backup: StoredBackup) -> Bool {
            guard backup.knowsChain else { return goal == .revision(backup.id.revision) }
            let end: RestorePoint = end(after: backup) ?? RestorePoint(revision: backup.id.revision, time: 0)
            if let live, live.firstIndex <= end.revision + 1 { return true }
            return switch goal {
            case .revision(let revision): revision <= end.revision
            case .time(let time): time <= end.time
            case .latest: backup.id == earlier[0].id || end.revision > earlier[0].id.revision && !earlier[0].knowsChain
            }
        }
        return earlier.filter(reachesGoal) + earlier.filter { !reachesGoal($0) }
    }

    /// The selected backups, without those that a copy of the running cluster has written.
    public func backups(among selection: BackupSelection, live: LogHead? = nil) -> [StoredBackup] {
        let foreign: [History.ID] = rivals(of: live?.shipping.map { History.ID(chain: $0.latest.chain) })
        return backups.filter { selection.includes($0.id) && historyIDs[$0.id].map(foreign.contains) != true }
    }

    /// A backup and those after it, without those that a copy of its cluster has written.
    func backups(since first: BackupID) -> [StoredBackup] {
        let foreign: [History.ID] = rivals(of: historyIDs[first])
        // An unfinished backup is not listed.
        let start: Int? =
            backups.firstIndex { $0.id == first } ?? backups.firstIndex { $0.id.revision > first.revision }
        return backups[(start ?? backups.count)...].filter { historyIDs[$0.id].map(foreign.contains) != true }
    }

    /// True if writes after a backup were shipped, whether or not they can still be replayed.
    public func hasLog(after backup: StoredBackup) -> Bool {
        end(after: backup) != nil || loss(after: backup) != nil
            || lastShipped(after: backup.id)?.revision ?? 0 > backup.id.revision
            || log.run(after: backup.id.revision, in: historyIDs[backup.id]?.log, ignoring: chains(unrelatedTo: backup))
                != nil
    }

    /// True if two of the backups belong to conflicting histories.
    public func areInConflict(_ backups: [StoredBackup]) -> Bool {
        let ids: Set<History.ID> = Set(backups.compactMap { historyIDs[$0.id] })
        return ids.contains { !ids.isDisjoint(with: rivals(of: $0)) }
    }

    /// The largest state that a replay from a backup to a goal meets, in bytes, as far as the log shows it.
    public func stateBytes(from backup: StoredBackup, to goal: ReplayGoal) -> UInt64 {
        let needed = log.path(from: backup.id.revision + 1, in: historyIDs[backup.id]?.log).prefix {
            goal.includes(RestorePoint(revision: $0.indexes.lowerBound, time: $0.times.lowerBound))
        }
        let own: UInt64? = backup.manifest.map {
            MemoryBudget.stateBytes(
                snapshotBytes: $0.snapshotSize, keyCount: $0.keyCount, sessionCount: $0.sessionCount ?? 0)
        }
        return max(own ?? 0, needed.map(\.stateBytes).max() ?? 0)
    }

    /// The last moment of a backup's history that is known to have been shipped, to any repository.
    public func lastShipped(after backup: BackupID) -> RestorePoint? {
        histories.first { $0.id == historyIDs[backup] && $0.id.log != nil }?.shipped
    }

    /// The chains that do not follow a backup, so that their entries are no sign of a gap.
    func chains(unrelatedTo backup: StoredBackup) -> Set<UInt64> {
        guard let id = historyIDs[backup.id], backup.knowsChain else { return [] }
        let ended: [History] = histories.filter { id.log == nil && $0.shipped.time <= backup.id.time }
        return Set((rivals(of: id) + ended.map(\.id)).compactMap(\.log))
    }

    /// The reason why the log after a backup ends early; `nil` if nothing shows that it does.
    ///
    /// A copy of a repository in use lacks the newest segments, so only those count that a backup knows of.
    func loss(after backup: StoredBackup) -> String? {
        guard let chain = historyIDs[backup.id]?.log else { return nil }
        if let fork = listing.forks[chain] {
            return """
                two copies of the cluster have shipped different entries at revision \(fork). If the shipper does not \
                begin a new history, run raftctl backup --unschedule
                """
        }
        let lists: [SegmentList] = listing.lists.filter { $0.chain == chain }
        guard let newest = backups(of: chain).last?.manifest?.origin, newest.chainStart > 0 else { return nil }
        let stored: LogIndex = log.runs.last { $0.chain == chain }?.end.revision ?? 0
        let shipped: LogIndex = lists.isEmpty ? .max : lists.compactMap(\.end?.revision).max() ?? 0
        guard stored < newest.shipped.revision, max(shipped, newest.shipped.revision) > backup.id.revision else {
            return nil
        }
        return "the log that was shipped after backup \(backup.id.short) is missing from the folder \(Folder.log)"
    }
}
