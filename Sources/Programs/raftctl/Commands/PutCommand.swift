import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl put`: writes a value.
struct PutCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Sets the value of a key.",
        discussion:
            "Exit status 3 if the condition of --if-revision or --create fails, 75 if the outcome is unknown.")

    @Argument(help: "The key.")
    var key: String

    @Argument(help: "The value. Read from standard input if omitted or `-`.")
    var value: ByteArgument?

    @Flag(help: "Write only if the key does not exist.")
    var create = false

    @Option(
        help: ArgumentHelp("Expire the key after this time, in seconds or with a unit, such as 2m.", valueName: "time"))
    var ttl: TimeSpan?

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if create, write.ifRevision != nil { throw ValidationError("--create cannot be combined with --if-revision") }
    }

    func run(on client: ClusterClient) throws {
        let bytes =
            if let value, value.bytes != Array("-".utf8) { value.bytes } else {
                try StandardIO.readInput(limit: StandardIO.maximumValueSize)
            }
        let condition = create ? [HTTPHeader("If-None-Match", "*")] : []
        let target: String = APIPath.key(key) + (ttl.map { "?ttl=\($0.seconds)" } ?? "")
        let request = HTTPClientRequest(.put, target, headers: write.headers + condition, body: bytes)
        let response = try client.send(request, effect: .once)
        let document = try response.document()
        switch cluster.output {
        case .table:
            let verb = response.status == .created ? "created" : "written"
            Console.say("\(key) \(verb) at revision \(document["revision"]?.uint64 ?? 0)")
        case .json: Console.say(JSONValue.object(document).text)
        }
    }
}

/// The options of commands that write a key or a heap.
struct WriteOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Proceed only if this is the current revision (compare-and-swap).", valueName: "n"))
    var ifRevision: UInt64?

    @OptionGroup var idempotency: IdempotencyOptions

    /// Rejects both options: deleting a prefix takes several requests.
    func validateForPrefix(of noun: String) throws {
        guard ifRevision == nil, idempotency.idempotencyKey == nil else {
            throw ValidationError("--if-revision and --idempotency-key apply to one \(noun), not to --prefix")
        }
    }

    var headers: [HTTPHeader] {
        [idempotency.header] + (ifRevision.map { [HTTPHeader("If-Match", "\"\($0)\"")] } ?? [])
    }
}

/// The option `--idempotency-key`.
struct IdempotencyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The idempotency key. A retry with the same key within 10 minutes has no effect. Generated if omitted.",
            valueName: "key"))
    var idempotencyKey: String?

    func validate() throws {
        guard idempotencyKey.map(IdempotencyHeader.isValid) ?? true else {
            throw ValidationError("--idempotency-key must be 1 to 255 visible ASCII characters")
        }
    }

    var header: HTTPHeader { IdempotencyHeader.make(idempotencyKey) }
}
