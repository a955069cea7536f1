import Bytes

extension Trouble {
    private static let shipperRemedy: String = """
        Check the log of the shipper (journalctl -u raftd-backup-follow); if it was disabled on purpose: \
        raftctl backup --unschedule
        """

    static var conflictingHistories: Trouble {
        Trouble(
            .backupConflict, .degraded,
            "two copies of this cluster have written conflicting histories to its backup repository.",
            cure: "Stop the backups of the wrong copy, such as a staging machine, and run raftctl verify")
    }

    /// - Parameters:
    ///   - since: Unix time in milliseconds.
    ///   - interval: in milliseconds.
    public static func backupOverdue(since: UInt64, interval: UInt64) -> Trouble {
        let (time, period) = (UTCTime.text(milliseconds: since), Printable.duration(seconds: Double(interval) / 1000))
        return Trouble(
            .backupOverdue, .degraded,
            "no scheduled backup has succeeded since \(time), and one is due every \(period).",
            cure:
                "Check the log of the backup job (journalctl -u raftd-backup); if it was disabled on purpose: raftctl backup --unschedule"
        )
    }

    /// - Parameter since: Unix time in milliseconds.
    public static func backupLagging(since: UInt64) -> Trouble {
        Trouble(
            .backupLagging, .degraded,
            "continuous backup is lagging: writes after \(UTCTime.text(milliseconds: since)) are not shipped.",
            cure: shipperRemedy)
    }

    /// - Parameter since: Unix time in milliseconds.
    public static func logWithoutBackup(since: UInt64) -> Trouble {
        Trouble(
            .backupLagging, .degraded,
            "the log shipped since \(UTCTime.text(milliseconds: since)) cannot be restored until a backup succeeds.",
            cure: shipperRemedy)
    }
}
