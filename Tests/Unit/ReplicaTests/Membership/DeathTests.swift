import Diagnostics
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// What operators ask right after somebody has died, before anybody has noticed.
@Suite struct DeathTests {
    @Test(.slow, arguments: [3, 5], [0, 1, 50, 250, 450, 550, 2000] as [UInt64])
    func aLeaveThatWouldStopTheClusterIsRefused(nodes: Int, milliseconds: UInt64) throws {
        let simulation = try Simulation.formed(nodes: nodes)
        let (leader, followers) = try simulation.roles()
        let dead = followers.prefix((nodes - 1) / 2)
        for place in dead { simulation.crash(place) }
        simulation.run(forMilliseconds: milliseconds)
        let alive = simulation.nodes[try #require(followers.last)].nodeID
        let refusal = try simulation.refusal(of: .leave(nodeID: alive), at: leader)
        #expect(refusal.code == .conflict, "\(refusal)")
        for place in dead { #expect(refusal.message.contains(simulation.nodes[place].nodeID), "\(refusal)") }
        try simulation.put("key", "value", at: leader)
        // The dead can go.
        let gone = try #require(dead.first)
        try simulation.change(.leave(nodeID: simulation.nodes[gone].nodeID), at: leader)
        try simulation.put("key", "again", at: leader)
        #expect(simulation.violation == nil)
    }

    /// Two voters would need each other.
    @Test func aLearnerThatHasDiedIsNotPromoted() throws {
        let simulation = try Simulation.founded(by: 1, of: 2)
        try simulation.put("key", "value", at: 0)
        simulation.start(1)
        let hasCaughtUp = {
            simulation.nodes[1].replica.map { $0.raft.log.lastIndex == simulation.nodes[0].replica?.raft.log.lastIndex }
                ?? false
        }
        try simulation.wait(withinMilliseconds: 3000) { simulation.committed.members.count == 2 && hasCaughtUp() }
        simulation.crash(1)
        try #require(simulation.committed.member(named: "n2")?.isLearner == true)
        simulation.run(forMilliseconds: 3000)
        #expect(simulation.committed.member(named: "n2")?.isLearner == true)
        try simulation.put("key", "alone", at: 0)
        simulation.start(1)
        try simulation.awaitVoters(["n1", "n2"])
    }

    /// Nobody waits for a target that cannot take over.
    @Test func leadershipIsNotHandedToTheDead() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        simulation.pause(followers[0])
        let name = simulation.nodes[followers[0]].nodeID
        let request = simulation.administer(.transfer(to: name), at: leader)
        simulation.run(forMilliseconds: 50)
        #expect(try simulation.replica(leader).raft.transferTarget != nil)
        let took = try simulation.milliseconds {
            simulation.submit(.write(.put(key: [1], value: [1], condition: .none)), to: leader)
            return simulation.run(withinMilliseconds: 100) { !simulation.answers.isEmpty }
        }
        #expect(took < 100, "a write waits for the dead")
        try #require(simulation.run(withinMilliseconds: 2000) { simulation.adminAnswers[request] != nil })
        guard case .refused(let refusal) = simulation.adminAnswers[request] else { throw Violation("\(name) leads") }
        #expect(refusal.message.contains(name))
        #expect(try simulation.roles().leader == leader)
    }

    /// A death between the proof and the commit cannot be excluded: then it is told who must come back, and all goes on when it does.
    @Test func whoMustComeBackIsNamed() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        for place in followers { simulation.crash(place) }
        simulation.run(forMilliseconds: 3000)
        let reason = try simulation.replica(leader).status(now: simulation.now).reason
        let names = followers.map { simulation.nodes[$0].nodeID }.sorted().joined(separator: ", ")
        #expect(reason.contains("1 of \(names) must come back"), "\(reason)")
        simulation.start(followers[1])
        try #require(simulation.run(withinMilliseconds: 5000) { simulation.leader != nil })
        try simulation.put("key", "value", at: leader)
    }
}
