import ArgumentParser
import Bytes

/// The members of a cluster, each with a client address at which that very node has answered.
struct BenchNodes {
    struct Node {
        let address: AdvertisedAddress
        let role: String
        let isReady: Bool

        init(_ address: AdvertisedAddress, _ status: NodeStatus) {
            self.address = address
            role = status.role
            isReady = status.document["not_ready"]?.string == nil
        }

        var id: String { address.id }
    }

    private(set) var reachable: [Node] = []
    /// The other members. The text has the ID and the reason.
    private(set) var unreachable: [(id: String, text: String)] = []
    /// Those of the others that report their status, with the address at which they do. They can be checked by hash.
    private(set) var statusOnly: [Node] = []
    /// The IDs of those of them that have no client port, or serve clients only on their own hosts.
    private(set) var confined: Set<String> = []
    /// Those of the others that share their address, as that of a load balancer. They get load, but cannot be read.
    private(set) var balanced: [AdvertisedAddress] = []

    /// - Throws: if an address leads to another cluster.
    init(_ members: [FoundMember], _ nodes: NodeClients) throws(ToolFailure) {
        for member in members {
            // An endpoint that does not respond, and that no member advertises.
            guard let id = member.id else { continue }
            let result: Result<Node, ToolFailure> =
                switch member.answer {
                case .success(let status): try Self.find(status, foundAt: member.endpoint, nodes)
                case .failure(let failure): .failure(failure)
                }
            switch result {
            case .success(let node): reachable.append(node)
            case .failure(let failure):
                unreachable.append((id, "\(id) (\(failure.message))"))
                guard let status = member.status else { continue }
                statusOnly.append(Node(AdvertisedAddress(id: id, endpoint: member.endpoint), status))
                guard let address = status.clientAddress, !address.isHostOnly else {
                    confined.insert(id)
                    continue
                }
                let sharers: Int = members.count { $0.status?.clientAddress?.endpoint == address.endpoint }
                if sharers > 1 { balanced.append(address) }
            }
        }
    }

    private static func find(
        _ status: NodeStatus, foundAt endpoint: Endpoint, _ nodes: NodeClients
    ) throws(ToolFailure) -> Result<Node, ToolFailure> {
        guard let address = status.clientAddress else { return .failure(ToolFailure("it has no client port")) }
        for case .stranger(let failure) in nodes.neighbours(at: [address.endpoint], in: status) {
            throw address.explaining(failure)
        }
        guard case .failure(let failure) = nodes.status(at: address) else {
            return .success(Node(address, status))
        }
        if failure.status == ToolExit.accessDenied { try nodes.access.check(address.endpoint) }
        // The endpoint itself may be a tunnel to the client port.
        guard !nodes.clientPorts(among: [endpoint], in: status).isEmpty else { return .failure(failure) }
        return .success(Node(AdvertisedAddress(id: address.id, endpoint: endpoint), status))
    }
}
