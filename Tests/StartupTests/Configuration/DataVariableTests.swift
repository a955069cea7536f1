import Storage
import Testing

@testable import Fixtures
@testable import Startup

/// `RAFTD_DATA_DIR` never takes a node away from its data.
@Suite struct DataVariableTests {
    private let environment: [String: String] = ["RAFTD_DATA_DIR": "/d"]
    private let fallback: String = Options.Default.sessionDBPath

    @Test func aNewNodeUsesIt() throws {
        let files: [String: String] = ["\(fallback)/cluster-node1/FORMAT": ""]
        let read: Options = try options("--http-port 1", environment: environment, files: files)
        #expect(read.sessionDBPath == "/d" && read.warnings.isEmpty)
    }

    @Test(arguments: [("--data-dir /e", ""), ("--config c", ""), ("", "/e")])
    func everyOtherSourceOverridesIt(flags: String, variable: String) throws {
        let read: Options = try options(
            "--http-port 1 \(flags)", environment: ["RAFTD_DATA_DIR": "/d", "RAFTD_SESSION_DB_PATH": variable],
            files: ["c": #"{"session-db-path": "/e"}"#])
        #expect(read.sessionDBPath == "/e" && read.warnings.first?.hasPrefix("RAFTD_DATA_DIR=/d is ignored") == true)
    }

    @Test(arguments: [
        ("", "sessions/FORMAT"), ("--cluster-port 2", "cluster-node1/FORMAT"),
        ("--cluster-port 2", NodeDirectory.recoveringPath(of: "cluster-node1")),
    ])
    func dataInTheDefaultDirectoryOverridesIt(flags: String, file: String) throws {
        let read: Options = try options(
            "--http-port 1 \(flags)", environment: environment, files: ["\(fallback)/\(file)": ""])
        #expect(read.sessionDBPath == fallback && read.warnings.first?.contains("move that directory to /d/") == true)
    }

    @Test func itMayNameTheDefaultDirectory() throws {
        let read: Options = try options(
            "--http-port 1", environment: ["RAFTD_DATA_DIR": fallback], files: ["\(fallback)/sessions/FORMAT": ""])
        #expect(read.sessionDBPath == fallback && read.warnings.isEmpty)
    }

    @Test func dataInBothDirectoriesIsRejected() {
        let files: [String: String] = ["\(fallback)/sessions/FORMAT": "", "/d/sessions/FORMAT": ""]
        #expect("\(parse("--http-port 1", environment: environment, files: files))".contains("both have data"))
    }
}
