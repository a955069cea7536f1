import Bytes
import Etcd
import HTTP
import Logging
import Members
import PeerProtocol
import Raft
import StateMachine

extension Options {
    /// The default values and the limits of options.
    enum Default {
        static let nodeID = "node1"
        static let httpHost = "127.0.0.1"
        static let maxValueSize: UInt64 = 1 << 20
        static let maxAppendSize: UInt64 = UInt64(SessionWrite.defaultMaximumBytes)
        static let maxHeapSize: UInt64 = 1 << 30
        static let segmentSize: UInt64 = 64 << 20
        static let snapshotEntries: UInt64 = 200_000
    }

    /// The bytes that a write needs in the log besides its value: key, preconditions, idempotency key, record and segment header.
    static let writeOverhead: UInt64 = 64 << 10

    /// Checks the settings: first each value, then the addresses, then combinations.
    /// - Throws: the first error.
    init(_ settings: Settings) throws(StartFailure) {
        nodeID = try Self.nodeID(settings)
        // A value has to fit a message between nodes.
        let largestValue = UInt64(PeerCodec.maximumFrameSize / 2)
        maxValueSize = Int(try settings.size(.maxValueSize, in: 1...largestValue) ?? Default.maxValueSize)
        let heapSizes = (1 << 20)...UInt64(ChunkCutter.sizes.lowerBound * Manifest.maximumChunks)
        maxHeapSize = try settings.size(.maxHeapSize, in: heapSizes) ?? Default.maxHeapSize
        maxContentsSize = try settings.size(.maxContentsSize, in: 1...UInt64.max)
        sweepMilliseconds = try settings.milliseconds(.sweepInterval, in: 100...604_800_000)
        archives = settings[.archiveAfter]?.text.lowercased() != "never"
        archiveMilliseconds = archives ? try settings.delay(.archiveAfter, in: 0...3650 * 86_400_000) : nil
        purgeMilliseconds = try settings.delay(.purgeAfter, in: 60_000...3650 * 86_400_000)
        maxSessionSize = try settings.size(.maxSessionSize, in: 1024...UInt64.max)
        segmentSize = try settings.size(.segmentSize, in: 128 << 10...1 << 30) ?? Default.segmentSize
        maxAppendSize = Int(
            try settings.size(.maxAppendSize, in: 1...largestValue)
                ?? min(Default.maxAppendSize, segmentSize - Self.writeOverhead))
        snapshotEntries = try settings.number(.snapshotEntries, in: 1...UInt64.max) ?? Default.snapshotEntries
        maxStateSize = try settings.size(.maxStateSize, in: (1 << 20)...UInt64.max)
        maxHistorySize = try settings.size(.maxHistorySize, in: (64 << 10)...(256 << 30))
        maxFormat = try Self.maxFormat(settings)
        maxTxnOperations =
            try settings.number(.maxTxnOps, in: 1...UInt64(RequestLimits.maximumOperations)).map { Int($0) }
            ?? RequestLimits.defaultOperations
        clientURLs = try ClientURL.list(settings)
        maxConnections = try settings.number(.maxConnections, in: 1...1_000_000).map { Int($0) }
        raftSettings = try Self.raftSettings(settings)
        leaderPriority = UInt32(try settings.number(.leaderPriority, in: 0...1000) ?? 0)
        // YAML reads a bare `on` or `off` as a Boolean, and tools write that back.
        placesLeader = try settings.choice(.leaderPlacement, synonyms: ["true": .on, "false": .off]) != Switch.off
        healing = try Self.healingSettings(settings)
        progressMilliseconds = try settings.milliseconds(.progressInterval, in: 100...3_600_000) ?? 5_000
        drainWaitMilliseconds = try settings.milliseconds(.drainWait, in: 0...600_000) ?? 0
        allowedHosts = try Self.allowList(settings, .allowedHosts)
        allowedOrigins = try Self.allowList(settings, .allowedOrigins)
        security = try SecurityOptions(settings)
        logLevel = try settings.choice(.logLevel, synonyms: ["warn": .warning]) ?? .info
        logFormat = try settings.choice(.logFormat) ?? .text
        let data = try settings.dataPath(nodeID: nodeID, isMember: settings[.clusterPort] != nil)
        dataRoot = data.root
        configurationPath = try settings.path(.config)
        let tokenWarning = try security.checkClusterToken(settings)
        literalWarnings = [data.warning, Self.sessionLogWarning(settings), tokenWarning].compactMap(\.self)
        unknownVariables = try settings.unknownVariables()

        cluster = try ClusterOptions(settings, nodeID: nodeID)
        stdioSessionLog = try Self.sessionLog(settings)
        client = try ClientOptions(settings)

        try checkTransport(settings)
        try checkClusterFlags(settings)
        try cluster?.checkJoin(settings)
        try checkTimes(settings)
        try checkSizes(settings)
        try checkSessionLog(settings)
    }

