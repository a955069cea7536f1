import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl log`: the entries of a session log.
struct LogCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "log", abstract: "Shows the entries of a session log, newest first.",
        discussion: """
            The table shows messages as role and text, and shortens long texts; its exit status is 2 if the log does \
            not exist. JSON output has one complete entry per line.
            """)

    private static let defaultLimit: Int = 50

    @Argument(help: "The session.")
    var session: String

    @Option(
        help: ArgumentHelp(
            "The maximum number of stored entries: by default \(defaultLimit), or all with --follow.", valueName: "n"))
    var limit: Int?

    @Flag(help: "Show all entries.")
    var all: Bool = false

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
        guard !all || limit == nil else { throw ValidationError("--all cannot be combined with --limit") }
        guard !follow || !stale else { throw ValidationError("--follow cannot be combined with --stale") }
    }

    func run(on client: ClusterClient) throws {
        if follow { return try LogFollower(session, cluster).run(on: client, limit: limit) }
        let target = "\(APIPath.session(session))/entries?order=desc"
        let list = PagedList(target: target, member: "entries", isStale: stale)
        var table: LogTable = LogTable()
        var oldest: UInt64 = 0
        let outcome: PagedList.Outcome = try list.forEach(on: client, limit: all ? .max : limit ?? Self.defaultLimit) {
            guard let entry: JSONObject = $0.object else { return }
            oldest = entry["index"]?.uint64 ?? 0
            if cluster.output == .json { Console.say($0.text) } else { table.add(entry) }
        }
        if outcome.count == 0 {
            ListingNotice.misplacedVerb(session, takenAs: "a log's name", toList: "session logs", run: "sessions")
            guard cluster.output == .table else { return client.mentionStoredName(of: session, isPrefix: false) }
            throw client.absence(ofSession: session, "does not exist or has no entries")
        }
        if cluster.output == .table { Console.say(table.text) }
        guard outcome.isCut else { return }
        ListingNotice.cut(
            Self.notice(omitted: count(before: oldest, on: client)), isExpected: limit != nil && cluster.output == .json
        )
    }

    /// The notice about older entries; `omitted` is nil if their number is unknown.
    static func notice(omitted: UInt64?) -> String {
        let number: String = omitted.map { "\($0) " } ?? ""
        return "\(number)more \(omitted == 1 ? "entry is" : "entries are") not shown: use --all or a higher --limit"
    }

    private func count(before index: UInt64, on client: ClusterClient) -> UInt64? {
        let target: String = APIPath.session(session) + (stale ? "?consistency=stale" : "")
        // discarded: the entries are printed, and the notice works without a number
        let summary: JSONObject? = try? client.send(HTTPClientRequest(.get, target), effect: .none).document()
        guard let first: UInt64 = summary?["first_index"]?.uint64, first < index else { return nil }
        return index - first
    }
}

/// The table of `raftctl log`. It has roles only if there are messages, and heaps only if there are steps.
private struct LogTable {
    private var rows: [[String]] = []
    private var hasMessages: Bool = false
    private var hasSteps: Bool = false

    mutating func add(_ entry: JSONObject) {
        let message: MessageText? = MessageText(entry: entry)
        if message == nil { hasSteps = true } else { hasMessages = true }
        let position: [String?] = [entry["index"]?.uint64?.description, entry["timestamp"]?.string]
        let step: [String?] = ["input_heap", "output_heap", "code"].map { entry[$0]?.string }
        let content: [String?] = message.map { [$0.role, nil, nil, $0.text] } ?? ["step"] + step
        rows.append((position + content).map { ShownText.shown($0) })
    }

    var text: String {
        let head: [String?] = [
            "INDEX", "TIME", hasMessages ? "ROLE" : nil, hasSteps ? "FROM HEAP" : nil, hasSteps ? "TO HEAP" : nil,
            hasMessages ? "TEXT" : "CODE",
        ]
        let columns: [Int] = head.indices.filter { head[$0] != nil }
        return TextTable([head.compactMap(\.self)] + rows.map { row in columns.map { row[$0] } }).text
    }
}
