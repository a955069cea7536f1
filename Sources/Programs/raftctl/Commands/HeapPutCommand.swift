import ArgumentParser
import Bytes
import Console
import HTTP
import Reactor
import Transport

/// `raftctl heap put`: streams a file into a heap.
struct HeapPutCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Uploads a file as the contents of a heap.",
        discussion: """
            If a node fails, the upload is retried on the next one, unless the input is a pipe. A file rewritten \
            during the upload is not stored. Exit status 3 if the condition of --if-revision or --create fails, 75 if \
            the outcome is unknown.
            """)

    /// The time without progress after which a node counts as failed. It gives up on the others earlier.
    private static let silenceMilliseconds: UInt64 = 45_000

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
        request.framing = source.size.map(HTTPClientRequest.Framing.parts) ?? .chunked
        let response = try send(request, source, client)
        let document = try response.document()
        guard cluster.output == .table else { return Console.say(JSONValue.object(document).text) }
        Console.say(
            """
            \(heap) \(response.status == .created ? "created" : "written") at revision \(document["revision"]?.uint64 ?? 0): \
            \(Printable.size(document["size"]?.uint64 ?? 0)), SHA-256 \(document["digest"]?.string ?? "-")
            """)
    }

    /// Tries one node after the other, for `--timeout` after all have failed once.
    private func send(
        _ request: HTTPClientRequest, _ source: UploadSource, _ client: ClusterClient
    ) throws(ToolFailure) -> HTTPClientResponse {
        defer { StandardIO.endProgress() }
        var attempts = Attempts(effect: .once, access: client.nodes.access)
        var deadline = UInt64.max
        repeat {
            let addresses = try client.findClientAddresses()
            for address in addresses where !attempts.isDenied(by: address) {
                guard source.rewind() else { throw attempts.failure(client.endpoints) }
                let result = upload(request, source, to: address, client.nodes)
                if let failure = source.failure { throw attempts.failure(because: failure) }
                if let response = try attempts.judge(result, of: address) { return response }
            }
            if !addresses.isEmpty, addresses.allSatisfy({ attempts.isDenied(by: $0) }) { break }
            deadline = min(deadline, client.nodes.loop.nowNanoseconds + client.timeoutMilliseconds * 1_000_000)
            client.forgetClientAddresses()
            client.nodes.pause(milliseconds: 100)
        } while client.nodes.loop.nowNanoseconds < deadline
        throw attempts.failure(client.endpoints)
    }

    private func upload(
        _ request: HTTPClientRequest, _ source: UploadSource, to address: Endpoint, _ nodes: NodeClients
    ) -> Result<HTTPClientResponse, HTTPClientError> {
        let connection = nodes.client(at: address)
        defer { connection.close() }
        var result: Result<HTTPClientResponse, HTTPClientError>?
        connection.upload(request, silenceMilliseconds: Self.silenceMilliseconds, from: source.next) {
            result = $0
            nodes.loop.stop()
        }
        nodes.loop.run()
        return result ?? .failure(.lost("it was interrupted"))
    }
}
