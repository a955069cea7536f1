import ArgumentParser
import Bytes
import Console
import HTTP

/// `raftctl put`: writes a value.
struct PutCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "put", abstract: "Writes a value.",
        discussion:
            "Exit status 3 when --if-revision or --create does not hold, 75 when it may or may not have happened.")

    @Argument(help: "The key.")
    var key: String

    @Argument(help: "The value; without it, or for `-`, standard input.")
    var value: ByteArgument?

    @Flag(help: "Only if the key is absent.")
    var create = false

    @OptionGroup var write: WriteOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if create, write.ifRevision != nil { throw ValidationError("--create and --if-revision exclude each other") }
    }

    func run(on client: ClusterClient) throws {
        let bytes =
            if let value, value.bytes != Array("-".utf8) { value.bytes } else { try StandardIO.readInput() }
        let condition = create ? [HTTPHeader("If-None-Match", "*")] : []
        let request = HTTPClientRequest(.put, APIPath.key(key), headers: write.headers + condition, body: bytes)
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
    @Option(help: ArgumentHelp("Only if it is at this revision.", valueName: "n"))
    var ifRevision: UInt64?

    @OptionGroup var idempotency: IdempotencyOptions

    var headers: [HTTPHeader] {
        [idempotency.header] + (ifRevision.map { [HTTPHeader("If-Match", "\"\($0)\"")] } ?? [])
    }
}

/// The option `--idempotency-key`.
struct IdempotencyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The name of this write, so that a repetition within ten minutes does nothing; a fresh one if left out.",
            valueName: "key"))
    var idempotencyKey: String?

    func validate() throws {
        guard idempotencyKey.map(IdempotencyHeader.isValid) ?? true else {
            throw ValidationError("--idempotency-key is 1 to 255 visible ASCII characters")
        }
    }

    var header: HTTPHeader { IdempotencyHeader.make(idempotencyKey) }
}

/// An argument that may contain any bytes.
///
/// The argument parser only accepts strings. So in an argument that is not valid UTF-8, each byte above ASCII is encoded as NUL, which no
/// argument can contain, and two hexadecimal digits.
struct ByteArgument: ExpressibleByArgument {
    let bytes: [UInt8]

    /// Encodes an argument for the parser.
    static func text(of word: [UInt8]) -> String {
        UTF8Text.string(word[...])
            ?? word.map { $0 < 0x80 ? String(UnicodeScalar($0)) : "\0" + Hex.encode([$0]) }.joined()
    }

    init(argument: String) {
        let parts = argument.utf8.split(separator: 0, omittingEmptySubsequences: false)
        bytes = parts.dropFirst().reduce(into: Array(parts[0])) { bytes, part in
            bytes += (Hex.decode(String(Substring(part.prefix(2)))) ?? []) + part.dropFirst(2)
        }
    }

    /// Replaces encoded bytes by `\xff` and the like, for messages.
    static func shown(_ text: String) -> String { text.replacing("\0", with: "\\x") }
}
