import ArgumentParser
import Bytes
import HTTP

/// `raftctl join`: adds a running node to the cluster, or changes a member's address.
struct JoinCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Adds a running node to the cluster.",
        discussion: """
            The node must be running, reachable at the address, and without data of its own. It joins as a learner, \
            and is promoted to voter once it has caught up. This is the same as POST /raft/join.
            """)

    @Argument(help: "The node's ID.")
    var nodeID: String

    @Argument(help: ArgumentHelp("The node's advertised cluster address.", valueName: "host:port"))
    var address: String

    @Flag(help: "Keep the node a learner, which replicates all data but does not vote.")
    var asLearner = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard HostPort(address) != nil else { throw ValidationError("`\(address)` is not host:port") }
    }

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest.administration(
            "/raft/join",
            ["node_id": .string(nodeID), "addr": .string(address), "as_learner": .bool(asLearner)])
        _ = try client.send(request, to: .cluster, effect: .once).document()
        reportDone("\(nodeID) is a member at \(address)")
    }
}
