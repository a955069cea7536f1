import ArgumentParser

/// The flags with their names on the command line and in the configuration file.
enum FlagName: String, CaseIterable, Sendable {
    case clusterPort = "cluster-port"
    case nodeID = "node-id"
    case peers
    case join
    case joinAsLearner = "join-as-learner"
    case autoJoin = "auto-join"
    case replaceAfter = "replace-after"
    case expireLearnersAfter = "expire-learners-after"
    case advertiseAddress = "advertise-addr"
    case advertiseClientURLs = "advertise-client-urls"
    case heartbeatInterval = "heartbeat-interval"
    case electionTimeoutMin = "election-timeout-min"
    case electionTimeoutMax = "election-timeout-max"
    case leaderPriority = "leader-priority"
    case leaderPlacement = "leader-placement"
    case httpPort = "http-port"
    case ssePort = "sse-port"
    case metadataOnly = "metadata-only"
    case sessionDBPath = "session-db-path"
    case httpHost = "http-host"
    case clusterHost = "cluster-host"
    case maxValueSize = "max-value-size"
    case maxAppendSize = "max-append-size"
    case maxStateSize = "max-state-size"
    case maxHistorySize = "max-history-size"
    case maxTxnOps = "max-txn-ops"
    case maxHeapSize = "max-heap-size"
    case maxContentsSize = "max-contents-size"
    case sweepInterval = "sweep-interval"
    case archiveAfter = "archive-after"
    case purgeAfter = "purge-after"
    case maxSessionSize = "max-session-size"
    case segmentSize = "segment-size"
    case snapshotEntries = "snapshot-entries"
    case maxFormat = "max-format"
    case allowedHosts = "allowed-hosts"
    case allowedOrigins = "allowed-origins"
    case clusterCA = "cluster-ca"
    case clusterCert = "cluster-cert"
    case httpCert = "http-cert"
    case clientCA = "client-ca"
    case progressInterval = "watch-progress-interval"
    case insecure
    case requireTokens = "require-tokens"
    case sessionID = "session-id"
    case maxConnections = "max-connections"
    case drainWait = "drain-wait"
    case logLevel = "log-level"
    case logFormat = "log-format"
    case config

    /// The alias of `--session-db-path`.
    static let dataDirectoryAlias: String = "data-dir"
    /// The variable of the alias. `Settings.dataPath` decides whether it applies.
    static let dataDirectoryVariable: String = "RAFTD_DATA_DIR"

    static var dataDirectoryNames: NameSpecification {
        [.customLong(sessionDBPath.rawValue), .customLong(dataDirectoryAlias)]
    }

    static var dataDirectoryHelp: ArgumentHelp {
        ArgumentHelp(
            "The data directory. Its environment variable is \(sessionDBPath.environmentName), or \(dataDirectoryVariable). (default: ~/\(DataRoot.stateFolder), with links in \(DataRoot.defaultPath))",
            valueName: "dir")
    }

    /// True if the flag has no value on the command line, and `true` or `false` elsewhere.
    var isSwitch: Bool { [.joinAsLearner, .autoJoin, .metadataOnly, .insecure, .requireTokens].contains(self) }

    /// True if the value is a list, which may be an array in the configuration file.
    var isList: Bool { [.peers, .allowedHosts, .allowedOrigins, .clusterCert, .httpCert].contains(self) }

    /// The environment variable, such as `RAFTD_HTTP_PORT` for `--http-port`.
    var environmentName: String {
        "RAFTD_" + rawValue.uppercased().replacing("-", with: "_")
    }
}
