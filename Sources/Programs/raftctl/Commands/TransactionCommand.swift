import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl txn`: executes several operations atomically.
struct TransactionCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "txn", abstract: "Runs a transaction: evaluates comparisons, then applies operations atomically.",
        discussion: """
            Reads {"compare":[…],"then":[…],"else":[…]}. A comparison is {"key":K} with "value", "revision" or \
            "exists". An operation is {"put":{"key":K,"value":V}}, {"delete":{"key":K}} or {"get":{"key":K}}. Exit \
            status 3 if a comparison failed and `else` ran instead, 75 if the outcome is unknown.
            """)

    @Argument(help: "A file with the transaction. Read from standard input if omitted or `-`.")
    var file: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions

    func run(on client: ClusterClient) throws {
        let body = try StandardIO.readRequest(file: file)
        let request = HTTPClientRequest.json(.post, "/v1/txn", body, headers: [idempotency.header])
        let document = try client.send(request, effect: .once).document()
        let hasSucceeded = document["succeeded"]?.bool ?? false
        switch cluster.output {
        case .json: Console.say(JSONValue.object(document).text)
        case .table:
            let branch = hasSucceeded ? "the comparisons hold" : "a comparison does not hold, `else` was done"
            Console.say("\(branch), revision \(document["revision"]?.uint64 ?? 0)")
            for result in document["results"]?.array ?? [] { Console.say(result.text) }
        }
        if !hasSucceeded { throw ToolExit.compareFailed }
    }
}
