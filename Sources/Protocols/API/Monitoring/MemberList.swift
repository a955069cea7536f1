import Bytes
public import Diagnostics
public import HTTP
import Raft
public import ReplicaTypes

/// The addresses of the members, from which clients and Prometheus follow joins and leaves.
public struct MemberList {
    private let status: ReplicaStatus

    /// - Throws: 503 unless the node is a member, so that its clients keep the list that they have.
    public init(_ status: ReplicaStatus, _ standing: ReplicaStanding) throws(APIError) {
        if let withdrawal = standing.withdrawal { throw .unavailable(withdrawal) }
        guard !status.isRemoved, status.clusterID != .none, standing.member != 0 else {
            throw .unavailable("this node is not a member of a cluster; use another node")
        }
        self.status = status
    }

    /// The header that tells a client when to ask again. It is equal on all nodes that know the same addresses.
    public var header: HTTPHeader { HTTPHeader("Raftd-Members", tag) }

    private var tag: String {
        var hash = FNV1a()
        hash.add(status.clusterID.description.utf8)
        for member in status.configuration.members {
            for text in [member.name, member.address, clientAddress(of: member) ?? ""] { hash.add(text.utf8) }
        }
        return String(hash.value, radix: 36)
    }

    private func clientAddress(of member: Member) -> String? {
        status.clientAddresses.first { $0.nodeID == member.nodeID }?.address
    }

    /// `GET /v1/members`.
    public var response: HTTPResponse {
        let body = [UInt8].object { json in
            json.pair("cluster_id", status.clusterID.description)
            json.pair("node_id", status.nodeID)
            json.pair("tag", tag)
            json.pair("index", status.lastApplied)
            json.list("members", status.configuration.members) { member, json in
                json.pair("node_id", member.name)
                json.pair("address", member.address)
                json.pair("client_address", clientAddress(of: member)) { $1.value($0) }
                json.pair("votes", !member.isLearner)
            }
        }
        return .json(.ok, body)
    }

    /// `GET /v1/members/prometheus`, in the format of Prometheus's HTTP service discovery. It names no scheme, so that
    /// a token is never sent without the TLS that Prometheus is configured with.
    /// - Parameters:
    ///   - own: this node's client address, which a standalone node does not publish.
    ///   - isLoopback: tells whether a host is a loopback address.
    public func targets(ofClientPorts: Bool, own: String?, isLoopback: (String) -> Bool) -> HTTPResponse {
        let groups: [JSONValue] = status.configuration.members.compactMap { member in
            guard let target = ofClientPorts ? clientTarget(of: member, own, isLoopback) : member.address else {
                return nil
            }
            return ["targets": [.string(target)], "labels": ["instance": .string(member.name)]]
        }
        return .json(.ok, JSONValue.array(groups).encoded)
    }

    /// The loopback address of a member on another machine would lead to the wrong node. Its machine's address makes
    /// the scrape fail instead, which an alert reports.
    private func clientTarget(of member: Member, _ own: String?, _ isLoopback: (String) -> Bool) -> String? {
        let address: String? = clientAddress(of: member) ?? (member.name == status.nodeID ? own : nil)
        guard let text = address?.split(separator: "://").last.map(String.init) else { return nil }
        guard let client = HostPort(text), isLoopback(client.host), let host = HostPort(member.address)?.host,
            !isLoopback(host), status.configuration.members.contains(where: { HostPort($0.address)?.host != host })
        else { return text }
        return HostPort(host: host, port: client.port).description
    }
}
