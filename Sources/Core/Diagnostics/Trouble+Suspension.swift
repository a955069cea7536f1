import DataFiles

extension Trouble {
    /// A member has lost its disk and formed a second cluster, to which this node belongs.
    public static func suspended(_ name: String) -> Trouble {
        Trouble(
            .suspended, of: [name], .critical,
            """
            \(name) is in a second cluster, which a member of another cluster started after its data directory was \
            lost. It serves nothing, and keeps the writes that it has acknowledged since.
            """,
            cure: """
                The file \(SuspensionFile.path) marks the directory; to read or keep its writes, see \
                docs/reference/cluster.md, "A suspended node". If the other cluster has your data, stop \(name), move \
                its data directory away, and start it with --join; if it was a member, run raftctl replace \(name) \
                against another member
                """)
    }

    /// This problem as the real cluster reports it, which keeps serving.
    var degraded: Trouble { Trouble(kind, of: members, .degraded, message, cure: cure) }
}
