import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl list`: prints keys and their values, in order.
struct ListCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Shows the keys that begin with a prefix, in order.",
        discussion:
            "Fetched page by page: each page is of one moment, all together are not. With json one object a line.")

    @Argument(help: "What the keys begin with; nothing for all.")
    var prefix = ""

    @Option(help: ArgumentHelp("At most so many keys.", valueName: "n"))
    var limit: Int?

    @Option(help: ArgumentHelp("Only keys behind this one.", valueName: "key"))
    var startAfter: String?

    @Flag(help: "Only the keys, one a line.")
    var keysOnly = false

    @Flag(help: "Read what the node asked has, which may be old.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard limit.map({ $0 > 0 }) ?? true else { throw ValidationError("--limit is a number from 1") }
    }

    func run(on client: ClusterClient) throws {
        let target = "/v1/kv?prefix=\(RequestTarget.percentEncoded(prefix.utf8))\(keysOnly ? "&values=false" : "")"
        var rows = [["KEY", "REVISION", "VALUE"]]
        let list = PagedList(target: target, member: "entries", isStale: stale, startAfter: startAfter)
        try list.forEach(on: client, limit: limit ?? .max) { item in
            guard let entry = item.object else { return }
            if let line = line(entry) {
                Console.say(line)
            } else {
                rows.append(EntryText.cells(entry))
            }
        }
        if cluster.output == .table, !keysOnly, rows.count > 1 { Console.say(TextTable(rows).text) }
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
