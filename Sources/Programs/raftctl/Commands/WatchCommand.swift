import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl watch`: prints changes as they happen. If a node fails, it resumes at another without a gap.
struct WatchCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Streams changes to keys, session logs or heaps until interrupted.",
        discussion: """
            If a node fails, the watch resumes on the next one. Every change is delivered once and in order. JSON \
            output has one object per line. Exit status 1 if the requested changes are older than the retained \
            history.
            """)

    @Argument(help: "The key or name prefix. Omit it to watch all.")
    var prefix = ""

    @Flag(help: "Watch session logs instead of keys. For exactly one log, use `raftctl log --follow`.")
    var sessions: Bool = false

    @Flag(help: "Watch heaps instead of keys. Can be combined with --sessions.")
    var heaps: Bool = false

    @Option(help: ArgumentHelp("Start at this revision. Without it, show only new changes.", valueName: "n"))
    var fromRevision: UInt64?

    @Option(
        help: ArgumentHelp("Resume after the change with this ID, as printed by an earlier watch.", valueName: "id"))
    var after: String?

    @Option(help: ArgumentHelp("Exit after this many changes.", valueName: "n"))
    var count: Int?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard count.map({ $0 > 0 }) ?? true else { throw ValidationError("--count must be at least 1") }
        guard after == nil || fromRevision == nil else {
            throw ValidationError("--after cannot be combined with --from-revision")
        }
    }

    func run(on client: ClusterClient) throws {
        let start = try fromRevision ?? (after == nil ? revision(client) + 1 : 0)
        let scopes: [String] = (collections.isEmpty ? ["prefix"] : collections).map { "\($0)=\(encodedPrefix)" }
        let target = "/v1/watch?\(scopes.joined(separator: "&"))&from_revision=\(start)"
        var lastID = after
        var remaining = count ?? .max
        try client.followEvents(of: "the watch", at: cluster.endpoints) {
            HTTPClientRequest(.get, target, headers: lastID.map { [HTTPHeader("Last-Event-ID", $0)] } ?? [])
        } take: { event in
            lastID = event.id ?? lastID
            guard ["put", "delete", "session_", "heap_"].contains(where: event.name.hasPrefix) else { return true }
            Console.say(line(event))
            remaining -= 1
            return remaining > 0
        }
    }

    /// The API's names of the watched resources; empty for keys.
    private var collections: [String] { (sessions ? ["sessions"] : []) + (heaps ? ["heaps"] : []) }

    private var encodedPrefix: String { RequestTarget.percentEncoded(prefix.utf8) }

    private func revision(_ client: ClusterClient) throws -> UInt64 {
        // The token may not be allowed to read keys.
        if let collection: String = collections.first {
            let request: HTTPClientRequest = HTTPClientRequest(
                .get, "/v1/\(collection)?prefix=\(encodedPrefix)&limit=1")
            let response: HTTPClientResponse = try client.send(request, effect: .none)
            guard response.status == .ok else { throw ServerError(response).failure }
            if let revision = response.headers.first("raftd-revision").flatMap({ UInt64($0) }) { return revision }
        }
        let page = try client.send(HTTPClientRequest(.get, "/v1/kv?limit=1"), effect: .none).document()
        return page["revision"]?.uint64 ?? 0
    }

    private func line(_ event: EventStreamParser.Event) -> String {
        let change = JSONObject(reading: Array(event.data.utf8)) ?? JSONObject()
        switch cluster.output {
        case .table where !collections.isEmpty:
            let name: String = ShownText.shown((change["session"] ?? change["heap"])?.string)
            return ([event.id ?? "-", event.name, name] + details(of: change)).joined(separator: "  ")
        case .table:
            let cells = EntryText.cells(change)
            return "\(event.id ?? "-")  \(event.name)  \(cells[0])" + (event.name == "put" ? "  \(cells[2])" : "")
        case .json:
            var object = JSONObject()
            object["id"] = event.id.map { .string($0) } ?? .null
            object["event"] = .string(event.name)
            for member in change.members { object[member.key] = member.value }
            return JSONValue.object(object).text
        }
    }

    /// The appended entry, or else the other fields of a change to a session log or heap.
    private func details(of change: JSONObject) -> [String] {
        if let index: UInt64 = change["index"]?.uint64, change["dropped"] == nil {
            return ["\(index)", MessageText.line(of: change, limit: 256)]
        }
        return change.members.filter { !["session", "heap", "revision"].contains($0.key) }
            .map { ShownText.shown("\($0.key)=\($0.value.text)") }
    }
}
