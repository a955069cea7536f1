import ArgumentParser
import StateMachine

/// The command line as typed, and its help. All values are optional strings, since the environment or the file may supply them; `Settings`
/// and `Options` check them.
struct DaemonFlags: SettingsCommand {
    static let configuration = CommandConfiguration(
        commandName: "raftd",
        abstract: "A replicated store for AI agents.",
        usage: """
            raftd [--session-id NAME] [options]
            raftd --http-port PORT [options]
            raftd --cluster-port PORT --node-id ID --peers LIST --http-port PORT [options]
            raftd --cluster-port PORT --node-id ID --join HOST:PORT --http-port PORT [options]
            raftd recover --force-single --node-id ID [--data-dir DIR] [--advertise-addr HOST:PORT] [--yes]
            """,
        discussion: """
            Runs one node of a cluster, or a standalone node. Without a port, it serves MCP to one client on stdin and \
            stdout, one JSON message per line.

            Every flag can also be set in the environment (RAFTD_HTTP_PORT for --http-port) or, by name, in the JSON \
            object of a --config file. The command line overrides the environment, which overrides the file.

            Sizes are in bytes, or take the unit KiB, MiB or GiB. Durations take the unit ms, s, m, h or d. For those \
            shown as <ms>, a plain number means milliseconds.
            """,
        version: "raftd \(Version.current)"
    )

    @OptionGroup(title: "Cluster") var cluster: ClusterFlags
    @OptionGroup(title: "Clients") var clients: ClientFlags
    @OptionGroup(title: "Security") var security: SecurityFlags
    @OptionGroup(title: "Storage") var storage: StorageFlags
    @OptionGroup(title: "Timing") var timing: TimingFlags
    @OptionGroup(title: "Logs and configuration") var logging: LoggingFlags

    func given(_ flag: FlagName) -> String? {
        switch flag {
        case .clusterPort: cluster.clusterPort
        case .nodeID: cluster.nodeID
        case .peers: Self.text(of: cluster.peers)
        case .join: cluster.join
        case .autoJoin: cluster.autoJoin ? "true" : nil
        case .replaceAfter: cluster.replaceAfter
        case .expireLearnersAfter: cluster.expireLearnersAfter
        case .joinAsLearner: cluster.joinAsLearner ? "true" : nil
        case .advertiseAddress: cluster.advertiseAddr
        case .clusterHost: cluster.clusterHost
        case .metadataOnly: cluster.metadataOnly ? "true" : nil
        case .httpPort: clients.httpPort
        case .ssePort: clients.ssePort
        case .httpHost: clients.httpHost
        case .maxConnections: clients.maxConnections
        case .allowedHosts: Self.text(of: clients.allowedHosts)
        case .allowedOrigins: Self.text(of: clients.allowedOrigins)
        case .sessionID: clients.sessionID
        case .maxTxnOps: clients.maxTxnOps
        case .advertiseClientURLs: Self.text(of: clients.advertiseClientUrls)
        case .clusterCA: security.clusterCA
        case .clusterCert: security.clusterCert
        case .httpCert: security.httpCert
        case .clientCA: security.clientCA
        case .requireTokens: security.requireTokens ? "true" : nil
        case .insecure: security.insecure ? "true" : nil
        case .sessionDBPath: storage.sessionDBPath
        case .maxValueSize: storage.maxValueSize
        case .maxAppendSize: storage.maxAppendSize
        case .maxHeapSize: storage.maxHeapSize
        case .maxSessionSize: storage.maxSessionSize
        case .purgeAfter: storage.purgeAfter
        case .archiveAfter: storage.archiveAfter
        case .maxContentsSize: storage.maxContentsSize
        case .sweepInterval: storage.sweepInterval
        case .maxHistorySize: storage.maxHistorySize
        case .segmentSize: storage.segmentSize
        case .maxStateSize: storage.maxStateSize
        case .snapshotEntries: storage.snapshotEntries
        case .maxFormat: storage.maxFormat
        case .progressInterval: timing.watchProgressInterval
        case .heartbeatInterval: timing.heartbeatInterval
        case .electionTimeoutMin: timing.electionTimeoutMin
        case .electionTimeoutMax: timing.electionTimeoutMax
        case .leaderPriority: timing.leaderPriority
        case .leaderPlacement: timing.leaderPlacement
        case .drainWait: timing.drainWait
        case .logLevel: logging.logLevel
        case .logFormat: logging.logFormat
        case .config: logging.config
        }
    }

