import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl session`: messages, state and TTL of a session log.
struct SessionGroupCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "session", abstract: "Lists, shows, writes and deletes conversations.",
        subcommands: [
            SessionListCommand.self, SessionShowCommand.self, SessionWriteCommand.self, SessionDeleteCommand.self,
        ])
}

struct SessionListCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "list", abstract: "The same as `raftctl sessions`.")

    @OptionGroup var sessions: SessionsCommand

    func run() throws { try sessions.run() }
}

struct SessionShowCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "show", abstract: "Shows the revision, TTL and state of a session log.",
        discussion: "`raftctl log` shows its entries. Exit status 2 if the log does not exist.")

    @Argument(help: "The session.")
    var session: String

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let response: HTTPClientResponse = try client.send(
            HTTPClientRequest(.get, APIPath.session(session)), effect: .none)
        if try response.confirms(Absence(.session, Array(session.utf8))) {
            throw client.absence(ofSession: session)
        }
        let document: JSONObject = try response.document()
        guard cluster.output == .table else { return Console.say(JSONValue.object(document).text) }
        let rows: [[String]] = document.members.map { member in
            let text: String? = member.value.isNull ? nil : member.value.string ?? member.value.text
            return [member.key, text.map { ShownText.shown(Array($0.utf8), limit: 2048) } ?? "-"]
        }
        Console.say(TextTable(rows).text)
    }
}

struct SessionWriteCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "write",
        abstract: "Truncates a session log, appends messages, and updates its state and TTL, atomically.",
        discussion: """
            Reads a document such as \
            {"append":[{"data":{"role":"user","content":"hi"}}],"set":{"title":"Trip"},"ttl":3600}. It can also have \
            "truncate", "unset" and "keys". Exit status 3 if --if-revision does not match, 75 if the outcome is \
            unknown.
            """)

    @Argument(help: "The session, which is created if it does not exist.")
    var session: String

    @Argument(help: "A file with the document. Read from standard input if omitted or `-`.")
    var file: String?

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let body: [UInt8] = try StandardIO.readRequest(file: file)
        let request: HTTPClientRequest = .json(.post, APIPath.session(session), body, headers: write.headers)
        let document: JSONObject = try client.send(request, effect: .once).document()
        guard cluster.output == .table else { return Console.say(JSONValue.object(document).text) }
        Console.say(
            "\(session) is at revision \(document["revision"]?.uint64 ?? 0); its next index is \(document["next_index"]?.uint64 ?? 0)"
        )
    }
}

struct SessionDeleteCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "delete", abstract: "Deletes a session log, or all logs with a prefix. Succeeds if none exists.",
        discussion: """
            A prefix is deleted in batches of up to 1,000 logs. Exit status 3 if --if-revision does not match, 75 if \
            the outcome is unknown.
            """, aliases: ["del"])

    @Argument(help: "The session, or with --prefix a name prefix.")
    var session: String

    @Flag(help: "Delete all logs whose names begin with the argument.")
    var prefix: Bool = false

    @Flag(help: "With --prefix, list what would be deleted, without changing anything.")
    var dryRun: Bool = false

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard prefix || !dryRun else { throw ValidationError("--dry-run needs --prefix") }
        if prefix { try write.validateForPrefix(of: "log") }
    }

    func run(on client: ClusterClient) throws {
        let target: String =
            prefix ? "/v1/sessions?prefix=\(RequestTarget.percentEncoded(session.utf8))" : APIPath.session(session)
        let list = PagedList(target: target, member: "sessions", isStale: false)
        let isEmpty: Bool =
            dryRun
            ? try previewDeletion(of: list, noun: "session log", on: client) { Array(($0.string ?? "").utf8) } == 0
            : try deleteInBatches(target, of: "session log", write, on: client) == 0
        if isEmpty { client.mentionStoredName(of: session, isPrefix: prefix) }
    }
}
