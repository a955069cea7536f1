import Diagnostics
import Members
import PeerProtocol
import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// A member whose disk is lost comes back with the flags it always had, once an operator has said that the disk is lost.
@Suite struct ReplacementTests {
    /// Three nodes that know each other's release.
    private static func formed(seed: UInt64 = 1, nodes: Int = 3) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.replica.comparisonIntervalMilliseconds = 3_600_000
        return try Simulation.formed(settings, seed: seed)
    }

    private static func loseDisk(of node: SimulatedNode, in simulation: Simulation) {
        simulation.crash(node.place)
        simulation.wipe(node.place)
    }

    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>)
    func aWipedNodeWaitsAndTakesItsPlaceAgain(seed: UInt64) throws {
        let simulation = try Self.formed(seed: seed)
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        try simulation.put("key", "value", at: leader)
        Self.loseDisk(of: node, in: simulation)
        // As its unit file says: --peers, --join, or both.
        let others = simulation.nodes.filter { $0.place != node.place }
        if seed % 3 > 0 { node.joinSettings = JoinSettings(target: others[0].address, asLearner: false) }
        if seed % 3 == 2 { node.peers = others.map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) } }
        // At its old address, or at a new one that its operator gives.
        if seed % 2 == 0 {
            node.address = "elsewhere:7000"
            node.isAddressExplicit = true
        }
        let startsFirst = seed % 4 < 2
        if startsFirst {
            simulation.start(node.place)
            simulation.run(forMilliseconds: 8000)
            let told = simulation.reports.filter {
                $0.contains("raftctl replace \(node.nodeID)") && $0.contains(" ms, \(node.nodeID): ")
            }
            #expect(told.count == 1, "\(simulation.reports)")
            let reason = try simulation.replica(node.place).status(now: simulation.now).reason
            #expect(reason.contains("raftctl replace \(node.nodeID)"))
        }
        try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: followers[1])
        if !startsFirst { simulation.start(node.place) }
        try simulation.awaitVoters(["n1", "n2", "n3"])
        try simulation.converge()
        #expect(try simulation.get("key", at: node.place) == "value")
        #expect(simulation.committed.member(named: node.nodeID)?.address == node.address)
        #expect(simulation.committed.nextNumber == 5)
    }

    @Test func aRepeatLeavesTheSuccessorAlone() throws {
        let simulation = try Self.formed()
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        let lost = try simulation.replica(node.place).identity.instance
        Self.loseDisk(of: node, in: simulation)
        let request = AdminRequest.replace(nodeID: node.nodeID, instance: .none)
        try simulation.change(request, at: leader)
        let index = try simulation.replica(leader).raft.configurationIndex
        try simulation.change(request, at: followers[1])
        #expect(try simulation.replica(leader).raft.configurationIndex == index, "the place is empty already")
        simulation.start(node.place)
        try simulation.awaitVoters(["n1", "n2", "n3"])
        // The successor is down for a moment when an old request reaches the leader, from a node that took it long ago.
        simulation.crash(node.place)
        let late = PeerRequest(
            header: try simulation.replica(followers[1]).raft.header(
                for: try simulation.replica(leader).identity.instance),
            body: .administer(.replace(nodeID: node.nodeID, instance: lost)))
        let before = simulation.committed
        try simulation.replica(leader).receive(.peerRequest(late, token: 7777), now: simulation.now)
        let answers = try simulation.replica(leader).flush(now: simulation.now, wallClock: 0).compactMap { effect in
            if case .reply(let response, token: 7777) = effect { response.body } else { nil }
        }
        guard case .administer(.refused(let refusal))? = answers.first else { throw Violation("\(answers)") }
        #expect(refusal.message.contains("has already been replaced"), "\(refusal)")
        simulation.run(forMilliseconds: 3000)
        #expect(simulation.committed == before)
    }

    /// Whatever the leader had done when it died, the disk is replaced once.
    @Test(.slow, arguments: [300, 900, 1500, 2500, 4000, 8000] as [UInt64])
    func aReplacementSurvivesItsLeader(microseconds: UInt64) throws {
        let simulation = try Self.formed(seed: microseconds, nodes: 5)
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        Self.loseDisk(of: node, in: simulation)
        simulation.start(node.place)
        simulation.run(forMilliseconds: 100)
        let id = simulation.administer(.replace(nodeID: node.nodeID, instance: .none), at: followers[1])
        simulation.run(forMicroseconds: microseconds)
        simulation.crash(leader)
        try #require(simulation.run(withinMilliseconds: 12_000) { simulation.adminAnswers[id] != nil })
        #expect(simulation.adminAnswers[id] == .done, "\(simulation.troubles)")
        simulation.start(leader)
        try simulation.awaitVoters(["n1", "n2", "n3", "n4", "n5"])
        try simulation.converge()
        #expect(simulation.committed.nextNumber == 7)
    }

    @Test func aDiskThatAnswersIsNotReplaced() throws {
        let simulation = try Self.formed()
        let (leader, followers) = try simulation.roles()
        for name in [leader, followers[0]].map({ simulation.nodes[$0].nodeID }) {
            let refusal = try simulation.refusal(of: .replace(nodeID: name, instance: .none), at: followers[1])
            #expect(refusal.code == .conflict && refusal.message.contains("\(name) is responding"), "\(refusal)")
        }
        let unknown = try simulation.refusal(of: .replace(nodeID: "n9", instance: .none), at: followers[1])
        #expect(unknown.code == .notFound && unknown.message.contains("there is no member n9"), "\(unknown)")
    }

    /// Its votes and its log are those of a member that is none any more.
    @Test(.slow) func theLostDiskNeverGetsThePlace() throws {
        let simulation = try Self.formed()
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        simulation.crash(node.place)
        try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: leader)
        // Longer than its removal is kept for it.
        simulation.run(forMilliseconds: 70_000)
        simulation.start(node.place)
        simulation.run(forMilliseconds: 5000)
        let refused = try simulation.refusal(of: .join(node), at: leader)
        #expect(refused.code == .conflict && refused.message.contains("the disk that was replaced"), "\(refused)")
        #expect(simulation.committed.member(named: node.nodeID)?.instance == nil)
        Self.loseDisk(of: node, in: simulation)
        simulation.start(node.place)
        try simulation.awaitVoters(["n1", "n2", "n3"])
        try simulation.converge()
    }

    /// Two of three were wiped, and one of them knows it: the two are a majority of their list, and form nothing.
    @Test(.slow, arguments: [true, false]) func whoWasToldThatItsDiskIsLostFormsNoOtherCluster(listsLeader: Bool) throws
    {
        let simulation = try Self.formed()
        let (leader, followers) = try simulation.roles()
        let wiped = followers.map { simulation.nodes[$0] }
        Self.loseDisk(of: wiped[0], in: simulation)
        simulation.start(wiped[0].place)
        simulation.run(forMilliseconds: 2000)
        simulation.crash(wiped[0].place)
        simulation.crash(leader)
        Self.loseDisk(of: wiped[1], in: simulation)
        // A stored conflict holds only while its address is listed.
        for (node, other) in zip(wiped, wiped.reversed()) where !listsLeader {
            node.peers = [PeerSpecification(nodeID: other.nodeID, address: other.address)]
        }
        for node in wiped { simulation.start(node.place) }
        simulation.run(forMilliseconds: 10_000)
        #expect(simulation.leader == nil, "\(simulation.troubles)")
        #expect(simulation.violation == nil)
    }
}