    // MARK: - Values

    static func nodeID(_ settings: Settings) throws(StartFailure) -> String {
        guard let setting = settings[.nodeID] else { return Default.nodeID }
        guard NodeName.isValid(setting.text) else {
            throw setting.refusal("is not a node id: give \(NodeName.rule)")
        }
        return setting.text
    }

    private static func maxFormat(_ settings: Settings) throws(StartFailure) -> DiskFormat {
        guard let setting = settings[.maxFormat] else { return .newest }
        // Whether a lower one is an error depends on the directory.
        if let format = Decimal.number(setting.text).flatMap(DiskFormat.init) { return format }
        throw setting.refusal(
            "is not a disk format that raftd \(Version.current) can hold: give \(DiskFormat.oldestWritable.rawValue)")
    }

    private static func healingSettings(_ settings: Settings) throws(StartFailure) -> HealingSettings {
        func delay(_ flag: FlagName, atLeast least: UInt64) throws(StartFailure) -> UInt64? {
            guard settings[flag]?.text.lowercased() != "never" else { return nil }
            return try settings.delay(flag, in: least...3650 * 86_400_000)
        }
        var healing: HealingSettings = HealingSettings()
        healing.replacementMilliseconds = try delay(.replaceAfter, atLeast: 1_000)
        healing.learnerExpiryMilliseconds = try delay(.expireLearnersAfter, atLeast: 10_000)
        healing.joinsPeers = try settings.isOn(.autoJoin)
        return healing
    }

    private static func raftSettings(_ settings: Settings) throws(StartFailure) -> RaftSettings {
        var raft = RaftSettings()
        // At most an hour.
        let times: ClosedRange<UInt64> = 1...3_600_000
        if let time = try settings.milliseconds(.heartbeatInterval, in: times) {
            raft.heartbeatIntervalMilliseconds = time
        }
        if let time = try settings.milliseconds(.electionTimeoutMin, in: times) {
            raft.electionTimeoutMinMilliseconds = time
        }
        if let time = try settings.milliseconds(.electionTimeoutMax, in: times) {
            raft.electionTimeoutMaxMilliseconds = time
        }
        return raft
    }

    private static func allowList(_ settings: Settings, _ flag: FlagName) throws(StartFailure) -> AllowList {
        let elements = try settings.list(flag)
        guard let setting = settings[flag], !elements.isEmpty else { return .only([]) }
        if elements == ["*"] { return .any }
        for element in elements {
            if flag == .allowedHosts && Host.parse(element) == nil {
                throw setting.refusal(
                    "lists \(Printable.text(element)), which is not a host name: give names without a port, or * alone")
            }
            if flag == .allowedOrigins && !AllowList.isOrigin(element) {
                let wrong = Printable.text(element)
                throw setting.refusal(
                    "lists \(wrong), which is not an origin: give https://host or https://host:port, or * alone")
            }
        }
        return .only(Set(elements.map { flag == .allowedHosts ? Host.canonical($0) : $0.lowercased() }))
    }

    private static func sessionLog(_ settings: Settings) throws(StartFailure) -> [UInt8]? {
        guard let setting = settings[.sessionID] else { return nil }
        let name = Array(setting.literal.utf8)
        do throws(Name.Failure) {
            try Name.validate(name)
        } catch {
            throw setting.refusal("is not a session name: it \(error)")
        }
        return name
    }

