import Backups
import Raft
import Replay
import StateMachine

extension RecoveryModel {
    func require(_ condition: Bool, _ message: @autoclosure () -> String) throws {
        if !condition { throw Violation(description: message()) }
    }

    /// A restore equals a journal that also has the backup that it names.
    @discardableResult
    func journal(of restored: LogWorld.Restored) throws -> Journal {
        guard restored.missing.isEmpty,
            let journal = journals.last(where: { $0.has(restored.state) && $0.has(restored.base) })
        else { throw Violation(description: "revision \(restored.state.lastApplied) is in no journal") }
        return journal
    }

    /// Names cannot show that a backup has left its chain within one segment. The replay and `verify` must then fail.
    func allowingHiddenDivergence(_ check: () throws -> Void) throws {
        do {
            try check()
        } catch let failure as ReplayFailure where mayConflict && "\(failure)".contains("the cluster's hash") {
            let verified = try at(0).repository.verify(BackupSelection()).backups
            try require(verified.contains { $0.logFailure != nil }, "verify misses that \(failure)")
        }
    }

    /// Whatever is reported as restorable restores.
    func checkReportedMoments() throws {
        let repository = Repository(MemoryStore(bucket))
        for inventory in try repository.inventories(repository.catalog()) {
            for backup in inventory.backups {
                let revision = pick(backup.id.revision...(inventory.end(after: backup)?.revision ?? backup.id.revision))
                let selection = BackupSelection(backup: backup.id.short)
                try allowingHiddenDivergence {
                    try journal(of: at(0).restore(.revision(revision), from: repository, inventory, among: selection))
                }
            }
        }
    }

    /// A prune keeps the newest backups with their log, and all of other clusters.
    func checkPrune(by world: LogWorld, in bucket: Bucket, through failing: Repository? = nil) throws {
        let repository = Repository(MemoryStore(bucket))
        let own: BackupID? = pick(0...1) == 0 ? nil : try world.backUp(to: repository)
        let before = try repository.inventories(repository.catalog())
        let cluster = world.source.instance
        guard before.contains(where: { $0.cluster == cluster && !$0.backups.isEmpty }) else { return }
        let count = pick(1...3)
        let result = Result {
            try (failing ?? repository).prune(
                Retention(count: count, days: nil), of: BackupSelection(cluster: "\(cluster)"), sparing: own, now: now)
        }
        let after = try repository.inventories(repository.catalog())
        try require(before.count == after.count, "a prune has removed a cluster")
        for (old, new) in zip(before, after) {
            let retained = old.backups.map(\.id).sorted { $0.time < $1.time }.suffix(
                old.cluster == cluster ? count : .max)
            try require(Set(retained).isSubset(of: new.backups.map(\.id)), "a prune has removed a retained backup")
            for backup in new.backups {
                let (was, end) = (old.end(after: backup)?.revision ?? 0, new.end(after: backup)?.revision ?? 0)
                try require(end >= was, "a prune has cut the log after \(backup.id)")
            }
        }
        try require(try result.get().inventories.map(\.cluster) == before.map(\.cluster), "a cluster is not named")
    }

    /// Without its log, a restore does not pass an older state for the latest.
    func checkLossOfLog(_ world: LogWorld) throws {
        let before = try? world.restore(.latest)
        bucket[.log] = [:]
        if pick(0...1) == 0 { bucket[.lists] = [:] }
        guard !hasLosses, let before, let after = try? world.restore(.latest) else { return }
        try require(after.state.lastApplied >= before.state.lastApplied, "the latest moment lacks its log")
    }

    func checkSettled() throws {
        let production = machines[0]
        if machines.count == 2 { try checkTwoWriters() }
        let inventory = try production.world.repository.inventory(of: production.world.source.instance)
        try require(inventory.conflict == nil || mayConflict || hasLosses, "a false conflict")
        if let revision = inventory.lastRevision(of: production.world.shipping?.latest.chain), inventory.conflict == nil
        {
            let restored = try production.world.restore(.revision(revision), inventory)
            try require(production.journal.has(restored.state), "the ready revision \(revision) is of another history")
        }
        if !offSite[.backups].isEmpty { try checkHasNoGap(offSite) }
        guard !hasLosses, inventory.conflict == nil else { return }
        let latest = try production.world.restore(.latest, inventory).state
        try require(
            production.journal.has(latest) && latest.lastApplied >= production.journal.writes.last?.revision ?? 0,
            "the latest moment is not production's")
        if !mayConflict { try checkHasNoGap(bucket) }
    }

    private func checkHasNoGap(_ bucket: Bucket) throws {
        for backup in try Repository(MemoryStore(bucket)).verify(BackupSelection()).backups {
            try require(backup.logFailure == nil && backup.damage.isEmpty, "false damage: \(backup.logFailure ?? "")")
        }
    }

    /// Both notice each other, a restore does not guess, and neither prunes the other.
    private func checkTwoWriters() throws {
        for machine in machines {
            try require(
                machine.world.shipping?.latest.host.hasSuffix(BackupState.conflictNote) == true,
                "no conflict is reported")
        }
        try require((try? at(0).restore(.latest)) == nil, "the latest moment is a guess")
        let first = pick(0...1)
        let (other, own) = (try at(first).backUp(), try at(1 - first).backUp())
        let result = try at(0).repository.prune(
            Retention(count: 1, days: nil), of: BackupSelection(), sparing: pick([own, nil]),
            now: now + pick([0, 86_400_000]))
        try require(result.kept.contains(other), "one copy has pruned the other")
    }
}
