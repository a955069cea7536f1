import Bytes
public import HTTP

/// The clients with the most requests in the last minute, of one node or of several.
public struct BusiestClients {
    private struct Row {
        var requests: UInt64 = 0
        var errors: UInt64 = 0
        var seconds: Double = 0
        /// Requests by the name of a ``RouteKind``.
        var routes: [String: UInt64] = [:]

        mutating func add(_ other: Row) {
            requests &+= other.requests
            errors &+= other.errors
            seconds += other.seconds
            routes.merge(other.routes, uniquingKeysWith: &+)
        }
    }

    /// The most clients in a response of the cluster, and of a node. A node lists more, since the sums decide the order.
    private static let limits: (cluster: Int, node: Int) = (100, 500)

    private let clusterID: String
    private var rows: [ClientTraffic.Client: Row] = [:]
    private var windowSeconds: Double
    private var members: [(nodeID: String, hasResponded: Bool)]

    /// - Parameter now: monotonic nanoseconds.
    public init(_ traffic: ClientTraffic, now: UInt64, nodeID: String, clusterID: String) {
        let (entries, nanoseconds) = traffic.recent(now: now)
        self.clusterID = clusterID
        windowSeconds = Double(nanoseconds) / 1e9
        members = [(nodeID, true)]
        for entry in entries {
            let counts: ClientTraffic.Counts = entry.counts
            rows[entry.client, default: Row()].add(
                Row(
                    requests: counts.requests, errors: counts.rejections + counts.failures,
                    seconds: Double(counts.nanoseconds) / 1e9, routes: [entry.kind.name: counts.requests]))
        }
    }

    /// - Parameter body: another member's ``nodeResponse``; `nil` if it has not responded.
    public mutating func add(_ body: [UInt8]?, of nodeID: String) {
        // discarded: another server may respond at the address
        let document: JSONObject? = body.flatMap { try? JSONParser.parse($0) }?.object
        guard let document, document["node_id"]?.string == nodeID, document["cluster_id"]?.string == clusterID else {
            return members.append((nodeID, false))
        }
        members.append((nodeID, true))
        windowSeconds = max(windowSeconds, document["window"]?.double ?? 0)
        for entry in document["clients"]?.array?.compactMap(\.object) ?? [] {
            var row = Row(
                requests: entry["requests"]?.uint64 ?? 0, errors: entry["errors"]?.uint64 ?? 0,
                seconds: entry["seconds"]?.double ?? 0)
            for route in entry["routes"]?.object?.members ?? [] { row.routes[route.key] = route.value.uint64 }
            let client = ClientTraffic.Client(token: entry["token"]?.string, address: entry["address"]?.string)
            rows[client, default: Row()].add(row)
        }
    }

    /// `GET /raft/clients`.
    public var nodeResponse: HTTPResponse {
        response(limit: Self.limits.node) { json in
            json.pair("node_id", members[0].nodeID)
            json.pair("cluster_id", clusterID)
        }
    }

    /// `GET /v1/cluster/clients`.
    public var clusterResponse: HTTPResponse {
        response(limit: Self.limits.cluster) { json in
            json.list("members", members.sorted { $0.nodeID < $1.nodeID }) { member, json in
                json.pair("node_id", member.nodeID)
                json.pair("responded", member.hasResponded)
            }
        }
    }

    private func response(limit: Int, head: (inout JSONWriter) -> Void) -> HTTPResponse {
        let body = [UInt8].object { json in
            json.key("window")
            json.value((windowSeconds * 1000).rounded(.up) / 1000)
            head(&json)
            json.list("clients", ranking(limit: limit)) { entry, json in
                json.pair("token", entry.client.token) { $1.value($0) }
                json.pair("address", entry.client.address) { $1.value($0) }
                json.pair("requests", entry.row.requests)
                json.pair("errors", entry.row.errors)
                json.key("seconds")
                json.value((entry.row.seconds * 1e6).rounded() / 1e6)
                json.pair("routes") { json in
                    for (name, count) in entry.row.routes.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }) {
                        json.key(name)
                        json.value(count)
                    }
                }
            }
        }
        return .json(.ok, body)
    }

    /// At most `limit` entries, the busiest first. The last is the sum of the clients that are not listed, if any.
    private func ranking(limit: Int) -> [(client: ClientTraffic.Client, row: Row)] {
        var named: [ClientTraffic.Client: Row] = rows
        var rest: Row? = named.removeValue(forKey: ClientTraffic.Client())
        let sorted: [(client: ClientTraffic.Client, row: Row)] = named.map { ($0.key, $0.value) }.sorted {
            guard $0.row.requests == $1.row.requests else { return $0.row.requests > $1.row.requests }
            return $0.client.token ?? $0.client.address ?? "" < $1.client.token ?? $1.client.address ?? ""
        }
        for entry in sorted.dropFirst(limit - 1) {
            rest = rest ?? Row()
            rest?.add(entry.row)
        }
        return sorted.prefix(limit - 1) + (rest.map { [(ClientTraffic.Client(), $0)] } ?? [])
    }
}
