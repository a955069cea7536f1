import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl heap`: the contents of heaps.
struct HeapGroupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "heap", abstract: "Writes, reads, lists and deletes the contents of heaps.",
        subcommands: [HeapPutCommand.self, HeapGetCommand.self, HeapListCommand.self, HeapDeleteCommand.self])
}

struct HeapListCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the heaps that have contents.",
        discussion:
            "`raftctl heaps --all` also lists the heaps that have only tags. JSON output has one object per line."
    )

    @Argument(help: "The name prefix. Omit it to list all.")
    var prefix = ""

    @Flag(help: "Read the contacted node's local state, which may be stale.")
    var stale = false

    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let target = "/v1/heaps?contents=true&prefix=\(RequestTarget.percentEncoded(prefix.utf8))"
        let list = PagedList(target: target, member: "results", isStale: stale)
        try list.show(on: client, as: cluster.output, columns: ["HEAP", "SIZE", "REVISION", "SHA-256", "TAGS"]) {
            heap in
            let digest = heap["digest"]?.string.map { "\($0.prefix(12))…" }
            return [
                ShownText.shown(heap["heap"]?.string), Printable.size(heap["size"]?.uint64 ?? 0),
                "\(heap["revision"]?.uint64 ?? 0)", digest ?? "-", HeapsCommand.text(heap["tags"]?.object),
            ]
        }
    }
}

struct HeapDeleteCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Deletes the contents and the tags of a heap.",
        discussion:
            "Session log entries that refer to the heap are kept. Exit status 3 if --if-revision does not match.")

    @Argument(help: "The heap.")
    var heap: String

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let request = HTTPClientRequest(.delete, APIPath.heap(heap), headers: write.headers)
        let document = try client.send(request, effect: .once).document()
        guard cluster.output == .table else { return Console.say(JSONValue.object(document).text) }
        let revision = document["revision"]?.uint64 ?? 0
        Console.say(
            document["deleted"]?.bool == true ? "\(heap) deleted at revision \(revision)" : "\(heap) did not exist")
    }
}
