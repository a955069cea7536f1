public import DataFiles

// The problems of a node that withholds its own cluster from its clients.
extension Trouble {
    /// - Parameters:
    ///   - progress: the result of its last attempt with `--join`; `nil` with `--auto-join`.
    ///   - command: adds the node.
    public static func waitsToJoin(_ name: String, progress: String?, command: String) -> Trouble {
        let flag = progress == nil ? "--auto-join" : "--join"
        return Trouble(
            .notMember, of: [name], .critical,
            "\(name) has \(flag) and no data, so it serves nothing until it has joined\(progress.map { ": \($0)" } ?? "").",
            cure: "If this persists, run \(command) against a member. To run it alone, restart it without \(flag)")
    }

    /// - Parameter command: adds this node.
    public static func apart(_ name: String, _ conflict: PeerConflict, command: String) -> Trouble {
        let head = apartHead(name, conflict)
        let choice = "Find out which cluster has your data. To keep this node's,"
        let reset =
            "To keep that cluster's instead, stop \(name), move its data directory away, start it again, and run"
        let alone = "restart \(name) without --peers and --join"
        switch conflict.kind {
        case .member:
            return Trouble(
                .notMember, of: [name], .critical, "\(head), which counts \(name) as a member.",
                cure: """
                    \(choice) stop the members of that cluster or give \(name) an address of its own, and \(alone). \
                    \(reset) raftctl replace \(name) against a member
                    """)
        case .empty, .founder:
            return Trouble(
                .notMember, of: [name], .critical, "\(head), and \(name) has no data.",
                cure: """
                    To add it to that cluster, run \(command) against a member. To form a new one, start all empty \
                    nodes with the same --peers. To run it alone, \(alone)
                    """)
        case .divided:
            return Trouble(
                .notMember, of: [name], .critical, "\(head), and \(name) has data of its own.",
                cure: """
                    \(choice) give the other nodes empty data directories and add them with raftctl join, or \(alone). \
                    \(reset) \(command) against a member
                    """)
        }
    }

    /// The same for a node with data, if the other cluster stores none.
    public static func apartFromUnused(_ name: String, _ conflict: PeerConflict) -> Trouble {
        Trouble(
            .notMember, of: [name], .critical, "\(apartHead(name, conflict)), which has no data.",
            cure: """
                Keep the directory of \(name). Stop all members of that cluster, start them with empty data \
                directories, and add each with raftctl join against \(name). To run it alone, restart \(name) without \
                --peers and --join
                """)
    }

    private static func apartHead(_ name: String, _ conflict: PeerConflict) -> String {
        """
        \(name) serves nothing: \(conflict.nodeID) at \(conflict.address), listed in --peers or --join, belongs to \
        another cluster
        """
    }

    /// The reason why a node waits for a listed peer.
    public enum AwaitedPeer: String, Sendable {
        case hadCluster = "belonged to another cluster when it last responded"
        case wasStarting = "has reported that it is starting, and may have data"
        case mayHaveData = "has not reported that it is empty"
    }

    public static func awaitsPeer(_ name: String, at address: String, _ peer: AwaitedPeer) -> Trouble {
        Trouble(
            .notMember, of: [name], .critical,
            "\(name) serves nothing: it waits for \(address), listed in --peers or --join, which \(peer.rawValue).",
            cure: awaitedPeerCure)
    }

    /// The remedy for a node that waits for a listed peer.
    public static let awaitedPeerCure: String = """
        Make sure that the peer runs and is reachable. Only if it is gone for good, remove it from --peers and --join \
        on each node that waits for it, and restart them: any data that it has is then abandoned
        """

    public static func renamed(_ name: String, from former: String, command: String) -> Trouble {
        Trouble(
            .notMember, of: [name], .critical,
            "\(name) is empty, and has the address and the --data-dir of the member \(former), so it serves nothing.",
            cure: """
                Restart it with --node-id \(former). To rename that member, run raftctl leave \(former) and then \
                \(command) against another member. If that cluster is gone, move the directory cluster-\(former) \
                out of --data-dir, and restart
                """)
    }
}
