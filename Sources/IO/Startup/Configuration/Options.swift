public import HTTP
public import Logging
import Members
public import Raft
public import Reactor
import Storage

/// The validated configuration of a node. Times are in milliseconds, sizes in bytes.
public struct Options: Sendable, Equatable {
    /// Nil for a standalone node: a cluster of one, whose data are in `sessions`.
    public let cluster: ClusterOptions?
    public let nodeID: String
    /// Nil for a metadata-only node, and for one that serves stdin and stdout.
    public let client: ClientOptions?
    /// The session log of MCP calls on stdin that name none.
    public let stdioSessionLog: [UInt8]?

    let dataRoot: DataRoot
    let configurationPath: String?
    public let maxValueSize: Int
    public let maxAppendSize: Int
    public let maxHeapSize: UInt64
    /// Nil for the default, half of the file system.
    public let maxContentsSize: UInt64?
    /// Nil for the default.
    public let sweepMilliseconds: UInt64?
    /// `--purge-after`
    public let purgeMilliseconds: UInt64?
    /// `--archive-after`: false for `never`, and else the time if one is given.
    let archives: Bool
    let archiveMilliseconds: UInt64?
    let maxSessionSize: UInt64?
    let leaderPriority: UInt32
    /// `--leader-placement`
    let placesLeader: Bool
    let healing: HealingSettings
    public let segmentSize: UInt64
    /// The number of applied entries after which the log is compacted, if it is larger than the last snapshot.
    public let snapshotEntries: UInt64
    /// Nil for the default, a quarter of the memory (`Memory`).
    public let maxStateSize: UInt64?
    /// Nil for the default, which follows from the limit of the state.
    let maxHistorySize: UInt64?
    /// `--max-format`; the newest format by default.
    public let maxFormat: DiskFormat
    /// `--max-txn-ops`
    public let maxTxnOperations: Int
    /// `--advertise-client-urls`; empty to advertise the listening address.
    public let clientURLs: [ClientURL]
    /// Nil for as many as the descriptor limit allows (`ConnectionLimit`).
    public let maxConnections: Int?

    /// The settings of the Raft core.
    /// - Invariant: 0 < heartbeat < election minimum <= election maximum
    public let raftSettings: RaftSettings

    /// `--watch-progress-interval`
    public let progressMilliseconds: UInt64
    /// `--drain-wait`
    public let drainWaitMilliseconds: UInt64

    /// Further host names of this node.
    public let allowedHosts: AllowList
    /// The origins whose web pages may call this node.
    public let allowedOrigins: AllowList

    public let security: SecurityOptions

    /// About values that are taken literally, though they look mistyped.
    let literalWarnings: [String]
    let unknownVariables: [UnknownVariable]

    /// The only option that can change while the node runs.
    public var logLevel: Logger.Level
    public let logFormat: LogFormat

    /// True for a standalone node without a port, whose only client is on stdin and stdout.
    public var servesStdio: Bool { cluster == nil && client == nil }

    /// The name of the node's directory in the ``DataRoot``.
    var directoryName: String { NodeDirectory.name(memberID: cluster.map { _ in nodeID }) }

    /// The log's settings.
    public var logSettings: SegmentedLog.Settings { SegmentedLog.Settings(segmentSize: segmentSize) }

    /// Warnings about valid but doubtful settings, one line each.
    public var warnings: [String] {
        let ports = [
            ("client", client?.listenAddress, security.clientCertificate != nil, "--http-cert"),
            ("cluster", cluster?.listenAddress, security.clusterAuthority != nil, "--cluster-ca"),
        ]
        return unknownVariables.map(\.description) + literalWarnings
            + ports.compactMap { port, address, hasTLS, flag in
                guard let address, !address.isLoopback, !hasTLS else { return nil }
                return
                    "the \(port) port listens on the non-loopback address \(address.ip) without TLS: keep it on a trusted network, or give \(flag)"
            }
    }
}

/// The client port.
public struct ClientOptions: Sendable, Equatable {
    public enum Transport: Sendable, Equatable {
        /// `--http-port`
        case streamableHTTP
        /// `--sse-port`
        case serverSentEvents
    }

    /// With port 0 the system chooses a free one.
    public let listenAddress: SocketAddress
    public let transport: Transport

    /// - Returns: nil without a client port.
    /// - Throws: for an invalid port or host, or two client ports.
    init?(_ settings: Settings) throws(StartFailure) {
        let httpPort = try settings.port(.httpPort, lowest: 0)
        let ssePort = try settings.port(.ssePort, lowest: 0)
        let address = try settings.listenAddress(
            .httpHost, fallback: Options.Default.httpHost, port: httpPort ?? ssePort ?? 0)
        if httpPort != nil && ssePort != nil {
            throw settings.refusal(
                of: [.httpPort, .ssePort], "--http-port and --sse-port are mutually exclusive: give one of them")
        }
        guard httpPort != nil || ssePort != nil else { return nil }
        listenAddress = address
        transport = httpPort != nil ? .streamableHTTP : .serverSentEvents
    }
}

/// The format of the log: `--log-format`.
public enum LogFormat: String, Sendable, CaseIterable {
    case text
    case json
}
