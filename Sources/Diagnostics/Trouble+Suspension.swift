extension Trouble {
    /// A member has lost its disk, and has acknowledged writes in a cluster of its own since.
    /// - Parameter file: the name of the file that marks its data directory.
    public static func suspended(_ name: String, file: String) -> Trouble {
        Trouble(
            .critical,
            """
            \(name) is a member of another cluster, and has started a cluster of its own after its data directory was \
            lost. It serves nothing, and keeps the writes that it has acknowledged since.
            """,
            cure: """
                To rejoin, stop it, move its data directory away, start it with --join, and run raftctl replace \
                \(name) against another member. To read those writes, delete the file \(file) in that directory, and \
                start it at another --cluster-port
                """)
    }
}
