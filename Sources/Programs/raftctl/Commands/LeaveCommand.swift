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
        let before = try members(on: client)
        // With the member's number, a late copy of the request removes no later member with the same name.
        let request = removal.request("/raft/leave", for: member, id: before?.memberID(of: member))
        do throws(ToolFailure) {
            _ = try client.send(request, to: .cluster, effect: .independent).document()
        } catch {
            // An earlier attempt may have succeeded although its response was lost.
            guard error.status == ToolExit.outcomeUnknown, hasLeft(since: before, on: client) else { throw error }
        }
        reportDone("\(member) is no member any more")
    }

    /// The status that decides which member is meant; `nil` if the nodes do not reveal one.
    private func members(on client: ClusterClient) throws(ToolFailure) -> NodeStatus? {
        switch client.nodes.firstStatus(from: client.endpoints, where: { $0.leaderID != nil }) {
        case .success(let status):
            // discarded: the leave needs no route to the leader's address
            return (try? client.leaderStatus(startingAt: status)) ?? status
        case .failure(let failure):
            guard failure.status == ToolExit.unavailable else { return nil }
        }
        // That lookup gives a node one second, which a slow link exceeds. A request has the whole timeout.
        do throws(ToolFailure) {
            let request = HTTPClientRequest(.get, "/raft/status")
            return NodeStatus(.success(try client.send(request, to: .cluster, effect: .none)))
        } catch {
            if error.status == ToolExit.unavailable { throw error }
            return nil
        }
    }

    /// True if a node reports that the member has been removed.
    private func hasLeft(since before: NodeStatus?, on client: ClusterClient) -> Bool {
        let answer = client.nodes.firstStatus(from: client.endpoints) { $0.leaderID != nil }
        guard case .success(let status) = answer, before?.hasMember(calledBy: member) != false,
            status.number("commit_index") >= before?.number("commit_index") ?? 0
        else { return false }
        guard let memberID = before?.memberID(of: member), let present = status.memberIDs else {
            return !status.hasMember(calledBy: member)
        }
        return !present.members.contains { $0.value.uint64 == memberID }
    }
}

/// The options of commands that take a disk out.
struct RemovalOptions: ParsableArguments {
    @Flag(
        help:
            "Proceed even if some heap contents are not on a majority of the other members. Contents that only this disk has are lost."
    )
    var loseCopies = false

    func request(_ path: String, for member: String, id: UInt64? = nil) -> HTTPClientRequest {
        var fields = JSONObject()
        fields["node_id"] = .string(member)
        if let id { fields["member_id"] = JSONValue(id) }
        if loseCopies { fields["lose_copies"] = true }
        return .json(.post, path, JSONValue.object(fields).encoded)
    }
}