    /// The name is taken literally, since a log of that name may exist.
    private static func sessionLogWarning(_ settings: Settings) -> String? {
        guard let setting = settings[.sessionID], setting.literal != setting.text else { return nil }
        return "the session name \(Printable.text(setting.literal)) includes the white space or quotes around it"
    }

    // MARK: - Values together

    private func checkTransport(_ settings: Settings) throws(StartFailure) {
        let isMetadataOnly = try settings.isOn(.metadataOnly)
        if isMetadataOnly && cluster == nil {
            throw settings.refusal(
                of: [.metadataOnly],
                "--metadata-only needs --cluster-port: give both, or --http-port for a standalone node")
        }
        if isMetadataOnly && client != nil {
            throw settings.refusal(
                of: [.metadataOnly, .httpPort, .ssePort],
                "--metadata-only cannot be combined with --http-port or --sse-port: omit one or the other")
        }
        if cluster != nil && client == nil && !isMetadataOnly {
            throw StartFailure(
                "Cluster mode requires --http-port or --sse-port (stdio transport is not supported in cluster mode)")
        }
    }

    /// Refuses cluster flags without a cluster port, instead of ignoring them.
    private func checkClusterFlags(_ settings: Settings) throws(StartFailure) {
        for flag in [FlagName.peers, .join, .joinAsLearner, .advertiseAddress, .clusterHost] {
            guard cluster == nil, let setting = settings[flag] else { continue }
            throw setting.refusal("needs --cluster-port: without it, the node is standalone")
        }
        if healing.joinsPeers, settings[.peers] == nil {
            throw settings.refusal(of: [.autoJoin], "--auto-join needs --peers: list the cluster's first members in it")
        }
        if try settings.isOn(.joinAsLearner), settings[.join] == nil {
            throw settings.refusal(
                of: [.joinAsLearner], "--join-as-learner needs --join: give a member's address with it")
        }
    }

    private func checkTimes(_ settings: Settings) throws(StartFailure) {
        let raft = raftSettings
        let heartbeat = settings.describe(.heartbeatInterval, fallback: raft.heartbeatIntervalMilliseconds)
        let low = settings.describe(.electionTimeoutMin, fallback: raft.electionTimeoutMinMilliseconds)
        let high = settings.describe(.electionTimeoutMax, fallback: raft.electionTimeoutMaxMilliseconds)
        guard raft.heartbeatIntervalMilliseconds < raft.electionTimeoutMinMilliseconds else {
            throw settings.refusal(
                of: [.heartbeatInterval, .electionTimeoutMin],
                "\(heartbeat) is not below \(low): followers would start elections between heartbeats; use about a third of the election timeout"
            )
        }
        guard raft.electionTimeoutMinMilliseconds <= raft.electionTimeoutMaxMilliseconds else {
            throw settings.refusal(
                of: [.electionTimeoutMin, .electionTimeoutMax],
                "\(low) is above \(high): lower the first or raise the second")
        }
    }

    private func checkSizes(_ settings: Settings) throws(StartFailure) {
        try checkSegment(holds: maxValueSize, .maxValueSize, settings)
        try checkSegment(holds: maxAppendSize, .maxAppendSize, settings)
    }

    private func checkSegment(holds size: Int, _ flag: FlagName, _ settings: Settings) throws(StartFailure) {
        let needed = UInt64(size) + Self.writeOverhead
        guard segmentSize >= needed else {
            let segment = settings.describe(.segmentSize, fallback: ByteSize.text(segmentSize))
            let value = settings.describe(flag, fallback: ByteSize.text(UInt64(size)))
            throw settings.refusal(
                of: [.segmentSize, flag],
                "\(segment) cannot hold the largest write of \(value): give --segment-size \(ByteSize.text(needed)) or more"
            )
        }
    }

    /// Refuses `--session-id` with a port: over HTTP each request names its session log itself.
    private func checkSessionLog(_ settings: Settings) throws(StartFailure) {
        guard !servesStdio, settings[.sessionID] != nil else { return }
        throw settings.refusal(
            of: [.sessionID, .httpPort, .ssePort, .clusterPort],
            "--session-id is for MCP over stdio, without ports: omit it, and let clients send X-MCP-Session-Id")
    }
}

private enum Switch: String, CaseIterable {
    case on, off
}
