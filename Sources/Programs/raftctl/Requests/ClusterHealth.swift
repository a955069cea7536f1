import Bytes
import HTTP

/// The state of the whole cluster as a node tells it: `GET /v1/cluster`.
struct ClusterHealth {
    enum Status: String {
        case healthy
        case degraded
        case critical
    }

    let document: JSONObject

    var status: Status { document["status"]?.string.flatMap(Status.init) ?? .critical }
    var verdict: String { ShownText.line(document["verdict"]?.string) }
    var cure: String? { (document["cure"]?.string).map { ShownText.line($0) } }
    var leaderID: String? { document["leader_id"]?.string }
    var members: [JSONObject] { objects("members") }
    /// The newest first.
    var events: [JSONObject] { objects("events") }
    /// The troubles beside the worst, which the verdict tells.
    var otherTroubles: [(message: String, cure: String)] {
        objects("troubles").dropFirst().map {
            (ShownText.line($0["message"]?.string), ShownText.line($0["cure"]?.string))
        }
    }
    func number(_ name: String) -> UInt64 { document[name]?.uint64 ?? 0 }

    /// This health status, but degraded if a member did not respond. A node allows for one late response, so it
    /// reports a member that has just stopped as healthy.
    var requiringAllMembers: ClusterHealth {
        guard status == .healthy, let absent = members.first(where: { $0["version"]?.string == nil }) else {
            return self
        }
        var document: JSONObject = document
        document["status"] = .string(Status.degraded.rawValue)
        document["verdict"] = .string("DEGRADED: \(absent["node_id"]?.string ?? "?") did not report its status.")
        document["cure"] = "Check that it is running, and that the other members can reach its cluster port"
        return ClusterHealth(document: document)
    }

    private func objects(_ name: String) -> [JSONObject] { document[name]?.array?.compactMap(\.object) ?? [] }
}

extension ClusterClient {
    /// The health of the cluster as one of its nodes sees it, one that knows a leader if there is any.
    /// - Throws: exit 69 if no node answers in time.
    func health() throws(ToolFailure) -> ClusterHealth { try search(pollHealth) }

    /// One attempt of ``health()``.
    func pollHealth() -> Result<ClusterHealth, ToolFailure> {
        let request = HTTPClientRequest(.get, "/v1/cluster")
        let answers = nodes.ask(
            endpoints.map { ($0, request) }, timeoutMilliseconds: min(timeoutMilliseconds, 5_000),
            graceMilliseconds: NodeClients.graceMilliseconds
        ) { answer in
            guard case .success(let response) = answer else { return false }
            return JSONObject(reading: response.body)?["leader_id"]?.string != nil
        }
        let clusters = answers.map { NodeStatus($0)?.cluster }
        if let dissent = NodeClients.dissent(zip(endpoints, clusters).map { ($0, $1) }) { return .failure(dissent) }
        let found = zip(endpoints, answers).map { endpoint, answer in
            nodes.access.document(answer, of: endpoint).map { ClusterHealth(document: $0) }
        }
        let healths = found.compactMap { result in if case .success(let health) = result { health } else { nil } }
        if let health = healths.first(where: { $0.leaderID != nil }) ?? healths.first { return .success(health) }
        return .failure(NodeClients.silence(found))
    }
}
