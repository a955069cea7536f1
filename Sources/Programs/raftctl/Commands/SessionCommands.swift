import ArgumentParser
import Bytes
import HTTP

/// `raftctl sessions`: the session logs of agents.
struct SessionsCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "sessions", abstract: "Lists the session logs with a name prefix.",
        discussion: "JSON output has one object per line.")

    @Argument(help: "The name prefix. Omit it to list all.")
    var prefix = ""

    @Option(help: ArgumentHelp("The maximum number of session logs.", valueName: "n"))
    var limit: Int?

    @Flag(help: "List the most recently changed first.")
    var recent: Bool = false

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
    }

    func run(on client: ClusterClient) throws {
        let outcome: PagedList.Outcome = try show(on: client)
        if outcome.isCut {
            ListingNotice.cut("more session logs are not shown: raise --limit", isExpected: cluster.output == .json)
        } else if outcome.count == 0 {
            ListingNotice.misplacedVerb(prefix, takenAs: "a prefix", toList: "session logs", run: "sessions")
            client.mentionStoredName(of: prefix, isPrefix: true)
        }
    }

    private func show(on client: ClusterClient) throws -> PagedList.Outcome {
        let options: String = (recent ? "&order=changed" : "") + (cluster.output == .table ? "&state=true" : "")
        let target: String = "/v1/sessions?detail=true&prefix=\(RequestTarget.percentEncoded(prefix.utf8))\(options)"
        let columns: [String] = ["SESSION", "ENTRIES", "LATEST HEAP", "LAST ENTRY", "FORKED FROM", "SIZE", "TITLE"]
        return try PagedList(target: target, member: "sessions", isStale: stale)
            .show(on: client, limit: limit ?? .max, as: cluster.output, columns: columns, SessionsCommand.row)
    }

    private static func row(_ session: JSONObject) -> [String] {
        let (first, next) = (session["first_index"]?.uint64 ?? 0, session["next_index"]?.uint64 ?? 0)
        let (latest, origin) = (session["latest"]?.object, session["forked_from"]?.object)
        return [
            ShownText.shown(session["name"]?.string), "\(next - min(first, next))",
            ShownText.shown(latest?["output_heap"]?.string.flatMap { $0.isEmpty ? nil : $0 }),
            latest?["timestamp"]?.string ?? "-",
            origin.map { "\(ShownText.shown($0["session"]?.string)) through \($0["through"]?.uint64 ?? 0)" } ?? "-",
            session["size"]?.uint64.map(Printable.size) ?? "-",
            ShownText.shown(session["state"]?.object.flatMap(title)),
        ]
    }

    /// The title that `/ui` shows: the state's own, or that of a summary of the Claude Agent SDK.
    private static func title(in state: JSONObject) -> String? {
        let names: [String] = ["custom_title", "customTitle", "ai_title", "aiTitle", "first_prompt", "firstPrompt"]
        let summaries: [JSONObject] = ["summary", "summary_ts"].compactMap { state[$0]?.string }
            .compactMap { JSONObject(reading: Array($0.utf8)) }
        let titles: [JSONValue?] = [state["title"]] + summaries.flatMap { summary in names.map { summary[$0] } }
        return titles.compactMap { $0?.string.map(SavedText.trimmed) }.first { !$0.isEmpty }
    }
}

/// `raftctl fork`: copies a session log to a new name.
struct ForkCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "fork", abstract: "Copies a session log to a new name, in full or up to an entry.")

    @Argument(help: "The session.")
    var session: String

    @Argument(help: "The name of the copy, which must not exist.")
    var target: String

    @Option(help: ArgumentHelp("The last entry to copy; by default the newest.", valueName: "index"))
    var through: UInt64?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        var body = JSONObject()
        body["to"] = .string(target)
        if let through { body["through"] = JSONValue(through) }
        let request = HTTPClientRequest.json(
            .post, "\(APIPath.session(session))/fork", JSONValue.object(body).encoded, headers: [idempotency.header])
        let outcome = try client.send(request, effect: .once).document()["outcome"]?.string ?? "?"
        let reasons = [
            "source_empty": "it has no entries", "target_exists": "\(target) already exists",
            "entry_missing": "it has no entry \(through ?? 0)",
        ]
        guard outcome == "forked" else {
            throw ToolFailure("\(session) was not forked: \(reasons[outcome] ?? outcome)")
        }
        reportDone("\(session) forked to \(target)")
    }
}
