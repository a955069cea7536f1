// The problems of a node that withholds its own cluster from its clients.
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

    /// The reason why a cluster of one must not serve beside the cluster of a listed peer.
    public enum Separation: Sendable {
        /// That cluster works, and has a member in this node's place.
        case member
        /// This node has no data.
        case empty
        /// This node has data, and is configured as part of that cluster.
        case divided
    }

    /// - Parameters:
    ///   - peer: a listed node, with its address.
    ///   - command: adds this node.
    public static func apart(_ name: String, _ kind: Separation, from peer: String, command: String) -> Trouble {
        let head = "\(name) serves nothing: \(peer), listed in --peers or --join, belongs to another cluster"
        let reset = "stop \(name), move its data directory away, start it again, and run"
        let alone = "restart \(name) without --peers and --join"
        switch kind {
        case .member:
            return Trouble(
                .critical, "\(head), which is working and counts \(name) as a member.",
                cure: """
                    To return to that cluster, \(reset) raftctl replace \(name) against a member. To keep this \
                    node's data instead, stop the members of that cluster, or \(alone) at an address of its own
                    """)
        case .empty:
            return Trouble(
                .critical, "\(head), and \(name) has no data.",
                cure: """
                    To add it to that cluster, run \(command) against a member. To form a new one, start all empty \
                    nodes with the same --peers. To run it alone, \(alone)
                    """)
        case .divided:
            return Trouble(
                .critical, "\(head), and \(name) has data of its own.",
                cure: """
                    To keep that cluster's data, \(reset) \(command) against a member. To keep this node's data, \
                    do that to the other nodes instead, or \(alone)
                    """)
        }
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
