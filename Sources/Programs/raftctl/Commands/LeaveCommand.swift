import ArgumentParser
import Bytes
import HTTP

/// `raftctl leave`: removes a member.
struct LeaveCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave", abstract: "Removes a member from the cluster, whether or not it is running.",
        discussion: """
            Fails if the member is the last voter, or if the remaining reachable voters would not form a majority. The \
            node keeps its data directory, and raftctl join can add it again as it is.
            """)

    @Argument(help: "The member's ID or cluster address.")
    var member: String

    @OptionGroup var removal: RemovalOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        do throws(ToolFailure) {
            let request = removal.request("/raft/leave", for: member)
            _ = try client.send(request, to: .cluster, effect: .once).document()
        } catch {
            // An earlier attempt may have succeeded although its response was lost.
            guard error.status == ToolExit.outcomeUnknown, client.knows(isGone: member) else { throw error }
        }
        reportDone("\(member) is no member any more")
    }
}

/// The options of commands that take a disk out.
struct RemovalOptions: ParsableArguments {
    @Flag(
        help:
            "Proceed even if some heap contents are not on a majority of the other members. Contents that only this disk has are lost."
    )
    var loseCopies = false

    func request(_ path: String, for member: String) -> HTTPClientRequest {
        // Releases before 0.4 refuse the field.
        .administration(
            path, loseCopies ? ["node_id": .string(member), "lose_copies": true] : ["node_id": .string(member)])
    }
}
