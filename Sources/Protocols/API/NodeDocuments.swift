public import Diagnostics
import HTTP

/// The bodies of all responses in which a node describes itself, for callers without a server.
public struct NodeDocuments {
    /// `/raft/status`, `/raft/report` and `/v1/cluster`, in JSON.
    public let status, report, cluster: [UInt8]
    /// `/readyz`, as text.
    public let readiness: [UInt8]

    /// - Parameter reportsOfPeers: in the order of `node.status.peers`; `nil` for an unreachable member.
    public init(_ node: NodeState, reportsOfPeers: [[UInt8]?]) {
        status = Status.response(node).body
        report = MemberReport.response(node).body
        cluster = ClusterHealth(node, answers: reportsOfPeers).response.body
        readiness = Health.ready(node).body
    }
}
