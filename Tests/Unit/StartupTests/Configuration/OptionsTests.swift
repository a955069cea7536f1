import HTTP
import Logging
import Members
import PeerProtocol
import Raft
import Reactor
import Replica
import Storage
import Testing
import Tiers

@testable import Fixtures
@testable import Startup

@Suite struct OptionsTests {
    @Test func whatIsLeftOutHasItsDefault() throws {
        let options = try options("--http-port 8080")
        #expect(options.cluster == nil)
        #expect(options.nodeID == "node1")
        #expect(options.client?.listenAddress.description == "127.0.0.1:8080")
        #expect(options.client?.transport == .streamableHTTP)
        #expect(!options.servesStdio)
        #expect(options.stdioSessionLog == nil)
        #expect(options.dataRoot.path == "/tmp/mcp-v8-sessions")
        #expect(options.maxValueSize == 1 << 20)
        #expect(options.segmentSize == 64 << 20)
        #expect(options.maxConnections == nil)
        #expect(options.raftSettings.heartbeatIntervalMilliseconds == 100)
        #expect(options.raftSettings.electionTimeoutMinMilliseconds == 300)
        #expect(options.raftSettings.electionTimeoutMaxMilliseconds == 500)
        #expect(options.allowedHosts == .only([]))
        #expect(options.allowedOrigins == .only([]))
        #expect(options.logLevel == .info)
        #expect(options.logFormat == .text)
        #expect(options.warnings == [])
    }

    @Test func withoutPortsStdinAndStdoutAreServed() throws {
        let plain = try options("")
        #expect(plain.servesStdio)
        #expect(plain.cluster == nil)
        #expect(plain.stdioSessionLog == nil)
        #expect(try !options("--cluster-port 4000 --metadata-only").servesStdio)
    }

