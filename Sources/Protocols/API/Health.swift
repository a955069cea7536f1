import Diagnostics
import HTTP
import Raft

/// `GET /livez` and `GET /readyz`.
enum Health {
    /// The response to `GET /livez`. Its headers need no token, so that a client can check which cluster and node an
    /// address reaches before it sends one there.
    @Sendable static func live(_ node: NodeState) -> HTTPResponse {
        let cluster = node.status.clusterID
        let headers = cluster == .none ? [] : [HTTPHeader("Raftd-Cluster", cluster.description)]
        return plain(.ok, "ok\n", headers + [HTTPHeader("Raftd-Node", node.status.nodeID)])
    }

    /// The response to `GET /readyz`, with one line for each check.
    @Sendable static func ready(_ request: APIRequest, _ node: NodeState) -> HTTPResponse {
        ready(node, excluding: request.probeParameter("exclude"))
    }

    /// - Parameter excluded: names of checks, raftd's or etcd's.
    static func ready(_ node: NodeState, excluding excluded: [String] = []) -> HTTPResponse {
        let checks = node.checks.filter { check in
            !excluded.contains { $0 == check.name || $0 == EtcdProbes.checkNames[check.name] }
        }
        let lines = checks.map { check in
            let note = check.note.map { " (\($0))" } ?? ""
            return "\(check.name): \(check.failure.map { "failed: \($0)" } ?? "ok\(note)")\n"
        }
        return plain(checks.allSatisfy { $0.failure == nil } ? .ok : .serviceUnavailable, lines.joined())
    }

    static func plain(_ status: HTTPStatus, _ text: String, _ headers: [HTTPHeader] = []) -> HTTPResponse {
        HTTPResponse(status, contentType: "text/plain; charset=utf-8", headers: headers, body: Array(text.utf8))
    }
}

extension APIRequest {
    /// The values of a parameter. A probe never fails for its query, so its route does not check that.
    func probeParameter(_ name: String) -> [String] {
        QueryParameters(http.query)?.all(name).map { String(decoding: $0, as: UTF8.self) } ?? []
    }
}
