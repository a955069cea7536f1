import Raft
import Testing
import Tiers

@testable import Simulation

/// The crash points find what they are for. The whole of them takes minutes, and is a command of its own.
@Suite struct CrashPointTests {
    private static let names = ["append", "vote", "torn", "install"]

    private func trace(_ name: String) throws -> DiskTrace { try #require(Workload.named(name)).makeTrace() }

    private func run(
        _ name: String, _ trace: DiskTrace, _ selection: CrashPointRun.Selection = .init()
    ) throws(CrashPointFailure) -> CrashPointRun.Counts {
        var run = CrashPointRun(name, trace, selection)
        return try run.run()
    }

    @Test(.slow, arguments: names)
    func someOfEveryWorkload(name: String) throws {
        let counts = try run(name, try trace(name), .init(every: 20_000))
        #expect(counts.crashStates > 0 && counts.repairStates > 10, "\(counts)")
        #expect(counts.detectedBits + counts.harmlessBits > 0, "\(counts)")
    }

    /// What a node must not leave out, and a workload that tells.
    enum Omission: String, CaseIterable {
        case syncOfSegments, syncOfLogFolder, syncOfSpareMeta, syncOfRoot, syncOfSnapshot, syncOfDataFolder
        case syncOfReceived

        var workload: String {
            switch self {
            case .syncOfSegments: "append"
            case .syncOfLogFolder: "prepare"
            case .syncOfSpareMeta, .syncOfRoot: "vote"
            case .syncOfSnapshot, .syncOfDataFolder: "snapshot"
            case .syncOfReceived: "install"
            }
        }

        func concerns(_ operation: DiskOperation) -> Bool {
            switch (self, operation) {
            case (.syncOfSegments, .sync(let path)): path.hasPrefix("raft_log/")
            case (.syncOfLogFolder, .syncDirectory(let path)): path == "raft_log"
            case (.syncOfSpareMeta, .sync(let path)): path == "raft_meta.spare"
            case (.syncOfRoot, .syncDirectory(let path)): path.isEmpty
            case (.syncOfSnapshot, .sync(let path)): path == "data/writing"
            case (.syncOfDataFolder, .syncDirectory(let path)): path == "data"
            case (.syncOfReceived, .sync(let path)): path == "data/receiving"
            default: false
            }
        }
    }

    /// A disk that was not asked to sync fails a state, and that state fails alone.
    @Test(.slow, arguments: Omission.allCases)
    func everySyncIsNeeded(omission: Omission) throws {
        let whole = try trace(omission.workload)
        var trace = DiskTrace(settings: whole.settings, newcomer: whole.newcomer)
        var left = 0
        for step in whole.steps {
            if case .operation(let operation) = step, omission.concerns(operation) {
                left += 1
            } else {
                trace.append([step])
            }
        }
        try #require(left > 0)
        let failure = try #require(throws: CrashPointFailure.self) {
            try run(omission.workload, trace, .init(every: 701))
        }
        #expect(failure.reproduction == "raftsim crash-points --workload \(omission.workload) --state \(failure.state)")
        let alone = try #require(throws: CrashPointFailure.self) {
            try run(omission.workload, trace, .init(only: failure.state))
        }
        #expect(alone.description == failure.description)
    }

    /// Damage to a last batch that is not sealed cannot be told from a torn write: that is what the seal is for.
    @Test(.slow) func withoutASealDamageIsTakenForTorn() throws {
        var node = try ScriptedNode(settings: Workload.smallSegments)
        for action in [.append([0]), .commit, .form, .append([100])] as [ScriptedNode.Action] { try node.run(action) }
        var trace = node.trace
        trace.append([.sealed])
        let failure = try #require(throws: CrashPointFailure.self) { try run("unsealed", trace, .init(every: 400)) }
        #expect(
            failure.complaint == "entries are lost" || failure.complaint == "it changes what is found", "\(failure)")
    }

    @Test func oneSelectionIsTheSameEveryTime() throws {
        let counts = try run("vote", try trace("vote"), .init(every: 20_000))
        let again = try run("vote", try trace("vote"), .init(every: 20_000))
        #expect(counts.description == again.description)
    }

    @Test func badArgumentsAreUsage() {
        for arguments in [["--every", "0"], ["--workload", "none"], ["--state", "1"], ["--state"], ["what"]] {
            #expect(CrashPointCommand.run(arguments) == 64, "\(arguments)")
        }
        #expect(CrashPointCommand.run(["--list"]) == 0)
        #expect(CrashPointCommand.run(["--workload", "vote", "--state", "99999999"]) == 64, "there is no such state")
    }
}
