import ArgumentParser
import Bytes
import Console

/// `raftctl members`: shows the cluster configuration of the leader.
struct MembersCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "Lists the members of the cluster and their roles.",
        discussion: "Exit status 69 if no node responds.")

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let status = try client.leaderStatus()
        switch cluster.output {
        case .table:
            Console.say(MemberTable(status).text)
            Console.say("cluster \(status.clusterID) \(summary(of: status, client))")
        case .json: Console.say(MemberTable(status).json)
        }
    }

    /// States the fault tolerance only of a healthy cluster.
    private func summary(of status: NodeStatus, _ client: ClusterClient) -> String {
        guard status.leaderID != nil else { return "has no leader: run raftctl status" }
        guard case .success(let health) = client.pollHealth() else {
            return "did not report its health: run raftctl status"
        }
        guard health.status == .healthy else { return "is \(health.status.rawValue): run raftctl status" }
        let count: UInt64 = min(status.number("fault_tolerance"), health.number("fault_tolerance"))
        return "tolerates the loss of \(count == 0 ? "no node" : count == 1 ? "1 node" : "\(count) nodes")"
    }
}

/// A table of members, one row each.
private struct MemberTable {
    private let status: NodeStatus
    private let rows: [Row]

    private struct Row {
        let id: String?
        let address: String
        let isLearner: Bool
        let isLeader: Bool
        let client: String?
    }

    init(_ status: NodeStatus) {
        self.status = status
        let named = status.memberAddresses
        let clients = Dictionary(status.clientAddresses.map { ($0.id, $0.endpoint.description) }) { first, _ in first }
        let nameless = status.peers.filter { peer in !named.contains { $0.address == peer } }
        rows =
            named.map { id, address in
                Row(
                    id: id, address: address, isLearner: status.learners.contains(id), isLeader: id == status.leaderID,
                    client: clients[id])
            }
            + nameless.map {
                Row(id: nil, address: $0, isLearner: status.learners.contains($0), isLeader: false, client: nil)
            }
    }

    var text: String {
        TextTable(
            [["NODE", "CLUSTER ADDRESS", "MEMBER AS", "LEADS", "CLIENT ADDRESS"]]
                + rows.map {
                    [
                        $0.id ?? "?", $0.address, $0.isLearner ? "learner" : "voter", $0.isLeader ? "yes" : "-",
                        $0.client ?? "-",
                    ]
                }
        ).text
    }

    var json: String {
        var document = JSONObject()
        document["cluster_id"] = status.document["cluster_id"] ?? .null
        document["leader_id"] = status.document["leader_id"] ?? .null
        document["fault_tolerance"] = JSONValue(status.number("fault_tolerance"))
        document["members"] = .array(
            rows.map { row in
                var member = JSONObject()
                member["node_id"] = row.id.map { .string($0) } ?? .null
                member["address"] = .string(row.address)
                member["is_learner"] = .bool(row.isLearner)
                member["client_address"] = row.client.map { .string($0) } ?? .null
                return .object(member)
            })
        return JSONValue.object(document).text
    }
}
