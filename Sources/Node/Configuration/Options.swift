import API
import Logging
import Raft
import Reactor

/// The validated configuration of a node. Times are in milliseconds, sizes in bytes.
struct Options: Sendable, Equatable {
    /// Nil for a standalone node: a cluster of one, whose data are in `sessions`.
    let cluster: ClusterOptions?
    let nodeID: String
    /// Nil for a metadata-only node, and for one that serves stdin and stdout.
    let client: ClientOptions?
    /// The session log of MCP calls on stdin that name none.
    let stdioSessionLog: [UInt8]?

    let sessionDBPath: String
    let maxValueSize: Int
    let maxHeapSize: UInt64
    /// Nil for the default, half of the file system.
    let maxContentsSize: UInt64?
    /// Nil for the default.
    let sweepMilliseconds: UInt64?
    let segmentSize: UInt64
    /// The number of applied entries after which the log is compacted, if it is larger than the last snapshot.
    let snapshotEntries: UInt64
    /// Nil for the default, a quarter of the memory (`Memory`).
    let maxStateSize: UInt64?
    /// True if the given limit was smaller than the least one.
    let isStateSizeRaised: Bool
    /// Nil for as many as the descriptor limit allows (`ConnectionLimit`).
    let maxConnections: Int?

    /// The settings of the Raft core.
    /// - Invariant: 0 < heartbeat < election minimum <= election maximum
    let raftSettings: RaftSettings

    /// `--watch-progress-interval`
    let progressMilliseconds: UInt64
    /// `--drain-wait`
    let drainWaitMilliseconds: UInt64

    /// Further host names of this node that browsers may use.
    let allowedHosts: AllowList
    /// The origins whose web pages may call this node.
    let allowedOrigins: AllowList

    let security: SecurityOptions

    /// About values that are taken literally, though they look mistyped.
    let literalWarnings: [String]
    let unknownVariables: [UnknownVariable]

    /// The only option that can change while the node runs.
    var logLevel: Logger.Level
    let logFormat: LogFormat

    /// True for a standalone node without a port, whose only client is on stdin and stdout.
    var servesStdio: Bool { cluster == nil && client == nil }

    /// The log's settings.
    var logSettings: SegmentedLog.Settings { SegmentedLog.Settings(segmentSize: segmentSize) }

    /// Warnings about valid but doubtful settings, one line each.
    var warnings: [String] {
        let ports = [
            ("client", client?.listenAddress, security.clientCertificate != nil, "--http-cert"),
            ("cluster", cluster?.listenAddress, security.clusterAuthority != nil, "--cluster-ca"),
        ]
        let raised = isStateSizeRaised ? ["--max-state-size is less than 1MiB, so 1MiB counts"] : []
        return unknownVariables.map(\.description) + literalWarnings + raised
            + ports.compactMap { port, address, hasTLS, flag in
                guard let address, !address.isLoopback, !hasTLS else { return nil }
                return
                    "the \(port) port listens on \(address.ip), beyond this machine, without TLS: keep it on a trusted network, or give \(flag)"
            }
    }
}

/// The client port.
struct ClientOptions: Sendable, Equatable {
    enum Transport: Sendable, Equatable {
        /// `--http-port`
        case streamableHTTP
        /// `--sse-port`
        case serverSentEvents
    }

    /// With port 0 the system chooses a free one.
    let listenAddress: SocketAddress
    let transport: Transport

    /// - Returns: nil without a client port.
    /// - Throws: for an invalid port or host, or two client ports.
    init?(_ settings: Settings) throws(StartFailure) {
        let httpPort = try settings.port(.httpPort, lowest: 0)
        let ssePort = try settings.port(.ssePort, lowest: 0)
        let address = try settings.listenAddress(
            .httpHost, fallback: Options.Default.httpHost, port: httpPort ?? ssePort ?? 0)
        if httpPort != nil && ssePort != nil {
            throw settings.refusal(
                of: [.httpPort, .ssePort], "--http-port and --sse-port exclude each other: give one of them")
        }
        guard httpPort != nil || ssePort != nil else { return nil }
        listenAddress = address
        transport = httpPort != nil ? .streamableHTTP : .serverSentEvents
    }
}
