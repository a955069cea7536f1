import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl list`: prints keys and their values, in order.
struct ListCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the keys with a prefix, in order.",
        discussion:
            "Keys are fetched in pages. Each page is a consistent snapshot, but the whole listing is not. JSON output has one object per line."
    )

    @Argument(help: "The key prefix. Omit it for all keys.")
    var prefix = ""

    @Option(help: ArgumentHelp("The maximum number of keys.", valueName: "n"))
    var limit: Int?

    @Option(help: ArgumentHelp("List only keys after this one.", valueName: "key"))
    var startAfter: String?

    @Flag(help: "Print only the keys, one per line.")
    var keysOnly = false

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard limit.map({ $0 > 0 }) ?? true else { throw ValidationError("--limit must be at least 1") }
    }

    func run(on client: ClusterClient) throws {
        let target = "/v1/kv?prefix=\(RequestTarget.percentEncoded(prefix.utf8))\(keysOnly ? "&values=false" : "")"
        var rows = [["KEY", "REVISION", "VALUE"]]
        let list = PagedList(target: target, member: "entries", isStale: stale, startAfter: startAfter)
        let outcome: PagedList.Outcome = try list.forEach(on: client, limit: limit ?? .max) { item in
            guard let entry = item.object else { return }
            if let line = line(entry) {
                Console.say(line)
            } else {
                rows.append(EntryText.cells(entry))
            }
        }
        if cluster.output == .table, !keysOnly, rows.count > 1 { Console.say(TextTable(rows).text) }
        guard outcome.isCut else { return }
        ListingNotice.cut(
            "more keys are not shown: raise --limit, or continue with --start-after",
            isExpected: cluster.output == .json || keysOnly)
    }

    /// The line for an entry in a format without columns, which can be printed at once; else nil.
    private func line(_ entry: JSONObject) -> String? {
        let key = entry["key"] ?? ["key_base64": entry["key_base64"] ?? .null]
        switch cluster.output {
        case .json: return keysOnly ? key.text : JSONValue.object(entry).text
        case .table: return keysOnly ? ShownText.shown(EntryText.key(of: entry), limit: 1024) : nil
        }
    }
}
