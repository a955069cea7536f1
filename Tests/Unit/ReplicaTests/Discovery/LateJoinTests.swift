import Bytes
import Members
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Nodes that get `--join` after they have run alone.
@Suite struct LateJoinTests {
    private func restart(_ place: Int, joining target: Int, asLearner: Bool = false, in simulation: Simulation) {
        simulation.crash(place)
        simulation.nodes[place].joinSettings = JoinSettings(
            target: simulation.nodes[target].address, asLearner: asLearner)
        simulation.start(place)
    }

    @Test(.slow, arguments: [false, true], [false, true]) func anEmptyNodeJoins(asLearner: Bool, isTargetLate: Bool)
        throws
    {
        let simulation = try Simulation.loneNodes(2)
        try simulation.put("key", "value", at: 0)
        if isTargetLate { simulation.crash(0) }
        restart(1, joining: 0, asLearner: asLearner, in: simulation)
        if isTargetLate {
            simulation.run(forMilliseconds: 100_000)
            simulation.start(0)
        }
        simulation.run(forMilliseconds: isTargetLate ? 35_000 : 5_000)
        #expect(try simulation.get("key", at: 1) == "value")
        #expect(try simulation.replica(0).raft.configuration.member(named: "n2")?.isLearner == asLearner)
    }

    @Test(.slow) func aNodeWithDataKeepsIt() throws {
        let simulation = try Simulation.loneNodes(2)
        try simulation.put("key", "mine", at: 1)
        restart(1, joining: 0, in: simulation)
        simulation.run(forMilliseconds: 40_000)
        #expect(try simulation.get("key", at: 1) == "mine")
        #expect(try simulation.replica(0).raft.configuration.members.count == 1)
        #expect(simulation.reports.contains { $0.contains("--join has no effect") })
    }

    @Test(.slow) func aRemovedNodeStaysOut() throws {
        let simulation = try Simulation.loneNodes(2)
        restart(1, joining: 0, in: simulation)
        try simulation.awaitMembers(["n1", "n2"], at: 1)
        try simulation.change(.leave(nodeID: "n2"), at: 0)
        restart(1, joining: 0, in: simulation)
        simulation.run(forMilliseconds: 40_000)
        #expect(try simulation.replica(0).raft.configuration.members.count == 1)
    }

    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>) func nodesThatNameEachOtherFormOneCluster(seed: UInt64)
        throws
    {
        let simulation = try Simulation.loneNodes(2, seed: seed)
        for place in 0...1 { restart(place, joining: 1 - place, in: simulation) }
        try simulation.wait(withinMilliseconds: 60_000) { simulation.nodes.contains { $0.boot > 2 } }
        try simulation.awaitMembers(["n1", "n2"], at: 0)
    }

    @Test(.slow, arguments: 1...60 as ClosedRange<UInt64>) func racesLoseNoWrite(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let simulation = try Simulation.loneNodes(3, seed: seed)
        var writes: [(id: ClientRequest.ID, place: Int)] = []
        for step in 0..<8 {
            let place = Int.random(in: 0..<3, using: &random)
            if step < 2 || Bool.random(using: &random) {
                let known = simulation.nodes.first { $0.address == simulation.nodes[place].joinSettings?.target }
                restart(place, joining: known?.place ?? Int.random(in: 0..<3, using: &random), in: simulation)
            } else {
                writes.append((simulation.submit(.put("key-\(writes.count)", "value"), to: place), place))
            }
            let longest: UInt64 = [200, 5_000, 500_000].randomElement(using: &random) ?? 0
            simulation.run(forMicroseconds: UInt64.random(in: 0...longest, using: &random))
        }
        simulation.run(forMilliseconds: 20_000)
        try #require(simulation.violation == nil, "\(simulation.troubles)")
        #expect(try (0..<3).contains { try simulation.replica($0).raft.isLeader }, "seed \(seed): no cluster is left")
        for (number, write) in writes.enumerated() {
            guard case .outcome? = simulation.answers[write.id] else { continue }
            #expect(try simulation.get("key-\(number)", at: write.place) == "value", "seed \(seed): a write is lost")
        }
    }
}