    /// A list in one text; nil if the flag is not given.
    private static func text(of list: [String]) -> String? { list.isEmpty ? nil : list.joined(separator: ",") }

    func launch(_ settings: Settings) throws(StartFailure) -> Launch {
        let options = try Options(settings)
        return logging.checkConfig ? .check(options) : .run(options)
    }
}

extension Option<String?> {
    /// - Parameter value: what the help calls the value.
    init(help: String, value: String) {
        self.init(help: ArgumentHelp(help, valueName: value))
    }
}

extension Option<[String]> {
    /// A list. The flag may be repeated, which adds to it.
    init(wrappedValue: [String], help: String, value: String) {
        self.init(wrappedValue: wrappedValue, help: ArgumentHelp(help, valueName: value))
    }
}

struct ClusterFlags: ParsableArguments {
    @Option(help: "The port for traffic between nodes. Enables cluster mode.", value: "port")
    var clusterPort: String?

    @Option(help: "This node's ID, as it appears in logs, peer lists and status. (default: node1)", value: "id")
    var nodeID: String?

    @Option(
        help:
            "The initial members of a new cluster, as comma-separated id@host:port or host:port. All nodes can use the same list. The cluster forms once all of them run.",
        value: "list")
    var peers: [String] = []

    @Option(
        help: "Join the cluster through this member. Ignored if the node has data, or has been a member.",
        value: "host:port")
    var join: String?

    @Flag(help: "Join as a non-voting learner that is not promoted.")
    var joinAsLearner = false

    @Flag(help: "With an empty data directory, join the cluster of --peers, if they have one.")
    var autoJoin: Bool = false

    @Option(
        help: "Replace a member's disk once it has responded with an empty one for this long. (default: never)",
        value: "time")
    var replaceAfter: String?

    @Option(help: "Remove a read replica that has been unreachable for this long. (default: never)", value: "time")
    var expireLearnersAfter: String?

    @Option(
        help: "The cluster address advertised to other nodes. (default: {node-id}:{cluster-port})", value: "host:port")
    var advertiseAddr: String?

    @Option(
        help:
            "The IP address that the cluster port listens on. (default: the advertised one if that is loopback, else 0.0.0.0)",
        value: "ip")
    var clusterHost: String?

    @Flag(help: "Run a cluster node without a client port.")
    var metadataOnly = false
}

struct ClientFlags: ParsableArguments {
    @Option(help: "The port for clients: REST under /v1 and MCP at /mcp. 0 picks a free port.", value: "port")
    var httpPort: String?

    @Option(
        help: "The client port, for the older MCP transport (SSE). Cannot be combined with --http-port.", value: "port")
    var ssePort: String?

    @Option(help: "The IP address that the client port listens on. (default: 127.0.0.1)", value: "ip")
    var httpHost: String?

    @Option(
        help: "Comma-separated URLs at which clients reach this node. (default: its listening address)",
        value: "list")
    var advertiseClientUrls: [String] = []

    @Option(help: "The maximum number of operations in an etcd transaction, up to 30000. (default: 128)", value: "n")
    var maxTxnOps: String?

    @Option(
        help:
            "The maximum number of concurrent connections; further ones get 503. (default: the descriptor limit less a reserve)",
        value: "n")
    var maxConnections: String?

    @Option(
        help:
            "Additional host names of this node, for browsers and for a port without TLS or tokens, comma-separated. * allows any.",
        value: "list")
    var allowedHosts: [String] = []

    @Option(
        help: "Origins (https://host) whose pages may call this node, comma-separated. * allows any.", value: "list")
    var allowedOrigins: [String] = []

    @Option(help: "The session log for calls on stdio that specify none. (default: none)", value: "name")
    var sessionID: String?
}

struct SecurityFlags: ParsableArguments {
    @Option(
        name: .customLong("cluster-ca"),
        help: ArgumentHelp(
            "The CA of the node certificates (see raftctl cert new). If the file has the CA's key, each node issues its own certificate.",
            valueName: "file"))
    var clusterCA: String?

    @Option(help: "This node's certificate and key, if --cluster-ca does not have the CA's key.", value: "files")
    var clusterCert: String?

    @Option(
        help: "The certificate and key of the client port. auto issues one from the cluster CA.",
        value: "files|auto")
    var httpCert: String?

