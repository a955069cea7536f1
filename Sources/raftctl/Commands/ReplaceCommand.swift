import ArgumentParser
import Bytes
import HTTP

/// `raftctl replace`: removes a node whose disk was lost, so that it can join again with a new one.
struct ReplaceCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Takes out a member's lost disk and keeps its place for an empty one.",
        discussion: """
            Start the node as ever, with an empty directory, before or after: it takes the place, at its old address or at the one that \
            --advertise-addr says, and gets its vote back when it has caught up. Refused while the old disk answers.
            """)

    @Argument(help: "The member's id.")
    var member: String

    @OptionGroup var removal: RemovalOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = removal.request("/raft/replace", for: member)
        // Not repeatable: a second request could remove the new disk.
        _ = try client.send(request, to: .cluster, effect: .eachTime).document()
        reportDone("the place of \(member) is free for an empty node of that id")
    }
}
