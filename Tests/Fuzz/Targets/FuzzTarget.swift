/// A reader of bytes from outside or from a disk, and the properties that must hold for all inputs.
///
/// One definition for two uses: the fuzzer looks for bytes that break it, the tests replay what the fuzzer found worth keeping.
public struct FuzzTarget: Sendable {
    /// The name on the command line of `scripts/prove fuzz`; its inputs are in `Tests/Fuzz/Corpus/NAME`.
    public let name: String
    /// The longest input, in bytes. Longer ones would only cost time.
    public let longestInput: Int
    private let check: @Sendable ([UInt8]) throws -> Void

    init(_ name: String, longestInput: Int, _ check: @escaping @Sendable ([UInt8]) throws -> Void) {
        self.name = name
        self.longestInput = longestInput
        self.check = check
    }

    /// Shows `input` to the code under test. A trap in it is a bug as well.
    /// - Throws: ``BrokenPromise``
    public func run(_ input: [UInt8]) throws { try check(input) }

    public static let all: [FuzzTarget] = [
        FuzzTarget("http-head", longestInput: 4 << 10, RequestPromises.check),
        FuzzTarget("chunked-body", longestInput: 4 << 10, RequestPromises.checkChunks),
        FuzzTarget("http-connection", longestInput: 4 << 10, ServerConnectionPromises.check),
        FuzzTarget("http-response", longestInput: 4 << 10, ResponsePromises.check),
        FuzzTarget("request-target", longestInput: 1 << 10, TextPromises.checkTargets),
        FuzzTarget("event-stream", longestInput: 4 << 10, TextPromises.checkEventStream),
        FuzzTarget("json", longestInput: 4 << 10, JSONPromises.check),
        FuzzTarget("mcp-messages", longestInput: 4 << 10, MessagePromises.check),
        FuzzTarget("etcd-messages", longestInput: 4 << 10, EtcdPromises.checkMessages),
        FuzzTarget("http2-connection", longestInput: 4 << 10, EtcdPromises.checkConnection),
        FuzzTarget("transaction-document", longestInput: 4 << 10, JSONPromises.checkTransaction),
        FuzzTarget("peer-frames", longestInput: 4 << 10, WirePromises.checkFrames),
        FuzzTarget("wire-values", longestInput: 2 << 10, WirePromises.checkValues),
        FuzzTarget("commands", longestInput: 4 << 10, CommandPromises.check),
        FuzzTarget("snapshot-stream", longestInput: 8 << 10, SnapshotPromises.check),
        FuzzTarget("documents", longestInput: 8 << 10, DocumentPromises.check),
        FuzzTarget("log-segments", longestInput: 8 << 10, SegmentPromises.check),
        FuzzTarget("etcd-database", longestInput: 16 << 10, EtcdFilePromises.checkDatabase),
        FuzzTarget("tls", longestInput: 8 << 10, TLSPromises.check),
        FuzzTarget("pem", longestInput: 8 << 10, TLSPromises.checkPEM),
        FuzzTarget("token", longestInput: 64, AccessPromises.checkToken),
        FuzzTarget("rules", longestInput: 1 << 10, AccessPromises.checkRules),
        FuzzTarget("recovery-directory", longestInput: 32 << 10, DirectoryPromises.check),
    ]

    /// The target called `name`, or `nil` when none is.
    public static func named(_ name: String) -> FuzzTarget? { all.first { $0.name == name } }
}
