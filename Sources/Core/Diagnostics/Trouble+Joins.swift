// The problems of a node that withholds an empty cluster from its clients.
extension Trouble {
    /// - Parameters:
    ///   - progress: the result of its last attempt with `--join`; `nil` with `--auto-join`.
    ///   - command: adds the node.
    public static func waitsToJoin(_ name: String, progress: String?, command: String) -> Trouble {
        let flag = progress == nil ? "--auto-join" : "--join"
        return Trouble(
            .critical,
            "\(name) has \(flag) and no data, so it serves nothing until it has joined\(progress.map { ": \($0)" } ?? "").",
            cure: "If this persists, run \(command) against a member. To run it alone, restart it without \(flag)")
    }

    public static func renamed(_ name: String, from former: String, command: String) -> Trouble {
        Trouble(
            .critical,
            "\(name) is empty, and has the address and the --data-dir of the member \(former), so it serves nothing.",
            cure: """
                Restart it with --node-id \(former). To rename that member, run raftctl leave \(former) and then \
                \(command) against another member. If that cluster is gone, move the directory cluster-\(former) \
                out of --data-dir, and restart
                """)
    }
}
