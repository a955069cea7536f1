import Raft
public import StateMachine

extension Repository {
    /// The newest tokens of the cluster, for the restore of an earlier moment. It reads past damage and gaps.
    /// - Parameter state: of that moment, which is `base` or was replayed from it.
    /// - Returns: also the reasons why a later change of the tokens may be missing.
    public func newestTokens(since state: StateMachine, from base: BackupID, _ inventory: Inventory) throws
        -> (tokens: TokenReplay, obstacles: [String])
    {
        var damage: [DamagedObject] = []
        for backup in inventory.backups(since: base).reversed() {
            let start: StateMachine? = try Self.noting(&damage) {
                backup.id == base ? state : try self.state(of: backup.id, backup.manifest, keepsOnlyHeaps: true)
            }
            guard let start else { continue }
            var tokens: TokenReplay = TokenReplay(after: start)
            var obstacles: [String] = []
            let reader: LogReader = LogReader(after: backup, start, in: self, inventory, then: nil)
            repeat {
                let end: LogReader.End = try reader.read { page, first in
                    for entry in page.entries where entry.index >= first { tokens.apply(entry) }
                    return true
                }
                if case .gap(let reason) = end { obstacles.append(reason) }
            } while try reader.skipGap()
            let isCovered: Bool = inventory.backups(since: backup.id).allSatisfy { $0.id.revision <= tokens.lastIndex }
            return (tokens, obstacles + (isCovered ? [] : damage.map(\.description)))
        }
        return (TokenReplay(after: state), damage.map(\.description))
    }
}
