import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl usage`: shows what fills the store.
struct UsageCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "usage", abstract: "Shows the largest prefixes, session logs, keys and heaps.",
        discussion:
            "Names are grouped up to the next / or : after the prefix. Shared data counts for each fork or heap.")

    private static let groups: [(member: String, noun: String)] = [
        ("sessions", "session log"), ("keys", "key"), ("heaps", "heap"),
    ]

    @Argument(help: "The name prefix. Omit it for the whole store.")
    var prefix: String = ""

    @Option(help: ArgumentHelp("The number of rows in each table, up to 1000. (default: 10)", valueName: "n"))
    var limit: Int?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (1...1000).contains(limit ?? 1) else { throw ValidationError("--limit must be 1 to 1000") }
    }

    func run(on client: ClusterClient) throws {
        let rows: Int = limit ?? 10
        let target = "/v1/usage?limit=\(rows)&prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        let usage = try client.send(HTTPClientRequest(.get, target), effect: .none).document()
        if cluster.output == .json { Console.say(JSONValue.object(usage).text) } else { showTables(usage) }
        let omitted: [String] = Self.groups.compactMap { member, noun in
            let count: UInt64 = usage[member]?.object?["count"]?.uint64 ?? 0
            return count > rows ? ShownText.count(count - UInt64(rows), "more \(noun)") : nil
        }
        guard !omitted.isEmpty else { return }
        ListingNotice.cut(
            "not shown: \(omitted.joined(separator: ", ")). Raise --limit, or give a prefix",
            isExpected: limit != nil && cluster.output == .json)
    }

    private func showTables(_ usage: JSONObject) {
        Console.say("state: \(Self.size(usage))")
        if let staged = usage["staged"]?.uint64, staged > 0 {
            Console.say("unfinished large writes: \(Printable.size(staged))")
        }
        if let warning = HistoryWarning(usage) { Console.say("\(warning.message). \(HistoryWarning.advice).") }
        for (member, noun) in Self.groups {
            guard let group = usage[member]?.object else { continue }
            Console.say("\n\(ShownText.count(group["count"]?.uint64 ?? 0, noun)): \(Self.size(group))")
            Self.show(group["prefixes"], columns: ["SIZE", "COUNT", "PREFIX"]) {
                [Self.size($0), "\($0["count"]?.uint64 ?? 0)", ShownText.line($0["prefix"]?.string)]
            }
            Self.show(group["largest"], columns: ["SIZE", "NAME"]) {
                [Self.size($0), ShownText.line($0["name"]?.string)]
            }
        }
    }

    private static func size(_ object: JSONObject) -> String { Printable.size(object["size"]?.uint64 ?? 0) }

    private static func show(_ list: JSONValue?, columns: [String], _ row: (JSONObject) -> [String]) {
        let rows = (list?.array ?? []).compactMap(\.object).map(row)
        if !rows.isEmpty { Console.say(TextTable([columns] + rows).text) }
    }
}
