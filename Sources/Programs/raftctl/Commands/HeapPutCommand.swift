import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl heap put`: streams a file into a heap.
struct HeapPutCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Uploads a file as the contents of a heap.",
        discussion: """
            If a node fails, the upload is retried on the next one, unless the input is a pipe. A file rewritten \
            during the upload is not stored. Exit status 3 if the condition of --if-revision or --create fails, 75 if \
            the outcome is unknown.
            """)

    @Argument(help: "The heap.")
    var heap: String

    @Argument(help: "The input file; `-` for standard input.")
    var file = "-"

    @Option(help: ArgumentHelp("The media type returned to readers, such as image/png.", valueName: "type"))
    var type: String?

    @Flag(help: "Write only if the heap has no contents.")
    var create = false

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if create, write.ifRevision != nil { throw ValidationError("--create cannot be combined with --if-revision") }
    }

    func run(on client: ClusterClient) throws {
        let source = try UploadSource(file)
        var request = HTTPClientRequest(.put, APIPath.heap(heap), headers: write.headers)
        if create { request.headers.append(HTTPHeader("If-None-Match", "*")) }
        if let type { request.headers.append(HTTPHeader("Content-Type", type)) }
        let response = try client.upload(request, from: source)
        let document = try response.document()
        guard cluster.output == .table else { return Console.say(JSONValue.object(document).text) }
        Console.say(
            """
            \(heap) \(response.status == .created ? "created" : "written") at revision \(document["revision"]?.uint64 ?? 0): \
            \(Printable.size(document["size"]?.uint64 ?? 0)), SHA-256 \(document["digest"]?.string ?? "-")
            """)
    }
}
