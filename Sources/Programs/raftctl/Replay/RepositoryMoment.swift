import Backups
import Console
import Replay
import StateMachine

/// The moment of a repository that a restore or an export reads.
struct RepositoryMoment {
    enum Source {
        case backup(StoredBackup)
        case replayed(ReplayedBackup)
    }

    let source: Source
    let inventory: Inventory
    /// False if the user has asked for a moment that may be an earlier one.
    private let isLatest: Bool
    private let repository: Repository

    /// - Parameter goal: `nil` for the backup that `selection` chooses, or else for the latest moment.
    init(of repository: Repository, _ selection: BackupSelection, at goal: ReplayGoal?, memory: MemoryBudget) throws {
        func replay(to goal: ReplayGoal, _ inventory: Inventory) throws -> Source {
            .replayed(
                try ReplayedBackup(at: goal, from: ReplaySource(repository, inventory, selection, memory: memory)))
        }
        self.repository = repository
        isLatest = goal ?? .latest == .latest && !selection.choosesBackup
        if let goal {
            let catalog: Catalog = try repository.catalog()
            let newest: StoredBackup = try selection.newest(of: catalog, in: repository.location)
            inventory = try repository.inventory(of: newest.id.cluster, catalog)
            source = try replay(to: goal, inventory)
            return
        }
        let (backup, inventory) = try repository.choose(selection)
        self.inventory = inventory
        guard isLatest, inventory.hasLog(after: backup) else {
            if let end = inventory.end(after: backup) {
                Console.complain("the repository can also restore the moments up to \(end): use --at or --revision")
            }
            source = .backup(backup)
            return
        }
        do {
            source = try replay(to: .latest, inventory)
        } catch let failure as ReplayFailure {
            throw ToolFailure(
                "\(failure). Choose a moment with --revision, or the backup without its log with --backup \(backup.id.short)"
            )
        }
    }

    /// The tokens of the repository's newest state; `nil` if `restored` has them.
    func laterTokens(than restored: any RestoreSource) throws -> TokenReplay? {
        guard !isLatest, let base = restored.id else { return nil }
        let (tokens, obstacles) = try repository.newestTokens(since: restored.state, from: base, inventory)
        StandardIO.endProgress()
        if let obstacle = obstacles.first {
            Console.complain(
                "warning: the newest changes of tokens cannot all be read (\(obstacle)): check raftctl token list")
        }
        return tokens
    }
}
