import Raft
import Reactor
import Testing
import Tiers

@testable import Fixtures
@testable import Startup

/// Values as env files, scripts and editors leave them.
@Suite struct TypedSettingsTests {
    private func dataOptions(_ value: String, files: [String: String] = [:]) throws -> Options {
        try options("--http-port 1", environment: ["RAFTD_SESSION_DB_PATH": value, "HOME": "/home/a"], files: files)
    }

    @Test(.slow, arguments: ["/home/a/d\r", "/home/a/d\r\n", " /home/a/d ", "\"/home/a/d\"\r", "~/d", "'~/d'"])
    func aDataPathIsCleanedUnlessItHasData(_ value: String) throws {
        let fresh = try dataOptions(value)
        #expect(fresh.dataRoot.path == "/home/a/d" && fresh.warnings.isEmpty)
        let old = try dataOptions(value, files: ["\(value)/sessions/FORMAT": ""])
        #expect(old.dataRoot.path == value)
        #expect(old.warnings.contains { $0.contains("move the directory to /home/a/d") })
    }

    @Test(.slow, arguments: ["$HOME/d", "~other/d", "C:\\data", "%APPDATA%/d"])
    func anUnexpandedDataPathIsRejectedUnlessItHasData(_ value: String) throws {
        let launch = parse("--http-port 1 --session-db-path \(value)")
        #expect("\(launch)".contains("was not expanded"))
        #expect(try dataOptions(value, files: ["\(value)/cluster-node1/FORMAT": ""]).dataRoot.path == value)
    }

    @Test func carriageReturnsAreDropped() throws {
        let environment = ["RAFTD_HTTP_PORT": "8001\r", "RAFTD_INSECURE": "True\r", "RAFTD_JOIN": "\r"]
        let read = try options("--node-id a\r", environment: environment)
        #expect(read.nodeID == "a" && read.client?.listenAddress.port == 8001 && read.security.isInsecure)
    }

    @Test func aWholeNumberMayHaveADecimalPoint() throws {
        #expect(try options("--config c", files: ["c": #"{"http-port": 8001.0}"#]).client?.listenAddress.port == 8001)
    }

    @Test func durationsTakeUnits() throws {
        let read = try options("--http-port 1 --drain-wait 1m5s --heartbeat-interval 50 --election-timeout-max 2s")
        #expect(read.drainWaitMilliseconds == 65_000 && read.raftSettings.heartbeatIntervalMilliseconds == 50)
        #expect(read.raftSettings.electionTimeoutMaxMilliseconds == 2000)
    }

    @Test func dataDirIsAnAlias() throws {
        #expect(try options("--http-port 1 --data-dir /d").dataRoot.path == "/d")
        #expect(try options("--http-port 1 --config c", files: ["c": #"{"data-dir": "/d"}"#]).dataRoot.path == "/d")
    }

    @Test func aSessionNameStaysLiteral() throws {
        let read = try options("", environment: ["RAFTD_SESSION_ID": "s\r"])
        #expect(read.stdioSessionLog == Array("s\r".utf8) && read.warnings.count == 1)
    }

    @Test(arguments: [
        ("RAFTD_HTTP_CRET", FlagName.httpCert), ("RAFTD_SESION_DB_PATH", .sessionDBPath), ("raftd_node_id", .nodeID),
        ("RAFTD_DATA_PATH", .sessionDBPath), ("\u{FEFF}RAFTD_CONFIG", .config), ("RAFTD_CLUSTER-CA", .clusterCA),
        ("RAFTD_REQUIRE_TOKEN", .requireTokens),
    ])
    func aMisspelledVariableIsRejectedAndNamesItsFlag(_ name: String, _ flag: FlagName) {
        #expect("\(parse("--http-port 1", environment: [name: "x"]))".contains("did you mean \(flag.environmentName)?"))
    }

    @Test func aVariableWhoseFlagIsSetOnlyWarns() throws {
        let read = try options("--http-port 1 --session-db-path /d", environment: ["RAFTD_DATA_PATH": "/d"])
        #expect(read.unknownVariables.map(\.intended) == [nil] && read.warnings.count == 1)
    }

    @Test(arguments: ["RAFTD_CLUSTER_ID", "RAFTD_NODE_IP", "RAFTD_CLIENT_ID", "RAFTD_VERSION", "RAFTD_HOME"])
    func aVariableOfAScriptOnlyWarns(_ name: String) throws {
        #expect(try options("--http-port 1", environment: [name: "x"]).unknownVariables.map(\.intended) == [nil])
    }

    @Test func serviceLinksOfKubernetesAreSilent() throws {
        let environment = [
            "RAFTD_SERVICE_HOST": "10.0.0.1", "RAFTD_SERVICE_PORT": "8001", "RAFTD_SERVICE_PORT_CLIENT": "8001",
            "RAFTD_PORT": "tcp://10.0.0.1:8001", "RAFTD_PORT_8001_TCP": "tcp://10.0.0.1:8001",
            "RAFTD_PORT_8001_TCP_ADDR": "10.0.0.1", "RAFTD_PEER_PORT": "tcp://10.0.0.2:7001", "RAFTD_TOKEN": "t",
        ]
        #expect(try options("--http-port 1", environment: environment).warnings.isEmpty)
        #expect(try options("--http-port 1", environment: ["RAFTD_PORT": "8001"]).warnings.count == 1)
    }
}
