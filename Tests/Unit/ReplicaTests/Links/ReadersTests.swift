import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@Suite struct ReadersTests {
    @Test(.slow) func onlyFollowersWithReadersLearnOfACommitAtOnce() throws {
        var settings = SimulationSettings()
        settings.network.delayMicroseconds = 50...50
        let simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 3000)
        let (leader, followers) = try simulation.roles()
        /// The followers that have applied each of three writes a millisecond after the leader.
        func promptFollowers() throws -> [Int] {
            try (0..<3).reduce(followers) { prompt, _ in
                _ = try simulation.ask(.write(.session(SessionCommand([0x61], .delete))), at: leader)
                let index = try simulation.replica(leader).stateMachine.lastApplied
                simulation.run(forMilliseconds: 1)
                defer { simulation.run(forMilliseconds: 7) }
                return try prompt.filter { try simulation.replica($0).stateMachine.lastApplied >= index }
            }
        }
        #expect(try promptFollowers().isEmpty)
        _ = try simulation.ask(.get("key", .stale), at: followers[1])
        #expect(try promptFollowers() == [followers[1]])
        // Link checks must not withdraw the report.
        for _ in 0..<16 {
            simulation.run(forMilliseconds: 500)
            #expect(try promptFollowers() == [followers[1]])
        }
        simulation.run(forMilliseconds: 4000)
        #expect(try promptFollowers().isEmpty)
    }
}
