import Raft
import Replica
import ReplicaTypes
import Simulation
import Testing
import Tiers

/// A leader that commits nothing while a voter needs its snapshot.
@Suite struct OwedSnapshotTests {
    @Test(.slow, arguments: [0, 8]) func aLeaderWithAHungDiskGivesWay(chunksBefore: Int) throws {
        var settings = SnapshotTests.eager
        settings.replica.snapshotChunkBytes = 256
        let simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 2_000)
        let (leader, followers) = try simulation.roles()
        simulation.crash(followers[0])
        for number in 0..<300 { try simulation.put("key-\(number)", "value", at: leader) }
        simulation.run(forMilliseconds: 2_000)
        simulation.start(followers[0])
        try simulation.wait { simulation.snapshotReads >= chunksBefore }
        simulation.nodes[leader].diskHangsUntil = simulation.now.advanced(byMilliseconds: 600_000)
        let succeeds = try (0..<20).contains { _ in
            simulation.run(forMilliseconds: 500)
            return if case .outcome = try simulation.ask(.put("after", "value"), at: followers[1]) { true } else {
                false
            }
        }
        #expect(succeeds && simulation.snapshotReads > 0, "\(simulation.troubles)")
    }
}
