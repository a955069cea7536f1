import ArgumentParser

/// `raftctl replace`: removes a node whose disk was lost, so that it can join again with a new one.
struct ReplaceCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Prepares a member that has lost its disk to rejoin with an empty one.",
        discussion: """
            Before or after this command, start the node as usual with an empty data directory. It rejoins at its old \
            address or at its --advertise-addr, and becomes a voter again once it has caught up. Fails while the node \
            with the old disk is reachable.
            """)

    @Argument(help: "The member's ID.")
    var member: String

    @OptionGroup var removal: RemovalOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = removal.request("/raft/replace", for: member)
        // Not repeatable: a second request could remove the new disk.
        _ = try client.send(request, to: .cluster, effect: .eachTime).document()
        reportDone("\(member) can now rejoin with the same node ID and an empty data directory")
    }
}
