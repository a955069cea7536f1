import Bytes
import DataFiles
import Diagnostics
import Raft
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// The gate for disk formats, and the leader's rule for upgrade entries.
@Suite struct UpgradeTests {
    private static let addJob = ClientRequest.Body.write(
        .queue(QueueCommand(QueueLayout([0x71]), .add([NewJob(id: [0x61], record: Array(#"{"data":1}"#.utf8))]))))

    /// The last release's features work in its format.
    private func expectJobsAndAttachedLogs(in simulation: Simulation) throws {
        guard case .outcome(.queue(.added([true], _))) = try simulation.ask(Self.addJob, at: 1) else {
            throw Violation("not added: \(simulation.troubles)")
        }
        let deletion = Operation.session(SessionCommand([0x63], .delete, attached: AttachedLogs()))
        _ = try simulation.ask(.write(deletion), at: 1)
        let log = try #require(simulation.leader?.replica?.raft.log)
        let commands = (1...log.lastIndex).compactMap(log.entry(at:)).filter { $0.kind == .command }
        #expect(try commands.contains { try Command.decode(payload: $0.payload).operation == deletion })
    }

    private func cluster(_ change: (SimulatedNode) -> Void, seed: UInt64 = 1) -> Simulation {
        let simulation = Simulation(SimulationSettings(), seed: seed)
        simulation.nodes.forEach(change)
        simulation.startAll()
        return simulation
    }

    private func directoryFormat(of node: SimulatedNode) throws -> DiskFormat {
        try FormatFile.decode(try #require(try ReplacedFile.contents(of: FormatFile.path, in: node.disk))).diskFormat
    }

    private func expect(_ format: DiskFormat, in simulation: Simulation, _ location: SourceLocation = #_sourceLocation)
        throws
    {
        simulation.run(forMilliseconds: 3000)
        #expect(
            simulation.hasFormat(format) && simulation.violation == nil, "\(simulation.troubles)",
            sourceLocation: location)
        for node in simulation.nodes where node.isRunning {
            #expect(try directoryFormat(of: node) == format, "\(node.nodeID)", sourceLocation: location)
        }
    }

    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>)
    func onlyAnnouncementsPrecedeTheUpgradeEntry(seed: UInt64) throws {
        let simulation = cluster({ _ in }, seed: seed)
        var random = SeededRandom(seed: seed)
        for _ in 0..<150 {
            let place = Int.random(in: 0..<3, using: &random)
            if simulation.nodes[place].isRunning { _ = simulation.submit(.put("key", "value"), to: place) }
            if let leader = simulation.leader, leader.replica?.acceptsWrites == false, Bool.random(using: &random) {
                simulation.restart(leader.place)
            }
            simulation.run(forMilliseconds: UInt64.random(in: 0...(simulation.leader == nil ? 40 : 1), using: &random))
        }
        try simulation.wait { simulation.hasConverged && simulation.hasFormat(.newest) }
        try simulation.put("key", "last", at: 0)
        let log = try simulation.replica(0).raft.log
        let operations = try (1...log.lastIndex).compactMap(log.entry(at:)).filter { $0.kind == .command }
            .map { try Command.decode(payload: $0.payload).operation }
        let upgrade = try #require(operations.firstIndex { if case .upgrade = $0 { true } else { false } })
        #expect(operations[..<upgrade].allSatisfy { if case .announce = $0 { true } else { false } }, "seed \(seed)")
    }

    @Test func aNewClusterOfThreeServesWithTwo() throws {
        let simulation = Simulation(SimulationSettings(), seed: 1)
        try simulation.form(without: 2)
        try simulation.put("key", "value", at: 0)
        try expect(.oldestWritable, in: simulation)
        try expectJobsAndAttachedLogs(in: simulation)
        #expect(try simulation.replica(0).upgradeDelay(to: .newest).contains("waits for n3"))
        simulation.start(2)
        try expect(.newest, in: simulation)
    }

    @Test(.slow) func aMemberOfTheLastReleaseKeepsItsFormat() throws {
        let simulation = cluster { if $0.place == 2 { $0.version = "0.12.0" } }
        simulation.nodes[2].maxFormat = .v10
        simulation.restart(2)
        try expect(.v10, in: simulation)
        try expectJobsAndAttachedLogs(in: simulation)
        #expect(try simulation.replica(1).upgradeObstacle(to: .newest)?.contains("n3 (0.12.0)") == true)
        simulation.nodes[2].version = Version.current
        simulation.nodes[2].maxFormat = .newest
        simulation.restart(2)
        try expect(.newest, in: simulation)
    }

    @Test(.slow) func theFormatIsHeldUntilALeaderLacksTheSetting() throws {
        let simulation = cluster { $0.maxFormat = .v10 }
        try expect(.v10, in: simulation)
        #expect(try simulation.replica(0).status(now: simulation.now).heldFormat == .v10)
        try expectJobsAndAttachedLogs(in: simulation)
        #expect(try simulation.replica(1).upgradeObstacle(to: .newest)?.contains("--max-format") == true)
        for node in simulation.nodes {
            node.maxFormat = .newest
            simulation.restart(node.place)
            simulation.run(forMilliseconds: 2000)
        }
        try expect(.newest, in: simulation)
        // The setting cannot take it back.
        simulation.nodes[0].maxFormat = .v10
        simulation.restart(0)
        try expect(.newest, in: simulation)
        #expect(try simulation.replica(0).status(now: simulation.now).heldFormat == nil)
    }

    @Test func startupClosesADirectoryToBinariesThatSkipEntries() throws {
        let simulation = try Simulation.formed()
        let node = simulation.nodes[0]
        simulation.run(forMilliseconds: 1000)
        simulation.kill(0)
        var file = try FormatFile.decode(try #require(try ReplacedFile.contents(of: FormatFile.path, in: node.disk)))
        file.diskFormat = .v2
        node.disk.perform(file.operations())
        simulation.start(0)
        #expect(try directoryFormat(of: node) >= .oldestWritable)
    }
}
