import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl watch`: prints changes as they happen. If a node fails, it resumes at another without a gap.
struct WatchCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Streams changes to keys until interrupted.",
        discussion: """
            If a node fails, the watch resumes on the next one. Every change is delivered once and in order. JSON \
            output has one object per line. Exit status 1 if the requested changes are older than the retained \
            history.
            """)

    @Argument(help: "The key prefix. Omit it for all keys.")
    var prefix = ""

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
        let target = "/v1/watch?prefix=\(RequestTarget.percentEncoded(prefix.utf8))&from_revision=\(start)"
        var lastID = after
        var remaining = count ?? .max
        try client.followEvents(of: "the watch", at: cluster.endpoints) {
            HTTPClientRequest(.get, target, headers: lastID.map { [HTTPHeader("Last-Event-ID", $0)] } ?? [])
        } take: { event in
            lastID = event.id ?? lastID
            guard event.name == "put" || event.name == "delete" else { return true }
            Console.say(line(event))
            remaining -= 1
            return remaining > 0
        }
    }

    private func revision(_ client: ClusterClient) throws -> UInt64 {
        let page = try client.send(HTTPClientRequest(.get, "/v1/kv?limit=1"), effect: .none).document()
        return page["revision"]?.uint64 ?? 0
    }

    private func line(_ event: EventStreamParser.Event) -> String {
        let change = JSONObject(reading: Array(event.data.utf8)) ?? JSONObject()
        switch cluster.output {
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
}
