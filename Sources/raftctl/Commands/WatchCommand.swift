import ArgumentParser
import Bytes
import Console
import HTTP
import Reactor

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
        var watch = Watch(after: after, output: cluster.output, rest: count ?? Int.max)
        var silentSince = client.nodes.loop.nowNanoseconds
        while true {
            var denial: ToolFailure?
            for address in try client.findClientAddresses() {
                let end = follow(&watch, start: start, at: address, client)
                if watch.hasProgressed { silentSince = client.nodes.loop.nowNanoseconds }
                switch end {
                case .stopped: return
                // Another node may accept the token.
                case .refused(let refusal) where refusal.status.code == 401:
                    denial = client.nodes.access.failure(refusal, from: address)
                // The requested changes are no longer stored, or the request is invalid: other nodes would say the same.
                case .refused(let refusal) where refusal.status.hundreds == 4:
                    throw client.nodes.access.failure(refusal, from: address)
                case .refused, .complete, .lost: continue
                }
            }
            if let denial, !watch.hasProgressed { throw denial }
            let silence = (client.nodes.loop.nowNanoseconds - silentSince) / 1_000_000
            guard silence < client.timeoutMilliseconds else {
                throw ToolFailure(
                    "cannot resume the watch: no node at \(cluster.endpoints) is available", ToolExit.unavailable)
            }
            client.forgetClientAddresses()
            client.nodes.pause(milliseconds: 100)
        }
    }

    private func revision(_ client: ClusterClient) throws -> UInt64 {
        let page = try client.send(HTTPClientRequest(.get, "/v1/kv?limit=1"), effect: .none).document()
        return page["revision"]?.uint64 ?? 0
    }

    private func follow(
        _ watch: inout Watch, start: UInt64, at address: Endpoint, _ client: ClusterClient
    ) -> ClusterClient.StreamEnd {
        let target = "/v1/watch?prefix=\(RequestTarget.percentEncoded(prefix.utf8))&from_revision=\(start)"
        let headers = watch.lastID.map { [HTTPHeader("Last-Event-ID", $0)] } ?? []
        var current = watch.reconnected()
        let end = client.stream(HTTPClientRequest(.get, target, headers: headers), from: address) { current.take($0) }
        watch = current
        return end
    }
}

/// The progress of a watch.
private struct Watch {
    let output: OutputFormat
    /// The number of changes still to print.
    private(set) var rest: Int
    /// The id of the last event, from which the next connection resumes.
    private(set) var lastID: String?
    /// True if this connection has received an event.
    private(set) var hasProgressed = false
    private var parser = EventStreamParser()

    init(after id: String?, output: OutputFormat, rest: Int) {
        lastID = id
        self.output = output
        self.rest = rest
    }

    /// The same watch for a new connection.
    func reconnected() -> Watch {
        var watch = self
        watch.parser = EventStreamParser()
        watch.hasProgressed = false
        return watch
    }

    /// - Returns: false once all requested changes are printed.
    mutating func take(_ bytes: [UInt8]) -> Bool {
        for event in parser.add(bytes) {
            guard event.name != "error" else { return true }  // the node ends the connection
            lastID = event.id ?? lastID
            hasProgressed = true
            guard event.name == "put" || event.name == "delete" else { continue }
            Console.say(line(event))
            rest -= 1
            if rest == 0 { return false }
        }
        return true
    }

    private func line(_ event: EventStreamParser.Event) -> String {
        let change = JSONObject(reading: Array(event.data.utf8)) ?? JSONObject()
        switch output {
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
