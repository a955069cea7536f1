import Bytes
import Diagnostics
import HTTP

/// etcd's `/health`, and its checks under `/livez` and `/readyz`. Anybody may ask, so no reason names a member.
enum EtcdProbes {
    /// etcd's names for the checks of `/readyz` that it has, too.
    static let checkNames: [String: String] = ["leader": "linearizable_read", "replica-hash": "data_corruption"]

    /// `GET /health`. With `serializable=true` it needs no leader; `exclude=NOSPACE` ignores that alarm.
    @Sendable static func health(_ request: APIRequest, _ node: NodeState) -> HTTPResponse {
        let excluded: [String] = request.probeParameter("exclude")
        let alarms: [(name: String, isRaised: Bool)] = [
            ("NOSPACE", node.isFull || !node.status.spaceAlarms.isEmpty),
            ("CORRUPT", node.comparison.corruptionReason != nil),
        ]
        var reason: String? = alarms.first { $0.isRaised && !excluded.contains($0.name) }.map { "ALARM \($0.name)" }
        if reason == nil, request.probeParameter("serializable").first != "true" {
            let covered: [String] = (node.isFull ? ["disk", "compaction"] : []) + ["replica-hash"]
            reason =
                node.checks.first { $0.failure != nil && !covered.contains($0.name) }.map { "\($0.name): see /readyz" }
        }
        guard let reason else { return .json(.ok, Array(#"{"health":"true"}"#.utf8)) }
        return .json(.serviceUnavailable, (["health": "false", "reason": .string(reason)] as JSONValue).encoded)
    }

    /// One route for each check. A node that responds can read its memory, so it is live.
    static var routes: [Route] {
        [
            route("livez", "serializable_read") { _ in true },
            route("readyz", "serializable_read") { $0.comparison.corruptionReason == nil },
            route("readyz", "data_corruption") { $0.comparison.corruptionReason == nil },
            route("readyz", "non_learner") { !$0.status.isLearner },
            route("readyz", "linearizable_read") {
                $0.comparison.corruptionReason == nil && $0.status.isReady && !$0.isStopping
            },
        ]
    }

    private static func route(_ probe: String, _ check: String, passes: @escaping @Sendable (NodeState) -> Bool)
        -> Route
    {
        let respond: Route.Action = .probe { request, node in
            guard passes(node) else { return Health.plain(.serviceUnavailable, "[-]\(check) failed: see /readyz\n") }
            return Health.plain(.ok, request.probeParameter("verbose").isEmpty ? "ok\n" : "[+]\(check) ok\nok\n")
        }
        return Route(
            [.get, .head], PathPattern(stringLiteral: "/\(probe)/\(check)"), .everybody, respond, on: .both,
            parameters: nil)
    }
}
