import ArgumentParser
import Bytes
import Console
import TLS

/// A command that sends requests to a cluster.
protocol ClusterCommand: ParsableCommand {
    var cluster: ClusterOptions { get }

    /// - Throws: ``ToolFailure`` if it fails.
    func run(on client: ClusterClient) throws
}

extension ClusterCommand {
    func run() throws {
        let addresses = try cluster.addresses()
        try ToolFailure.reported { try withClient(of: addresses, run(on:)) }
    }

    /// Reads the token and the CA, and calls `body` with a client that uses them.
    func withClient<Value>(of addresses: [Endpoint], _ body: (ClusterClient) throws -> Value) throws -> Value {
        let access = try cluster.access()
        for address in addresses { try access.check(address) }
        let nodes = try NodeClients(access)
        defer { nodes.close() }
        return try body(ClusterClient(nodes, endpoints: addresses, timeoutSeconds: Int(cluster.timeout.seconds)))
    }

    /// Prints the success of a command that has no other result.
    func reportDone(_ what: String) { Console.say(cluster.output == .json ? #"{"ok":true}"# : what) }
}

/// The options for the addresses of the cluster and the output format.
struct ClusterOptions: ParsableArguments {
    @Option(
        name: .customLong("endpoints"),
        help: ArgumentHelp(
            "Comma-separated cluster or client addresses of one or more nodes; the others are discovered. https:// or --ca enables TLS. (default: RAFTCTL_ENDPOINTS, or 127.0.0.1:7001)",
            valueName: "host:port,..."))
    var given: [String] = []

    /// The addresses as text: of the command line, or else of the environment.
    var endpoints: String {
        given.isEmpty
            ? Arguments.variable("RAFTCTL_ENDPOINTS").map(SavedText.variable) ?? defaults?.endpoint ?? "127.0.0.1:7001"
            : given.joined(separator: ",")
    }

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output = OutputFormat.table

    @Option(
        help: ArgumentHelp("How long to try to reach a node, in seconds or with a unit, such as 2m.", valueName: "time")
    )
    var timeout: TimeSpan = TimeSpan(seconds: 10)

    @OptionGroup var security: SecurityOptions

    func validate() throws {
        guard (1...3600).contains(timeout.seconds) else { throw ValidationError("--timeout must be 1 to 3600 seconds") }
    }

    private var usesLocalNode: Bool {
        given.isEmpty && Arguments.variable("RAFTCTL_ENDPOINTS") == nil && security.authorityPath == nil
    }

    private var defaults: LocalDefaults? { usesLocalNode ? LocalDefaults.current : nil }

    var authorityPath: String? { security.authorityPath ?? defaults?.authorityPath }

    /// `--token-file`, or else the local node's operator token if there is no other.
    var tokenFile: String? {
        security.tokenFile ?? (FoundToken.isConfigured(variable: StandardIO.variable) ? nil : defaults?.tokenPath)
    }

    /// Reads the CA and the token.
    func access() throws(ToolFailure) -> Access {
        // Unlike the package's file, one that the user has named must be valid.
        if usesLocalNode, let path = StandardIO.variable("RAFTCTL_NODE_CONFIG") { _ = try LocalNode(path) }
        var authority: CertificateAuthority?
        if let authorityPath { authority = try CertificateAuthority(file: authorityPath) }
        let token: FoundToken? = try FoundToken.find(file: tokenFile, variable: StandardIO.variable)
        return try Access(trusting: authority, token: token, sendsTokenInPlainText: security.insecure)
    }

    /// The endpoints. Without a scheme they speak TLS if an authority is given.
    /// - Throws: `ValidationError` (exit 64) for an invalid address.
    func addresses() throws -> [Endpoint] {
        let usesTLS = authorityPath != nil
        return try endpoints.split(separator: ",", omittingEmptySubsequences: false).map { part in
            let address = SavedText.trimmed(String(part))
            guard let endpoint = Endpoint(address, usesTLS: usesTLS) else {
                throw ValidationError(
                    "--endpoints: `\(part)` is not host:port, such as 10.0.0.1:7001 or https://10.0.0.1:7001")
            }
            return endpoint
        }
    }
}