    @Test func theSessionLogOfStdioComesFromAnywhere() throws {
        #expect(try Fixtures.options("--session-id a").stdioSessionLog == Array("a".utf8))
        #expect(try Fixtures.options("", environment: ["RAFTD_SESSION_ID": "é/"]).stdioSessionLog == Array("é/".utf8))
        let file = [".": #"{"session-id": "c"}"#]
        #expect(try Fixtures.options("--config .", files: file).stdioSessionLog == Array("c".utf8))
    }

    @Test func aClusterNodeHasItsPeersAndAnAddress() throws {
        let cluster = try #require(
            try options("--cluster-port=4000 --node-id=n1 --peers=n2@h2:4000,10.0.0.3:4001,[::1]:4002 --http-port=0")
                .cluster)
        #expect(cluster.listenAddress.description == "0.0.0.0:4000")
        #expect(cluster.advertiseAddress.description == "n1:4000")
        #expect(!cluster.isAdvertiseAddressExplicit)
        #expect(
            cluster.peers == [
                PeerSpecification(nodeID: "n2", address: "h2:4000"),
                PeerSpecification(nodeID: nil, address: "10.0.0.3:4001"),
                PeerSpecification(nodeID: nil, address: "[::1]:4002"),
            ])
    }

    /// One list for all machines: whoever finds itself in it passes itself over.
    @Test(arguments: [
        ("node1@h1:4,node2@h2:4", "h1:4"), ("node1@h1:4,node2@h2:4 --advertise-addr H1:4", "H1:4"),
        ("h1:4,node2@h2:4 --advertise-addr h1:4", "h1:4"), ("NODE1:4,node2@h2:4", "node1:4"),
    ])
    func theNodeItselfMayStandInTheList(line: String, address: String) throws {
        let cluster = try options("--cluster-port 4 --http-port 1 --peers \(line)").cluster
        #expect(cluster?.peers == [PeerSpecification(nodeID: "node2", address: "h2:4")])
        #expect(cluster?.advertiseAddress.description == address)
        #expect(cluster?.isAdvertiseAddressExplicit == line.contains("--advertise-addr"))
    }

    /// One command line for all nodes, too.
    @Test(arguments: ["b:4", "node1:4"])
    func peersAndJoinGoTogether(target: String) throws {
        let options = try options("--cluster-port 4 --http-port 1 --join \(target) --peers node1:4,b:4,c:4")
        #expect(options.cluster?.peers.count == 2 && options.cluster?.join?.target.description == target)
    }

    @Test func theAdvertisedAddressMayBeChosen() throws {
        let line = "--cluster-port 4000 --sse-port 80 --advertise-addr 10.1.2.3:5000 --cluster-host ::1"
        let options = try options(line)
        #expect(options.cluster?.advertiseAddress == HostPort(host: "10.1.2.3", port: 5000))
        #expect(options.cluster?.isAdvertiseAddressExplicit == true)
        #expect(options.cluster?.listenAddress.description == "[::1]:4000")
        #expect(options.client?.transport == .serverSentEvents)
        #expect(options.warnings == [])
    }

    @Test func aMetadataOnlyNodeHasNoClientPort() throws {
        let options = try options("--cluster-port 4000 --metadata-only")
        #expect(options.client == nil)
        #expect(options.cluster?.peers == [])
    }

    @Test func portsBeyondThisMachineAreWarnedOf() throws {
        let warnings = try options("--cluster-port 4000 --http-port 80 --http-host 0.0.0.0").warnings
        #expect(warnings.count == 2)
        #expect(warnings.allSatisfy { $0.contains("0.0.0.0") && !$0.contains("\n") })
    }

    @Test(arguments: [
        ("65536", 65536), ("64KiB", 65536), ("2MiB", 2 << 20), ("1", 1),
    ])
    func sizesHaveUnits(text: String, bytes: Int) throws {
        #expect(try options("--http-port 1 --max-value-size \(text)").maxValueSize == bytes)
    }

    @Test func theMemoryIsThatOfTheNarrowestGroup() {
        let second = MemoryLimit.limitFiles(of: "0::/system.slice/raftd.service\n")
        #expect(
            second == [
                "/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/system.slice/memory.max",
                "/sys/fs/cgroup/system.slice/raftd.service/memory.max",
            ])
        let first = MemoryLimit.limitFiles(of: "9:cpu,cpuacct:/a\n8:memory:/docker/b\n0::/../x\n")
        #expect(first.contains("/sys/fs/cgroup/memory/docker/b/memory.limit_in_bytes"))
        #expect(first.contains("/sys/fs/cgroup/memory.max") && !first.contains { $0.contains("/a/") })
    }

    @Test func listsAddUpAndWordsKnowNoCase() throws {
        let options = try options("--http-port 1 --allowed-hosts a --allowed-hosts b,c --log-level Warn")
        #expect(options.allowedHosts == .only(["a", "b", "c"]) && options.logLevel == .warning)
    }

    @Test func listsOfHostsAndOriginsKnowNoCase() throws {
        let options = try options(
            "--http-port 1 --allowed-hosts Example.com,db --allowed-origins https://App.example:8443,http://[::1]:80")
        #expect(options.allowedHosts.contains("EXAMPLE.com"))
        #expect(!options.allowedHosts.contains("other"))
        #expect(options.allowedOrigins.contains("https://app.example:8443"))
        #expect(options.allowedOrigins.contains("http://[::1]:80"))
        #expect(!options.allowedOrigins.contains("https://app.example"))
        #expect(try self.options("--http-port 1 --allowed-hosts *").allowedHosts.contains("anything"))
    }

    private func options(_ line: String) throws -> Options { try Fixtures.options(line) }

    // MARK: - Where values come from

    @Test func theCommandLineWinsOverTheEnvironmentAndThatOverTheFile() throws {
        let files = ["c.json": #"{"http-port": 1, "node-id": "file", "log-level": "debug"}"#]
        let environment = ["RAFTD_NODE_ID": "environment", "RAFTD_HTTP_PORT": "2", "RAFTD_LOG_FORMAT": ""]
        let options = try Fixtures.options("--config c.json --http-port 3", environment: environment, files: files)
        #expect(options.client?.listenAddress.port == 3)
        #expect(options.nodeID == "environment")
        #expect(options.logLevel == .debug)
        #expect(options.logFormat == .text)
    }

    @Test func theEnvironmentMayNameTheFile() throws {
        let options = try Fixtures.options(
            "", environment: ["RAFTD_CONFIG": "c.json"], files: ["c.json": #"{"sse-port": "81"}"#])
        #expect(options.client?.listenAddress.port == 81)
    }

    @Test func theFileHoldsListsAndSwitches() throws {
        let text = #"{"cluster-port": 4000, "metadata-only": true, "peers": ["b@h:1", "c:2"]}"#
        let options = try Fixtures.options("--config c", files: ["c": text])
        #expect(options.client == nil)
        #expect(options.cluster?.peers.map(\.description) == ["b@h:1", "c:2"])
    }

    @Test(arguments: [
        (#"{"http-port": 1"#, "c is not JSON: expected a comma or } in line 1"),
        ("[1]", #"c is not a JSON object: write {"http-port": 8080}, with the names of flags as keys"#),
        (
            #"{"http_port": 1}"#,
            "c has an unknown key http_port: raftd --help lists the flags; write their names without --"
        ),
        (
            #"{"config": "d"}"#,
            "c has an unknown key config: raftd --help lists the flags; write their names without --"
        ),
        (#"{"http-port": 1.5}"#, "c has an invalid value for http-port: give a string or a whole number"),
        (#"{"metadata-only": "yes"}"#, "c: metadata-only yes must be true or false"),
        (#"{"metadata-only": 1}"#, "c has an invalid value for metadata-only: give true or false"),
        (
            #"{"peers": [1]}"#,
            "c has an invalid value for peers: give a string or an array of strings"
        ),
        (#"{"http-port": "x"}"#, "c: http-port x is not a port: give a number from 0 to 65535"),
        (
            #"{"http-port": 1, "heartbeat-interval": 400}"#,
            "c: heartbeat-interval 400 is not below --election-timeout-min 300 (the default): "
                + "followers would start elections between heartbeats; use about a third of the election timeout"
        ),
    ])
    func aBadFileIsRefused(text: String, message: String) {
        #expect(
            parse("--config c", files: ["c": text]) == .refuse(StartFailure(message, status: .configuration)))
    }

    @Test func anUnreadableFileIsRefused() {
        let failure = StartFailure("c cannot be read: it is not there", status: .configuration)
        #expect(parse("--config c --http-port 1") == .refuse(failure))
    }

    @Test func aBadVariableIsRefusedByItsName() {
        let failure = StartFailure("RAFTD_HTTP_PORT=x is not a port: give a number from 0 to 65535", status: .usage)
        #expect(parse("", environment: ["RAFTD_HTTP_PORT": "x"]) == .refuse(failure))
    }

    @Test(arguments: [
        ("RAFTD_HTTP_PORT", "raftd-http"), ("RAFTD_SSE_PORT", "raftd-sse"), ("RAFTD_CLUSTER_PORT", "raftd-cluster"),
    ])
    func aVariableOfKubernetesIsExplained(name: String, service: String) {
        let failure = StartFailure(
            "\(name)=tcp://10.96.0.7:8001 comes from Kubernetes, for a Service called \(service): "
                + "set enableServiceLinks to false in the pod, or rename the Service", status: .usage)
        #expect(parse("--http-host ::1", environment: [name: "tcp://10.96.0.7:8001"]) == .refuse(failure))
    }

    // MARK: - Joining, and the replica

    @Test func aNodeMayJoinAsVoterOrLearner() throws {
        let voter = try options("--cluster-port 4 --http-port 1 --join b:4").cluster?.join
        #expect(voter == JoinOptions(target: try #require(HostPort("b:4")), asLearner: false))
        let learner = try options("--cluster-port 4 --http-port 1 --join b:4 --join-as-learner")
        #expect(learner.cluster?.join?.asLearner == true)
        #expect(learner.replicaSettings.join?.target == "b:4")
        #expect(learner.replicaSettings.join?.asLearner == true)
    }

    @Test func healingIsOffUnlessItIsSet() throws {
        #expect(try options("--cluster-port 4 --http-port 1").replicaSettings.healing == HealingSettings())
        let set = try options(
            "--cluster-port 4 --http-port 1 --peers b:4 --auto-join --replace-after 1m --expire-learners-after Never")
        let healing = set.replicaSettings.healing
        #expect(healing.replacementMilliseconds == 60_000 && healing.learnerExpiryMilliseconds == nil)
        #expect(healing.joinsPeers)
    }

    @Test(.slow, arguments: ["replace-after", "expire-learners-after", "purge-after", "archive-after"])
    func aLongDelayNeedsAUnit(flag: String) throws {
        let message = "--\(flag) 86400 has no unit: write 86400s for seconds, or use ms, m, h or d"
        #expect(parse("--http-port 1 --\(flag) 86400") == .refuse(StartFailure(message, status: .usage)))
        #expect(try options("--http-port 1 --archive-after 0 --drain-wait 5000").warnings.isEmpty)
        #expect(try options("--http-port 1 --\(flag) 86400ms").warnings.isEmpty)
    }

    @Test(arguments: [
        ("--advertise-addr 127.0.0.1:4", "127.0.0.1"), ("--advertise-addr 127.8.0.3:9", "127.8.0.3"),
        ("--advertise-addr LocalHost.:4", "127.0.0.1"), ("--advertise-addr [::1]:4", "[::1]"),
        ("--peers node1@127.0.0.1:4,b@127.0.0.1:5", "127.0.0.1"), ("--node-id localhost", "127.0.0.1"),
        ("--advertise-addr 127.0.0.1:4 --cluster-host 0.0.0.0", "0.0.0.0"), ("--advertise-addr 10.0.0.1:4", "0.0.0.0"),
        ("--peers 127.0.0.1:5,127.0.0.1:4", "127.0.0.1"), ("--peers 10.0.0.1:4,127.0.0.1:5", "0.0.0.0"),
        ("--advertise-addr a.localhost:4", "0.0.0.0"), ("--advertise-addr 127.example.com:4", "0.0.0.0"),
    ])
    func aLoopbackAddressBindsLoopback(flags: String, host: String) throws {
        let cluster = try options("--cluster-port 4 --http-port 1 \(flags)").cluster
        #expect(cluster?.listenAddress.description == "\(host):4")
    }

    @Test func withoutJoinNobodyIsAsked() throws {
        #expect(try options("--cluster-port 4 --http-port 1").replicaSettings.join == nil)
        #expect(try options("--cluster-port 4 --http-port 1 --join b:4 --peers=").cluster?.join != nil)
    }

    @Test func compactionAndSizeAreTheOperators() throws {
        let own = try options("--http-port 1 --snapshot-entries 7 --max-state-size 3MiB").replicaSettings
        #expect(own.snapshotEntries == 7)
        #expect(own.maxStateSize == 3 << 20)
        let fallback = try options("--http-port 1").replicaSettings
        #expect(fallback.snapshotEntries == 200_000)
        #expect(fallback.maxStateSize == MemoryLimit.available / 4)
        #expect(MemoryLimit.available > 64 << 20)
    }

    // MARK: - Names of hosts

    @Test func aNameMayEndInADot() throws {
        let options = try options(
            "--cluster-port 4 --http-port 1 --advertise-addr a.local.:4 --peers b@b.local.:4,c.:4 --allowed-hosts d.local."
        )
        #expect(options.cluster?.advertiseAddress.description == "a.local.:4")
        #expect(options.cluster?.peers.map(\.address) == ["b.local.:4", "c.:4"])
        #expect(options.allowedHosts.contains("d.local"))
        #expect(try self.options("--cluster-port 4 --http-port 1 --join b.:4").cluster?.join?.target.host == "b.")
    }

    @Test func oneNameHasManySpellings() throws {
        let line = "--cluster-port 4 --http-port 1 --advertise-addr A.local:4 --peers"
        // Its own entry, which is passed over.
        #expect(try options("\(line) a.LOCAL.:4,b:4").cluster?.peers.map(\.address) == ["b:4"])
    }

    // MARK: - Recovery

    @Test func aRecoveryIsConfirmedOrNot() throws {
        let line = "recover --force-single --node-id n3 --session-db-path /data --advertise-addr h:4"
        guard case .recover(let told) = parse(line), case .recover(let done) = parse(line + " --yes") else {
            Issue.record("it is no recovery")
            return
        }
        #expect(!told.isConfirmed && done.isConfirmed)
        #expect(done.nodeID == "n3" && done.dataRoot.path == "/data" && done.advertiseAddress?.description == "h:4")
    }

    @Test func aRecoveryHasHelpOfItsOwn() throws {
        guard case .print(let text) = parse("recover --help") else {
            Issue.record("no help")
            return
        }
        for flag in ["--force-single", "--yes", "--session-db-path", "--node-id", "--advertise-addr"] {
            #expect(text.contains(flag))
        }
    }

    // MARK: - Help

    @Test func theHelpNamesEveryFlag() {
        guard case .print(let help) = parse("--http-port nonsense --help") else {
            Issue.record("--help prints no help")
            return
        }
        for flag in FlagName.allCases {
            #expect(help.contains("--\(flag.rawValue)"), "\(flag.rawValue)")
        }
        // The compiler cannot see a flag that is declared without a `FlagName`. It would be accepted and ignored.
        let declared = help.matches(of: /\n  --([a-z0-9-]+)/).map { String($0.1) }
        #expect(declared.filter { FlagName(rawValue: $0) == nil } == ["check-config", "version"])
    }

    @Test func theVersionIsPrinted() {
        #expect(parse("--version") == .print("raftd 0.13.0"))
    }

    @Test func whatTheDescriptorsAllowLimitsTheConnections() throws {
        #expect(try ConnectionLimit(requested: nil, descriptorLimit: 1024).clients == 720)
        #expect(try ConnectionLimit(requested: 720, descriptorLimit: 1024).clients == 720)
        #expect(throws: StartFailure.self) { try ConnectionLimit(requested: 721, descriptorLimit: 1024) }
        #expect(throws: StartFailure.self) { try ConnectionLimit(requested: nil, descriptorLimit: 64) }
    }

    @Test(arguments: [97, 128, 256, 1024, 20_000, 1_048_576])
    func bothPortsTogetherLeaveDescriptorsToTheLog(descriptorLimit: Int) throws {
        let limit = try ConnectionLimit(requested: nil, descriptorLimit: descriptorLimit)
        #expect(limit.clients >= 1 && limit.peers >= 24 && limit.lingering >= 4 && limit.chunkFiles >= 1)
        #expect(limit.clients + limit.peers + 2 * limit.lingering + limit.chunkFiles - 1 + 64 <= descriptorLimit)
        let most = try ConnectionLimit(
            requested: limit.clients + limit.chunkFiles - 1, descriptorLimit: descriptorLimit)
        #expect(most.chunkFiles == 1)
    }
}
