import Bytes
import Compaction
import Diagnostics
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// The leader's snapshot file is damaged while it runs, and a follower needs it.
@Suite struct DamagedSnapshotTests {
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>) func someAreReplaced(seed: UInt64) throws { try run(seed) }

    @Test(.extended, arguments: 13...300 as ClosedRange<UInt64>) func manyAreReplaced(seed: UInt64) throws {
        try run(seed)
    }

    private func run(_ seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let simulation = try Simulation.formed(SnapshotTests.eager, seed: seed)
        let (leader, followers) = try simulation.roles()
        let replica = try simulation.replica(leader)
        simulation.crash(followers[0])
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: leader) }
        // Then the new snapshot has the index, and the name, of the damaged one.
        if seed % 2 == 0 {
            replica.snapshots.begin(replica.stateMachine)
            try simulation.wait { replica.snapshots.newestIndex == replica.stateMachine.lastApplied }
        }
        simulation.run(forMilliseconds: 1_000)
        // A transfer may also be interrupted, and continue behind the damage.
        if seed % 3 == 0 {
            simulation.start(followers[0])
            try simulation.wait { simulation.nodes[followers[0]].replica?.receiver.offset ?? 0 > 0 }
            simulation.network.isolate(followers[0])
            simulation.run(forMilliseconds: 3_000)
        }
        let stored = try #require(replica.snapshots.newest)
        let first = Int(simulation.nodes[followers[0]].replica?.receiver.offset ?? 0)
        let offset = Int.random(in: min(first + (32 << 10), Int(stored.size) - 1)..<Int(stored.size), using: &random)
        if seed % 4 == 1 {
            simulation.nodes[leader].disk.perform(.truncate(path: stored.path, size: UInt64(offset)))
        } else {
            simulation.nodes[leader].disk.flipBit(of: stored.path, at: offset, bit: Int(seed % 8))
        }
        simulation.network.heal()
        simulation.start(followers[0])
        try simulation.wait {
            let cures = simulation.nodes.flatMap { $0.replica?.troubles ?? [] }.map(\.description)
            #expect(!cures.contains { $0.contains("disk space") }, "seed \(seed): \(cures)")
            return simulation.hasConverged
        }
        #expect(simulation.reports.contains { $0.contains("is damaged") }, "seed \(seed)")
        for place in 0..<3 { simulation.restart(place) }
        try simulation.converge()
        #expect(try simulation.get("key-29", at: followers[0]) == SnapshotTests.value, "seed \(seed)")
    }
}
