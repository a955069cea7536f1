import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl heaps`: heap snapshots by their tags.
struct HeapsCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "heaps", abstract: "Lists the heaps that have tags, or all heaps with --all.",
        discussion: """
            `raftctl heaps --all` lists every heap that has contents or tags, with its size and tags. JSON output has \
            one object per line.
            """)

    /// The rows per table of `--all`, which bounds memory. Each table has its own header and column widths.
    private static let tableRows: Int = 1000

    @Argument(help: "The name prefix. Omit it to list all.")
    var prefix = ""

    @Option(help: ArgumentHelp("List only heaps with this tag. Can be repeated.", valueName: "key=value"))
    var tag: [String] = []

    @Flag(help: "Include heaps without tags, and show sizes. A heap without contents has no size.")
    var all: Bool = false

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let tags = tag.map { "&tag=\(RequestTarget.percentEncoded($0.utf8))" }.joined()
        let target = "/v1/heaps?prefix=\(RequestTarget.percentEncoded(prefix.utf8))\(tags)"
        let list = PagedList(target: target, member: "results", isStale: stale)
        let count: Int = try all ? showAll(MergedHeapList(list), on: client) : showTagged(list, on: client)
        if count == 0 { ListingNotice.misplacedVerb(prefix, takenAs: "a prefix", toList: "heaps", run: "heaps --all") }
    }

    /// - Returns: the number of heaps.
    private func showTagged(_ list: PagedList, on client: ClusterClient) throws -> Int {
        try list.show(on: client, as: cluster.output, columns: ["HEAP", "TAGS"]) {
            [ShownText.shown($0["heap"]?.string), HeapsCommand.text($0["tags"]?.object)]
        }.count
    }

    /// - Returns: the number of heaps.
    private func showAll(_ list: MergedHeapList, on client: ClusterClient) throws -> Int {
        var list: MergedHeapList = list
        var count: Int = 0
        var rows: [[String]] = []
        func flush() {
            if !rows.isEmpty { Console.say(TextTable([["HEAP", "SIZE", "TAGS"]] + rows).text) }
            rows = []
        }
        while let heap: JSONObject = try list.next(on: client) {
            count += 1
            guard cluster.output == .table else {
                Console.say(JSONValue.object(heap).text)
                continue
            }
            let size: String = heap["size"]?.uint64.map(Printable.size) ?? "-"
            rows.append([ShownText.shown(heap["heap"]?.string), size, HeapsCommand.text(heap["tags"]?.object)])
            if rows.count == HeapsCommand.tableRows { flush() }
        }
        flush()
        return count
    }

    static func text(_ tags: JSONObject?) -> String {
        let pairs = (tags?.members ?? []).map { "\($0.key)=\($0.value.string ?? "")" }
        return pairs.isEmpty ? "-" : ShownText.shown(Array(pairs.joined(separator: " ").utf8), limit: 256)
    }
}

/// `raftctl tag`: the tags of a heap, changed first if tags are given.
struct TagCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "tag", abstract: "Shows, sets or removes the tags of a heap.")

    @Argument(help: "The heap.")
    var heap: String

    @Argument(help: ArgumentHelp("Tags to set; `KEY=` removes a tag. Other tags are kept.", valueName: "key=value"))
    var tags: [String] = []

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if let wrong = tags.first(where: { !$0.contains("=") || $0.hasPrefix("=") }) {
            throw ValidationError("`\(wrong)` is not a valid tag: use KEY=VALUE, or KEY= to remove a tag")
        }
    }

    func run(on client: ClusterClient) throws {
        let path = APIPath.heap(heap) + "/tags"
        var changes = JSONObject()
        for tag in tags {
            let parts = tag.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            changes[String(parts[0])] = parts[1].isEmpty ? .null : .string(String(parts[1]))
        }
        let request =
            tags.isEmpty
            ? HTTPClientRequest(.get, path)
            : .json(.patch, path, JSONValue.object(changes).encoded, headers: [idempotency.header])
        let document = try client.send(request, effect: tags.isEmpty ? .none : .once).document()
        Console.say(
            cluster.output == .json ? JSONValue.object(document).text : HeapsCommand.text(document["tags"]?.object))
        if tags.isEmpty, document["tags"]?.object?.members.isEmpty ?? true {
            ListingNotice.misplacedVerb(heap, takenAs: "a heap's name", toList: "tags", run: "heaps")
        }
    }
}
