import ArgumentParser
import Bytes
import HTTP

/// `raftctl search`: finds a text in conversations.
struct SearchCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "search", abstract: "Finds a text in conversations, ignoring case, the newest first.",
        discussion: "JSON output has one object per line. Exit status 2 if nothing matches.")

    @Argument(help: "An exact phrase, or the words for --match words.")
    var text: String

    @Option(help: ArgumentHelp("substring, or words: all words in any order, ignoring accents.", valueName: "mode"))
    var match: String = "substring"

    @Option(help: ArgumentHelp("Only the session logs whose names begin with this text.", valueName: "text"))
    var prefix: String = ""

    @Option(help: ArgumentHelp("The maximum number of matches.", valueName: "n"))
    var limit: Int?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard !text.isEmpty else { throw ValidationError("the text cannot be empty") }
        guard ["substring", "words"].contains(match) else { throw ValidationError("--match takes substring or words") }
        guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
    }

    func run(on client: ClusterClient) throws {
        let query: String =
            "text=\(RequestTarget.percentEncoded(text.utf8))&prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        let list = PagedList(target: "/v1/search?\(query)&match=\(match)", member: "matches", isStale: false)
        let outcome: PagedList.Outcome = try list.show(
            on: client, limit: limit ?? .max, as: cluster.output, columns: ["SESSION", "INDEX", "TIME", "EXCERPT"]
        ) { match in
            [
                ShownText.shown(match["session"]?.string), "\(match["index"]?.uint64 ?? 0)",
                ShownText.shown(match["timestamp"]?.string), ShownText.line(match["excerpt"]?.string),
            ]
        }
        guard outcome.count > 0 else {
            throw ToolFailure("no conversation has \(ShownText.shown(text))", ToolExit.keyAbsent)
        }
        if outcome.isCut {
            ListingNotice.cut("there may be more matches: raise --limit", isExpected: cluster.output == .json)
        }
    }
}
