import Bytes

extension Trouble {
    public static func archivingStopped(reason: String, isFull: Bool = false) -> Trouble {
        Trouble(
            .archivingStopped, isFull ? .critical : .degraded,
            "conversations cannot be archived, so memory \(isFull ? "is full" : "will fill"): \(reason).",
            cure:
                "Add disk space and raise --max-contents-size, delete conversations, or run raftctl transfer to a member that has space; archiving resumes automatically"
        )
    }

    /// - Parameter percent: of `--max-contents-size`, or of the space that the disk has left for contents if that is less.
    public static func archiveFills(_ name: String, percent: Int) -> Trouble {
        Trouble(
            .archiveLimit, of: [name], .degraded,
            "archived conversations and heaps use \(percent) % of their disk space on \(name).",
            cure: "Delete some, or add disk space and raise --max-contents-size")
    }

    /// - Parameter silent: the members that may have the packs.
    public static func archiveLost(of sessions: [[UInt8]], silent: [String]) -> Trouble {
        let names = sessions.prefix(10).map { Printable.text(String(decoding: $0, as: UTF8.self)) }
        let list = (names + (sessions.count > 10 ? ["…"] : [])).joined(separator: ", ")
        let remedy = "copy the files of a backup into contents/ of any member, or delete the conversations"
        return Trouble(
            .archiveLost, .critical,
            "archived entries of \(sessions.count) conversation\(sessions.count == 1 ? "" : "s") (\(list)) are on no reachable member.",
            cure: silent.isEmpty
                ? "To fix this, \(remedy)"
                : "Restart \(silent.joined(separator: ", ")); if that does not bring them back, \(remedy)")
    }
}
