import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl top`: shows who loads the cluster.
struct TopCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "top", abstract: "Shows the busiest clients of the last minute, over all members.",
        discussion: """
            A client is a token, or else an address. The row (others) sums the clients that are not listed. Errors \
            are 5xx responses, and 4xx other than 404, 409 and 412. Streams and long polls count as requests, but add \
            no time. It needs a token with --read metrics, and no leader.
            """)

    @Option(help: ArgumentHelp("The number of clients to list, up to 100. (default: 10)", valueName: "n"))
    var limit: Int?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (1...100).contains(limit ?? 1) else { throw ValidationError("--limit must be 1 to 100") }
    }

    func run(on client: ClusterClient) throws {
        let response = try client.send(HTTPClientRequest(.get, "/v1/cluster/clients"), to: .cluster, effect: .none)
        guard response.status != .notFound else {
            throw ToolFailure("the node does not report its clients: upgrade raftd, which needs to be later than 0.12")
        }
        let report: TopReport = TopReport(try response.document(), limit: limit ?? 10)
        Console.say(cluster.output == .json ? report.json : report.text)
        if cluster.output == .table, !report.absentMembers.isEmpty {
            let names: String = report.absentMembers.joined(separator: ", ")
            Console.complain("warning: \(names) did not respond, so requests there are not counted")
        }
        guard report.omittedCount > 0 else { return }
        ListingNotice.cut(
            "not shown: \(ShownText.count(report.omittedCount, "more client")). Raise --limit",
            isExpected: limit != nil && cluster.output == .json)
    }
}

/// The output of `raftctl top`.
private struct TopReport {
    private static let routesShown: Int = 3

    /// The number of clients that the limit has added to the sum of the others.
    let omittedCount: Int
    private let document: JSONObject
    /// The busiest first, and last the sum of the others, if there are any.
    private let clients: [JSONObject]

    /// - Parameter document: the response to `GET /v1/cluster/clients`.
    init(_ document: JSONObject, limit: Int) {
        let all: [JSONObject] = document["clients"]?.array?.compactMap(\.object) ?? []
        let named: [JSONObject] = all.filter { Self.name(of: $0) != nil }
        let others: [JSONObject] = Array(named.dropFirst(limit)) + all.filter { Self.name(of: $0) == nil }
        self.document = document
        omittedCount = max(0, named.count - limit)
        clients = Array(named.prefix(limit)) + (others.isEmpty ? [] : [Self.sum(of: others)])
    }

    var absentMembers: [String] {
        let members: [JSONObject] = document["members"]?.array?.compactMap(\.object) ?? []
        return members.filter { $0["responded"]?.bool != true }.map { ShownText.shown($0["node_id"]?.string) }
    }

    var json: String {
        var limited: JSONObject = document
        limited["clients"] = .array(clients.map(JSONValue.object))
        return JSONValue.object(limited).text
    }

    var text: String {
        let period: String = "the last \(Printable.duration(seconds: window))"
        guard !clients.isEmpty else { return "no requests in \(period)" }
        let head: [String] = ["CLIENT", "REQUESTS/S", "ERRORS", "MEAN TIME", "ROUTES"]
        return "\(TextTable([head] + clients.map(row)).text)\n\nover \(period)"
    }

    /// In seconds.
    private var window: Double { max(1, document["window"]?.double ?? 0) }

    private func row(_ client: JSONObject) -> [String] {
        let requests: Double = client["requests"]?.double ?? 0
        let rate: Double = requests / window
        let milliseconds: Double = 1000 * (client["seconds"]?.double ?? 0) / max(1, requests)
        return [
            Self.name(of: client) ?? "(others)", Self.figure(rate), "\(client["errors"]?.uint64 ?? 0)",
            "\(Self.figure(milliseconds)) ms", Self.mainRoutes(of: client),
        ]
    }

    private static func figure(_ value: Double) -> String {
        value > 0 && value < 0.05 ? "<0.1" : Printable.decimal(value)
    }

    /// `nil` for the sum of the others.
    private static func name(of client: JSONObject) -> String? {
        if let token = client["token"]?.string { return "token \(ShownText.shown(token))" }
        return client["address"]?.string.map { ShownText.shown($0) }
    }

    /// Such as `keys 92 %, sessions 8 %`.
    private static func mainRoutes(of client: JSONObject) -> String {
        let members: [JSONObject.Member] = client["routes"]?.object?.members ?? []
        let routes: [(name: String, count: Double)] = members.map { ($0.key, $0.value.double ?? 0) }
        let total: Double = routes.reduce(0) { $0 + $1.count }
        let busiest = routes.filter { $0.count > 0 }.sorted { $0.count > $1.count }.prefix(routesShown)
        return busiest.map { (name: String, count: Double) -> String in
            let percent: Int = Int((100 * count / total).rounded())
            return "\(ShownText.shown(name)) \(percent == 0 ? "<1" : String(percent)) %"
        }.joined(separator: ", ")
    }

    private static func sum(of clients: [JSONObject]) -> JSONObject {
        var sum: JSONObject = JSONObject(["token", "address"].map { JSONObject.Member(key: $0, value: .null) })
        for name in ["requests", "errors"] {
            let counts: [UInt64] = clients.compactMap { $0[name]?.uint64 }
            sum[name] = JSONValue(counts.reduce(0, &+))
        }
        let seconds: [Double] = clients.compactMap { $0["seconds"]?.double }
        sum["seconds"] = .number(seconds.reduce(0, +))
        var routes: JSONObject = JSONObject()
        for client in clients {
            for route in client["routes"]?.object?.members ?? [] {
                let before: UInt64 = routes[route.key]?.uint64 ?? 0
                routes[route.key] = JSONValue(before &+ (route.value.uint64 ?? 0))
            }
        }
        sum["routes"] = .object(routes)
        return sum
    }
}
