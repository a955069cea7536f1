import HTTP
import Transport

/// The clusters of nodes. An address that a node has told may be another machine's here: through a tunnel, `127.0.0.1` is the operator's own. So
/// whoever stands there must name the right cluster before anything else is sent, a token too.
extension NodeClients {
    /// The node that answers at an address which another one has told.
    enum Neighbour {
        /// A node of the cluster. One that is starting does not report its ID.
        case member(id: String?)
        /// A node of another one.
        case stranger(ToolFailure)
        case silent(ToolFailure)
    }

    /// The time for further answers after the first, in milliseconds.
    static let graceMilliseconds: UInt64 = 200

    /// Asks for the clusters of the nodes at some addresses. No token is sent.
    /// - Parameter status: of the node that has told the addresses.
    func neighbours(at told: [Endpoint], in status: NodeStatus) -> [Neighbour] {
        var answers = askAll(told, HTTPClientRequest(.get, "/livez"))
        // A node that is starting, or has no cluster yet, sends no header. Its status tells it from another server.
        let unknown = told.indices.filter { place in
            if case .success(let response) = answers[place] {
                !response.headers.contains(Self.clusterHeader)
            } else {
                false
            }
        }
        for (place, answer) in zip(unknown, askAll(unknown.map { told[$0] }, HTTPClientRequest(.get, "/raft/status"))) {
            answers[place] = answer
        }
        return zip(told, answers).map { endpoint, answer in
            switch answer {
            case .failure(let error):
                return .silent(ToolFailure(access.reason(error, at: endpoint), ToolExit.unavailable))
            case .success(let response) where response.status.hundreds == 5:
                return .silent(access.failure(ServerError(response), from: endpoint))
            case .success(let response) where !Self.isFromRaftd(response):
                return .stranger(
                    ToolFailure(
                        """
                        \(endpoint), which \(status.nodeID) advertised, is not a raftd port. Nothing was sent there: give a \
                        client port with --endpoints
                        """))
            case .success(let response):
                let cluster = response.headers.first(Self.clusterHeader) ?? NodeStatus(answer)?.cluster
                guard let cluster, let own = status.cluster, cluster != own else {
                    return .member(id: response.headers.first("Raftd-Node"))
                }
                return .stranger(
                    ToolFailure(
                        """
                        \(endpoint) belongs to cluster \(cluster), and --endpoints to cluster \(own). Nothing was sent there: the address, which \
                        \(status.nodeID) advertised, reaches a different node from this host. If you use a tunnel, forward it to a client port and give its local address with --endpoints
                        """))
            }
        }
    }

    /// - Parameter response: to `/livez` if that has the cluster header, else to `/raft/status`.
    private static func isFromRaftd(_ response: HTTPClientResponse) -> Bool {
        response.headers.contains(clusterHeader) || NodeStatus(.success(response)) != nil
            || response.status != .notFound && response.status.hundreds == 4
    }

    /// The endpoints that are client ports of the cluster.
    func clientPorts(among given: [Endpoint], in status: NodeStatus) -> [Endpoint] {
        let endpoints = zip(given, neighbours(at: given, in: status)).compactMap { endpoint, neighbour in
            if case .member = neighbour { endpoint } else { nil }
        }
        let answers = askAll(endpoints, HTTPClientRequest(.head, "/openapi.json"))
        return zip(endpoints, answers).compactMap { endpoint, answer in
            if case .success(let response) = answer, response.status == .ok { endpoint } else { nil }
        }
    }

    private func askAll(
        _ endpoints: [Endpoint], _ request: HTTPClientRequest
    ) -> [Result<HTTPClientResponse, HTTPClientError>] {
        ask(
            endpoints.map { ($0, request) }, timeoutMilliseconds: 1_000, graceMilliseconds: Self.graceMilliseconds,
            sendsToken: false
        ) { if case .success = $0 { true } else { false } }
    }

    /// The header of `/livez` that tells the cluster.
    private static let clusterHeader = "Raftd-Cluster"

    /// The reason why endpoints that a person has named cannot be used together: they belong to several clusters.
    static func dissent(_ clusters: [(endpoint: Endpoint, cluster: String?)]) -> ToolFailure? {
        let known = clusters.compactMap { endpoint, cluster in cluster.map { (endpoint, $0) } }
        guard let first = known.first, let other = known.first(where: { $0.1 != first.1 }) else { return nil }
        return ToolFailure(
            "--endpoints names two clusters: \(first.0) belongs to \(first.1), \(other.0) to \(other.1). Give nodes of one cluster only"
        )
    }
}