    @Option(
        help: "The CA of client certificates. A certificate has the permissions of the token named by its common name.",
        value: "file")
    var clientCA: String?

    @Flag(help: "Serve public addresses without tokens, and accept nodes without TLS on the cluster port.")
    var insecure = false

    @Flag(help: "Require a token even if the cluster has none. Create the first one with the operator token.")
    var requireTokens: Bool = false
}

struct StorageFlags: ParsableArguments {
    @Option(name: FlagName.dataDirectoryNames, help: FlagName.dataDirectoryHelp)
    var sessionDBPath: String?

    @Option(help: "The maximum size of a value; larger ones get 413. (default: 1MiB)", value: "size")
    var maxValueSize: String?

    @Option(
        help: "The maximum size of a write to a conversation. (default: 8MiB, or what a segment holds)", value: "size")
    var maxAppendSize: String?

    @Option(help: "The size of a log segment. The largest write must fit in one. (default: 64MiB)", value: "size")
    var segmentSize: String?

    @Option(
        help:
            "The maximum size of the state, 1MiB or more. Writes beyond it get 507 on every member. (default: a quarter of memory)",
        value: "size")
    var maxStateSize: String?

    @Option(
        help:
            "The memory limit for etcd history, applied on every member. (default: a quarter of --max-state-size, up to 2GiB)",
        value: "size")
    var maxHistorySize: String?

    @Option(
        help: "The maximum size of a heap's contents, 1MiB to 16GiB; larger ones get 413. (default: 1GiB)",
        value: "size")
    var maxHeapSize: String?

    @Option(
        help:
            "The maximum disk space for the contents of all heaps and for archived entries on this node. (default: half of the disk)",
        value: "size")
    var maxContentsSize: String?

    @Option(
        help:
            "The garbage collection interval. Unreferenced heap contents are deleted after one to two intervals, or sooner if space is low. (default: 600000)",
        value: "ms")
    var sweepInterval: String?

    @Option(
        help:
            "Erase deleted data from all files and histories within this time, 1m or more. A third of it remains as history. (default: 30d)",
        value: "time")
    var purgeAfter: String?

    @Option(
        help:
            "Also move the entries of session logs to disk after this time without a change; `never` keeps all in memory. (default: only when memory is short)",
        value: "time")
    var archiveAfter: String?

    @Option(
        help: "The maximum size of one session log, 1KiB or more; a write beyond it gets 413. (default: no limit)",
        value: "size")
    var maxSessionSize: String?

    @Option(
        help: "Take a snapshot and compact the log after this many entries, or changes of keys. (default: 200000)",
        value: "n")
    var snapshotEntries: String?

    @Option(
        help:
            "Hold the disk format at this version, so that an upgrade can be rolled back. Set it on every node; the lowest is 10. (default: the newest that all members support)",
        value: "n")
    var maxFormat: String?
}

struct TimingFlags: ParsableArguments {
    @Option(help: "The maximum time between a leader's heartbeats. (default: 100)", value: "ms")
    var heartbeatInterval: String?

    @Option(help: "The lower bound of the randomized election timeout. (default: 300)", value: "ms")
    var electionTimeoutMin: String?

    @Option(help: "The upper bound of the randomized election timeout. (default: 500)", value: "ms")
    var electionTimeoutMax: String?

    @Option(help: "Leadership moves to the voter with the highest priority, 0 to 1000. (default: 0)", value: "n")
    var leaderPriority: String?

    @Option(
        help: "Whether this node hands leadership over for archive space, priority and distance. (default: on)",
        value: "on|off")
    var leaderPlacement: String?

    @Option(
        help:
            "How long a stopping node keeps serving while /readyz returns 503, so that load balancers notice. (default: 0)",
        value: "ms")
    var drainWait: String?

    @Option(
        help: "The interval of progress notifications to idle etcd watches that request them. (default: 5000)",
        value: "ms")
    var watchProgressInterval: String?
}

struct LoggingFlags: ParsableArguments {
    @Option(help: "trace, debug, info, notice, warning, error or critical. (default: info)", value: "level")
    var logLevel: String?

    @Option(help: "text or json. Logs go to stderr. (default: text)", value: "format")
    var logFormat: String?

    @Option(help: "A JSON configuration file whose keys are flag names.", value: "file")
    var config: String?

    @Flag(help: "Validate the settings and certificate files, then exit. Changes nothing; the node may be running.")
    var checkConfig = false
}
