import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl sessions`: the session logs of agents.
struct SessionsCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "sessions", abstract: "Lists the session logs with a name prefix.",
        discussion: "JSON output has one object per line.")

    @Argument(help: "The name prefix. Omit it to list all.")
    var prefix = ""

    @Flag(help: "List the most recently changed first.")
    var recent: Bool = false

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let prefix = RequestTarget.percentEncoded(prefix.utf8)
        let target: String = "/v1/sessions?detail=true&prefix=\(prefix)\(recent ? "&order=changed" : "")"
        let list = PagedList(target: target, member: "sessions", isStale: stale)
        let columns = ["SESSION", "ENTRIES", "LATEST HEAP", "LAST ENTRY", "FORKED FROM", "SIZE"]
        try list.show(on: client, as: cluster.output, columns: columns, SessionsCommand.row)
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
        ]
    }
}

/// `raftctl log`: the entries of a session log.
struct LogCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "log", abstract: "Shows the entries of a session log, newest first.",
        discussion: "JSON output has one object per line, with the full code. Exit status 2 if the log does not exist.")

    @Argument(help: "The session.")
    var session: String

    @Option(
        help: ArgumentHelp("The maximum number of stored entries: by default 50, or all with --follow.", valueName: "n")
    )
    var limit: Int?

    @Flag(
        name: .shortAndLong,
        help:
            "Print entries oldest first until the log is closed. Exit status 1 if it was stopped or its writer is lost."
    )
    var follow: Bool = false

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
        guard !follow || !stale else { throw ValidationError("--follow cannot be combined with --stale") }
    }

    func run(on client: ClusterClient) throws {
        if follow { return try LogFollower(session, cluster).run(on: client, limit: limit) }
        let target = "\(APIPath.session(session))/entries?order=desc"
        let list = PagedList(target: target, member: "entries", isStale: stale)
        let columns = ["INDEX", "TIME", "FROM HEAP", "TO HEAP", "CODE"]
        let count = try list.show(on: client, limit: limit ?? 50, as: cluster.output, columns: columns) { entry in
            let message: String? = entry["data"]?.text ?? entry["data_text"]?.string
            let texts: [String?] =
                message.map { [nil, nil, $0] } ?? ["input_heap", "output_heap", "code"].map { entry[$0]?.string }
            return [entry["index"]?.uint64.map(String.init) ?? "-", entry["timestamp"]?.string ?? "-"]
                + texts.map { ShownText.shown($0) }
        }
        if count == 0, cluster.output == .table {
            throw ToolFailure("session \(session) does not exist or has no entries", ToolExit.keyAbsent)
        }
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
