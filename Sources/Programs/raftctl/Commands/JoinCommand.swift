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

    @Flag(
        help:
            "Keep the node a learner, which replicates all data but does not vote. A voter stays a voter, and the exit status is then 3."
    )
    var asLearner = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard HostPort(address) != nil else { throw ValidationError("`\(address)` is not host:port") }
    }

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest.administration(
            "/raft/join",
            ["node_id": .string(nodeID), "addr": .string(address), "as_learner": .bool(asLearner)])
        _ = try client.send(request, to: .cluster, effect: .independent).document()
        let result: String = "\(nodeID) is a member at \(address)"
        guard asLearner, let role = votingRole(on: client) else { return reportDone(result) }
        throw ToolFailure(
            """
            \(result), but \(role), because --as-learner does not demote a member. To make it a learner, run \
            raftctl leave \(nodeID), and then repeat this command
            """, ToolExit.compareFailed)
    }

    /// The rest of a sentence if the node votes or is about to; `nil` for a learner, or if the cluster does not say.
    private func votingRole(on client: ClusterClient) -> String? {
        // discarded: the join has succeeded
        guard let status = try? client.leaderStatus(), status.hasMember(calledBy: nodeID) else { return nil }
        guard status.learners.contains(nodeID) else { return "stays a voter" }
        let isPromoted = status.document["promoting"]?.array?.contains(.string(nodeID)) == true
        return isPromoted ? "still becomes a voter" : nil
    }
}
