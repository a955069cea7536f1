import Raft
import StateMachine
import Storage
import Testing

@testable import Fixtures
@testable import Startup

/// A recovery that was interrupted after the old directory had given up its name.
@Suite struct ForcedRecoveryTests {
    let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
        let cluster = SuccessorCluster(
            of: "n1", at: "h:1", continuing: StateMachine(), after: LogPosition(index: 7, term: 1))
        try cluster.write(into: folder.at("cluster-n1.recovering"))
    }

    private func recover(_ flags: String = "") throws {
        let line = "recover --force-single --node-id n1 --session-db-path \(folder.path) \(flags)"
        guard case .recover(let options) = parse(line) else {
            Issue.record("it is no recovery")
            return
        }
        try ForcedRecovery(options: options, say: { _ in }).run()
    }

    @Test func itIsFinishedWhenThatIsConfirmed() throws {
        let refused = #expect(throws: StartFailure.self) { try recover() }
        #expect(refused?.message.contains("--yes") == true)
        #expect(try folder.names() == ["cluster-n1.recovering"])
        try recover("--yes")
        #expect(try folder.names() == ["cluster-n1"])
    }

    /// As a full disk leaves it, if the process dies of that.
    @Test func aPartOfADirectoryIsNoDirectory() throws {
        try PrivateFolder.rename(folder.at("cluster-n1.recovering/FORMAT"), to: folder.at("FORMAT"))
        let refused = #expect(throws: StartFailure.self) { try recover("--yes") }
        #expect(refused?.message.contains("move the old one back") == true)
        #expect(try folder.names() == ["FORMAT", "cluster-n1.recovering"])
    }
}
