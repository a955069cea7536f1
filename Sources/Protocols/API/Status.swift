import Bytes
public import Diagnostics
public import HTTP
import Raft
import StateMachine

/// `GET /raft/status`.
enum Status {
    @Sendable static func response(_ node: NodeState) -> HTTPResponse {
        let status = node.status
        let members = status.configuration.members
        let body = [UInt8].object(reserving: 1024) { json in
            json.pair("node_id", status.nodeID)
            json.pair("role", status.roleName)
            json.pair("term", status.term)
            json.pair("leader_id", optional: status.leaderID)
            json.pair("commit_index", status.commitIndex)
            json.pair("last_applied", status.lastApplied)
            json.pair("log_length", status.lastLogIndex)
            json.list("peers", members.filter { $0.nodeID != status.nodeID }.map(\.address))
            json.pair("peer_addrs") { json in
                for member in members { if let nodeID = member.nodeID { json.pair(named: nodeID, member.address) } }
            }
            json.pair("member_ids") { json in
                for member in status.committedMembers {
                    json.key(member.name)
                    json.value(UInt64(member.number))
                }
            }
            json.list("learners", members.filter(\.isLearner).map(\.name))
            json.list("promoting", members.filter(\.isToBePromoted).map(\.name))
            json.pair("is_learner", status.isLearner)
            json.pair("cluster_id", optional: status.clusterID == .none ? nil : status.clusterID.description)
            json.pair("first_log_index", status.firstLogIndex)
            json.pair("snapshot_index", status.snapshotIndex)
            json.pair("fault_tolerance", UInt64(status.faultTolerance))
            json.pair("client_addrs") { json in
                for (nodeID, address) in node.clientAddresses { json.pair(named: nodeID, address) }
            }
            json.pair("removed", status.isRemoved)
            json.pair("not_ready", optional: status.isReady ? nil : status.reason)
            // The last comparison of the members' state hashes: its position, this node's hash, and the members known to differ.
            json.pair("replica_hash") { json in
                json.pair("index", node.comparison.index)
                json.pair("hash", optional: node.comparison.hash?.description)
                json.pair("mismatch", node.comparison.isMismatch)
                json.list("convicted", node.comparison.corruptMembers)
            }
            json.pair("version", Version.current)
            json.pair("log_format", status.diskFormat.rawValue)
            json.pair("held_format", status.heldFormat) { format, json in json.value(format.rawValue) }
            json.pair(
                "format_hold",
                optional: status.heldFormat.map { DiskFormat.holdNotice($0.rawValue, on: [status.nodeID]) })
        }
        return .json(.ok, body)
    }
}

extension MemberReport {
    /// `GET /raft/report`.
    @Sendable static func response(_ node: NodeState) -> HTTPResponse {
        .json(.ok, JSONValue.object(MemberReport(node).document).encoded)
    }

    /// The same from a node that is still reading its log.
    public static func starting(_ nodeID: String, _ progress: String) -> HTTPResponse {
        .json(.ok, document(starting: nodeID, progress: progress).encoded)
    }
}

extension ClusterHealth {
    /// `GET /v1/cluster`.
    public var response: HTTPResponse { .json(.ok, document.encoded) }
}
