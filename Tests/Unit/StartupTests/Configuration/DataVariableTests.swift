import Storage
import Testing

@testable import Fixtures
@testable import Startup

/// `RAFTD_DATA_DIR` never takes a node away from its data.
@Suite struct DataVariableTests {
    private let environment: [String: String] = ["RAFTD_DATA_DIR": "/d"]
    private let fallback: String = DataRoot.defaultPath

    @Test func aNewNodeUsesIt() throws {
        let files: [String: String] = ["\(fallback)/cluster-node1/FORMAT": ""]
        let read: Options = try options("--http-port 1", environment: environment, files: files)
        #expect(read.dataRoot.path == "/d" && read.warnings.isEmpty)
    }

    @Test(arguments: [("--data-dir /e", ""), ("--config c", ""), ("", "/e")])
    func everyOtherSourceOverridesIt(flags: String, variable: String) throws {
        let read: Options = try options(
            "--http-port 1 \(flags)", environment: ["RAFTD_DATA_DIR": "/d", "RAFTD_SESSION_DB_PATH": variable],
            files: ["c": #"{"session-db-path": "/e"}"#])
        #expect(read.dataRoot.path == "/e" && read.warnings.first?.hasPrefix("RAFTD_DATA_DIR=/d is ignored") == true)
    }

    @Test(arguments: [
        ("", "sessions/FORMAT"), ("--cluster-port 2", "cluster-node1/FORMAT"),
        ("--cluster-port 2", NodeDirectory.recoveringPath(of: "cluster-node1") + "/FORMAT"),
    ])
    func itMayNotHideDataInTheDefaultDirectory(flags: String, file: String) {
        let launch = parse("--http-port 1 \(flags)", environment: environment, files: ["\(fallback)/\(file)": ""])
        #expect("\(launch)".contains("RAFTD_DATA_DIR=/d would hide this node"))
    }

    @Test func itMayNameTheDefaultDirectory() throws {
        let read: Options = try options(
            "--http-port 1", environment: ["RAFTD_DATA_DIR": fallback], files: ["\(fallback)/sessions/FORMAT": ""])
        #expect(read.dataRoot.path == fallback && read.warnings.isEmpty)
    }
}
