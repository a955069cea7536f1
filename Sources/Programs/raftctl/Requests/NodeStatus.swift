import Bytes
import HTTP
import Transport

/// The status of a node from `GET /raft/status`.
struct NodeStatus {
    let document: JSONObject
    /// True if the port that told this speaks TLS; then all cluster ports do.
    var usesTLS = false

    var nodeID: String { document["node_id"]?.string ?? "?" }
    var role: String { document["role"]?.string ?? "?" }
    var leaderID: String? { document["leader_id"]?.string }
    var isRemoved: Bool { document["removed"] == .bool(true) }
    func number(_ name: String) -> UInt64 { document[name]?.uint64 ?? 0 }

    /// The cluster addresses of all members by id, including this node.
    var memberAddresses: [(id: String, address: String)] {
        document["peer_addrs"]?.object?.members.compactMap { member in member.value.string.map { (member.key, $0) } }
            ?? []
    }

    /// The cluster ports of the members whose ids are known.
    var memberEndpoints: [AdvertisedAddress] {
        memberAddresses.compactMap { id, address in
            Endpoint(address, usesTLS: usesTLS).map { AdvertisedAddress(id: id, endpoint: $0) }
        }
    }

    /// The cluster addresses of the other members.
    var peers: [String] { document["peers"]?.array?.compactMap(\.string) ?? [] }

    /// True if there is a member with this id or address.
    func hasMember(calledBy name: String) -> Bool {
        memberAddresses.contains { $0.id == name || $0.address == name } || peers.contains(name)
    }

    /// The committed members' numbers by name.
    var memberIDs: JSONObject? { document["member_ids"]?.object }

    /// The number of the member with this ID or address.
    func memberID(of name: String) -> UInt64? {
        (memberIDs?[name] ?? memberAddresses.first { $0.address == name }.flatMap { memberIDs?[$0.id] })?.uint64
    }

    /// The id of its cluster; `nil` before there is one.
    var cluster: String? { document["cluster_id"]?.string }
    var clusterID: String { cluster ?? "not formed yet" }

    /// This node's address for clients.
    var clientAddress: AdvertisedAddress? { clientAddresses.first { $0.id == nodeID } }

    /// The members' addresses for clients, as far as this node knows them.
    var clientAddresses: [AdvertisedAddress] {
        let networked = memberEndpoints.filter { !$0.endpoint.isLoopback }.map(\.id)
        return document["client_addrs"]?.object?.members.compactMap { member in
            member.value.string.flatMap { Endpoint($0) }.map {
                AdvertisedAddress(
                    id: member.key, endpoint: $0, isHostOnly: $0.isLoopback && networked.contains(member.key))
            }
        } ?? []
    }

    /// The learners, by id or, if that is unknown, by address.
    var learners: Set<String> { Set(document["learners"]?.array?.compactMap(\.string) ?? []) }
}

extension NodeStatus {
    /// Parses a response to `GET /raft/status`; `nil` for anything else.
    /// - Parameter usesTLS: true if it came from a port with TLS.
    init?(_ answer: Result<HTTPClientResponse, HTTPClientError>, usesTLS: Bool = false) {
        guard case .success(let response) = answer, response.status == .ok,
            let document = JSONObject(reading: response.body), document["node_id"]?.string != nil
        else { return nil }
        self.document = document
        self.usesTLS = usesTLS
    }
}
