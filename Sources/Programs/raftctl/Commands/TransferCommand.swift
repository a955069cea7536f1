import ArgumentParser
import Bytes
import HTTP

/// `raftctl transfer`: transfers leadership.
struct TransferCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer",
        abstract: "Transfers leadership to another voter, without waiting for an election timeout.")

    @Argument(help: "The ID of the voter that becomes the leader.")
    var nodeID: String

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest.administration("/raft/transfer", ["to": .string(nodeID)])
        _ = try client.send(request, to: .cluster, effect: .independent).document()
        reportDone("\(nodeID) leads")
    }
}
