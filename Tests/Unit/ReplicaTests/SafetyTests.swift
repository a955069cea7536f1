import Raft
import Replica
import Simulation
import StateMachine
import Testing

/// One short run for each basic guarantee, so that a plain `swift test` checks them without the random simulations.
struct SafetyTests {
    @Test func aLeaderWithoutAMajorityAcknowledgesNoWrite() throws {
        let cluster = try Simulation.formed()
        let leader = try cluster.roles().leader
        cluster.network.isolate(leader)
        #expect(try cluster.ask(.put("key", "value"), at: leader).isOutcomeUnknown)
    }

    @Test(arguments: [true, false]) func anIsolatedNodeServesNoOutdatedRead(wasLeader: Bool) throws {
        let cluster = try Simulation.formed()
        let (leader, followers) = try cluster.roles()
        let isolated = wasLeader ? leader : followers[0]
        try cluster.put("key", "old", at: isolated)
        cluster.network.isolate(isolated)
        // Before any timeout: the node cannot know yet whether it is outdated.
        #expect(try cluster.ask(.get("key"), at: isolated).isUnavailable)
    }

    @Test func theVotesForALeaderSurviveAPowerFailure() throws {
        var settings = SimulationSettings()
        settings.diskMicroseconds = 10_000...10_000
        settings.tearsWrites = false
        let cluster = try Simulation.formed(settings)
        let (leader, voters) = try cluster.roles()
        cluster.crash(leader)
        try #require(cluster.run(withinMilliseconds: 5000) { cluster.leader != nil }, "\(cluster.troubles)")
        let elected = try #require(cluster.leader?.replica?.raft.hardState)
        try #require(elected.votedFor != nil)
        for voter in voters {
            cluster.crash(voter)
            cluster.start(voter)
            #expect(cluster.nodes[voter].replica?.raft.hardState == elected, "\(cluster.troubles)")
        }
    }

    @Test func aForwardedWriteWhoseResponseIsLostIsAppliedOnce() throws {
        var settings = SimulationSettings()
        settings.network.timeoutMicroseconds = 20_000
        let cluster = try Simulation.formed(settings)
        let (leader, followers) = try cluster.roles()
        cluster.network.cut(from: leader, to: followers[0])
        let retried = cluster.submit(.put("key", "first"), to: followers[0])
        cluster.run(forMilliseconds: 10)
        #expect(try cluster.get("key", at: leader) == "first")
        try cluster.put("key", "second", at: leader)
        cluster.run(forMilliseconds: 100)
        cluster.network.heal()
        try #require(cluster.run(withinMilliseconds: 5000) { cluster.answers[retried] != nil }, "\(cluster.troubles)")
        #expect(try cluster.get("key", at: leader) == "second")
    }
}
