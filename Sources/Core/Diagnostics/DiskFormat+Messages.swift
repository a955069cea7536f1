public import Raft

extension DiskFormat {
    /// The field `format_hold` of a status.
    public static func holdNotice(_ format: UInt64, on members: [String]) -> String {
        """
        The disk format is held at \(format) by --max-format (RAFTD_MAX_FORMAT) on \(members.joined(separator: ", ")). \
        To finish the upgrade, remove the setting and restart one node at a time.
        """
    }
}

extension Trouble {
    public static func upgradeWaits(reason: String) -> Trouble {
        Trouble(
            .upgradeWaiting, .critical, "writes are rejected: \(reason).", cure: "Upgrade that member, or remove it")
    }
}
