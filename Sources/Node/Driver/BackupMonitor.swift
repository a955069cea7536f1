import Diagnostics
import StateMachine

/// Decides what the leader logs about backups: each notice once, not at every check.
struct BackupMonitor {
    static let intervalMilliseconds: UInt64 = 60_000

    private var hasReportedNone: Bool = false
    private var reportedTrouble: Trouble?

    /// - Parameter now: Unix time in milliseconds.
    /// - Returns: the line to log, if there is news.
    mutating func check(_ backups: BackupState, now: UInt64) -> (level: Report.Level, message: String)? {
        let trouble: Trouble? = backups.troubles(now: now).first
        defer { reportedTrouble = trouble }
        if let trouble { return trouble == reportedTrouble ? nil : (.warning, trouble.description) }
        guard backups == BackupState(), !hasReportedNone else { return nil }
        hasReportedNone = true
        return (.info, "no backup of this cluster is recorded: see docs/operations/backup.md")
    }
}

extension BackupState {
    /// - Parameter now: Unix time in milliseconds.
    func troubles(now: UInt64) -> [Trouble] {
        let overdue: Trouble? = schedule.flatMap {
            $0.isOverdue(at: now) ? .backupOverdue(since: $0.since, interval: $0.interval) : nil
        }
        return [conflictTrouble, overdue, shippingTrouble(now: now)].compactMap(\.self)
    }
}
