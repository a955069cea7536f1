import Bytes
import Compaction
import Diagnostics
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Replica
@testable import Simulation

/// A write that fails although the file system reports free space is reported with its likely cause.
@Suite struct DiskQuotaTests {
    private static let cause: String = "quota or thin volume"
    private static let figure: String = "reports 3.0 GiB free"
    private static let remedy: String = "runbook.md, \"Full disk\""

    /// Fills the disks at `places`, and returns the reason for which the leader then rejects writes.
    private func rejection(_ simulation: Simulation, filling places: [Int], reportedBytes: Int) throws -> String {
        let leader: Int = try simulation.roles().0
        for place in places {
            simulation.nodes[place].hasNoSpace = true
            simulation.nodes[place].overstatedBytes = reportedBytes
        }
        for number in 0..<1_000 {
            let answer: Answer = try simulation.ask(
                .put("\(number % 50)", String(repeating: "v", count: 500)), at: leader)
            if case .failed(.noSpace(let reason)) = answer { return reason }
        }
        throw Violation("no write was rejected: \(simulation.troubles)")
    }

    private func quotaProblems(_ simulation: Simulation) -> [Trouble] {
        simulation.nodes.flatMap { $0.replica?.troubles ?? [] }.filter { $0.message.contains(Self.cause) }
    }

    @Test(.slow, arguments: [1, 3]) func aQuotaIsReportedUntilItIsRaised(nodes: Int) throws {
        var settings: SimulationSettings = SimulationSettings()
        settings.nodes = nodes
        let simulation: Simulation = try Simulation.formed(settings)
        let reason: String = try rejection(simulation, filling: Array(0..<nodes), reportedBytes: 3 << 30)
        let worst: Trouble = try #require(simulation.leader?.replica?.troubles.first { $0.severity == .critical })
        for text in [reason, worst.description] {
            #expect([Self.cause, Self.figure, Self.remedy].allSatisfy(text.contains), "\(text)")
        }
        #expect(quotaProblems(simulation).count == nodes)
        #expect(simulation.reports.count { $0.contains(Self.cause) } == nodes)
        for node in simulation.nodes { node.hasNoSpace = false }
        try #require(simulation.run(withinMilliseconds: 30_000) { quotaProblems(simulation).isEmpty })
        try simulation.converge()
        try simulation.put("key", "value", at: 0)
    }

    /// The leader knows only that its followers are full.
    @Test(.slow) func aLeaderWithSpaceRefersToTheHealthStatus() throws {
        let simulation: Simulation = try Simulation.formed()
        let reason: String = try rejection(simulation, filling: try simulation.roles().1, reportedBytes: 3 << 30)
        #expect(reason.contains(Self.cause) && reason.contains("raftctl status"), "\(reason)")
        #expect(quotaProblems(simulation).count { $0.message.contains(Self.figure) } == 2)
    }

    /// The larger capacity stands for the log and the snapshot that a leader stops keeping for a follower.
    @Test(.slow) func spaceThatIsFreedAfterAFailedSnapshotIsKeptForTheNextAttempt() throws {
        var settings: SimulationSettings = SimulationSettings()
        settings.nodes = 1
        settings.replica.log = SegmentedLog.Settings(segmentSize: 64 << 10, maxBatchSize: 16 << 10)
        let simulation: Simulation = try Simulation.formed(settings)
        let node: SimulatedNode = simulation.nodes[0]
        let replica: Replica = try simulation.replica(0)
        let value: [UInt8] = Array(repeating: UInt8(ascii: "v"), count: min(1_000, HeapTag.maximumValueCount))
        let tags: [HeapTag] = (1...8).map { HeapTag(key: Array("\($0)".utf8), value: value) }
        var sent: Int = 0
        // Unlike a key, a tag leaves no old value in the history.
        func write() throws {
            sent += 1
            // discarded: writes may be rejected until the snapshot is written
            _ = try simulation.ask(.write(.heap(.init(Array("\(sent % 40)".utf8), .replace(tags)))), at: 0)
        }
        while sent < 40 { try write() }
        let covered: LogIndex = replica.stateMachine.lastApplied
        while replica.snapshotPosition.index < covered, sent < 1_000 { try write() }
        simulation.run(forMilliseconds: 1_000)
        let snapshotBytes: Int = Int(try #require(replica.snapshots.newest).size)
        node.overstatedBytes = 3 << 30
        node.capacity = node.disk.usedBytes + snapshotBytes * 3 / 2
        while replica.snapshotTrouble == nil, sent < 1_000 { try write() }
        try #require(replica.snapshotTrouble != nil)
        node.capacity = node.disk.usedBytes + snapshotBytes * 3 / 2
        let failed: LogPosition = replica.snapshotPosition
        for _ in 0..<100 where replica.snapshotPosition == failed { try write() }
        #expect(simulation.run(withinMilliseconds: 30_000) { replica.snapshotPosition != failed })
    }

    /// A full file system may still report a few free blocks.
    @Test(.slow, arguments: [0, 4 << 20]) func aFullDiskIsNotCalledAQuota(reportedBytes: Int) throws {
        let simulation: Simulation = try Simulation.formed()
        let reason: String = try rejection(simulation, filling: [0, 1, 2], reportedBytes: reportedBytes)
        #expect(!reason.contains(Self.cause), "\(reason)")
        #expect(quotaProblems(simulation).isEmpty)
    }
}
