/// The feature that a request uses. Its name is a label of the metrics.
public enum RouteKind: Int, Sendable, CaseIterable {
    case keys, sessions, heaps, leases, queues, watch, mcp, etcd, backup, admin, monitoring
    /// An unknown path.
    case other

    private static let prefixes: [(kind: RouteKind, paths: [String])] = [
        (.keys, ["/v1/kv", "/v1/txn"]), (.sessions, ["/v1/sessions", "/v1/search"]), (.heaps, ["/v1/heaps"]),
        (.leases, ["/v1/leases"]), (.queues, ["/v1/queues"]), (.watch, ["/v1/watch", "/v1/changes"]),
        (.mcp, ["/mcp", "/sse", "/message"]), (.etcd, ["/v3"]), (.backup, ["/v1/backup", "/v1/log", "/v1/chunks"]),
        (.admin, ["/v1/tokens", "/v1/purge", "/v1/usage"]),
    ]

    /// - Parameter path: the pattern of a route.
    init(path: String) {
        self = Self.prefixes.first { $0.paths.contains { path.hasPrefix($0) } }?.kind ?? .monitoring
    }

    var name: String { "\(self)" }
}
