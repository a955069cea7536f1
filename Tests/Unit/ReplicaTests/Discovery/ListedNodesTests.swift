import Bytes
import Diagnostics
import Members
import PeerProtocol
import Raft
import Replica
import Simulation
import StateMachine
import Testing
import Tiers

/// Nodes that `--peers` names, and that belong to another cluster.
@Suite struct ListedNodesTests {
    private static let strangers = ["a:1", "b:1"]

    /// A cluster whose nodes were restarted with further addresses on their list, at which nodes of other clusters answer.
    private static func meeting(_ nodes: Int) throws -> Simulation {
        let simulation = try Simulation.formed(nodes: nodes)
        simulation.run(forMilliseconds: 2000)
        for node in simulation.nodes {
            simulation.kill(node.place)
            let others = simulation.nodes.filter { $0.place != node.place }.map(\.address)
            node.peers = (others + strangers).map { PeerSpecification(nodeID: nil, address: $0) }
            simulation.start(node.place)
        }
        try simulation.wait(withinMilliseconds: 5000) {
            simulation.nodes.allSatisfy { $0.replica?.status(now: simulation.now).isReady == true }
        }
        for node in simulation.nodes {
            for address in strangers { greet(try simulation.replica(node.place), from: address, simulation) }
        }
        return simulation
    }

    /// The answer of a node of another cluster.
    private static func greet(_ replica: Replica, from address: String, _ simulation: Simulation) {
        var random = SeededRandom(seed: UInt64(address.utf8.first ?? 0))
        let header = PeerHeader(
            clusterID: random.nextID(), sender: Identity(nodeID: "n\(address.prefix(1))", instance: random.nextID()),
            recipient: replica.identity.instance, term: 1)
        let answer = PeerResponse(header: header, body: .refused(.otherCluster))
        replica.receive(.peerResponse(answer, .discovery(.greeting(address: address))), now: simulation.now)
    }

    /// Clients behind one balancer would write into several stores.
    @Test(.slow) func nodesThatWereEachRestoredServeNothingUntilOneIsLeft() throws {
        let simulation = try Simulation.loneNodes(3)
        for node in simulation.nodes { node.peers = nil }
        try simulation.put("key", "value", at: 0)
        let backup = try simulation.replica(0).stateMachine
        for place in 0..<3 { simulation.restore(backup, at: place) }
        simulation.startAll()
        for place in 0..<3 {
            #expect(try simulation.ask(.put("key", "lost"), at: place).isUnavailable && !simulation.isReady(place))
            let trouble = try #require(
                simulation.replica(place).troubles.first { $0.message.contains("another cluster") })
            #expect(trouble.severity == .critical && trouble.cure.contains("raftctl join"))
        }
        for place in 1...2 { simulation.loseDisk(of: place) }
        simulation.run(forMilliseconds: 20_000)
        #expect(simulation.reason(0).contains("it waits for n2:7000"))
        simulation.startAll()
        try simulation.wait { simulation.isReady(0) }
        #expect(try simulation.get("key", at: 0) == "value")
    }

    enum Obstacle: CaseIterable { case none, alias, inboundFirewall, replacement }

    @Test(.slow, arguments: Obstacle.allCases) func aRestoredMemberWaitsWhileItsClusterWorks(_ obstacle: Obstacle)
        throws
    {
        var settings = SimulationSettings()
        settings.hasSeveralClusters = true
        let simulation = try Simulation.formed(settings)
        try simulation.put("key", "old", at: 0)
        try simulation.wait { simulation.hasConverged }
        simulation.restore(try simulation.replica(0).stateMachine, at: 0)
        simulation.run(forMilliseconds: 3_000)
        switch obstacle {
        case .none: break
        case .alias: simulation.nodes[0].advertisedAddress = "alias:7000"
        case .inboundFirewall: simulation.network.losesRequest = { _, _, recipient in recipient == 0 }
        case .replacement: try simulation.change(.replace(nodeID: "n1", instance: .none), at: 1)
        }
        simulation.start(0)
        for _ in 0..<30 {
            try #require(try simulation.ask(.get("key"), at: 0).isUnavailable)
            simulation.run(forMilliseconds: 700)
        }
        #expect(
            simulation.reason(0).contains("raftctl replace n1") && simulation.reason(0).contains("stop the members"))
        #expect(try simulation.refusal(of: .join(simulation.nodes[1]), at: 0).message == simulation.reason(0))
        try simulation.put("key", "new", at: 1)
        // Neither a cluster without a leader, nor silence, nor a power failure releases it.
        for step in [{ simulation.kill(2) }, { simulation.kill(1) }, { simulation.restart(0) }] {
            step()
            simulation.run(forMilliseconds: 15_000)
            try #require(try simulation.ask(.get("key"), at: 0).isUnavailable)
        }
        // The operator does, for good.
        for peers in [[], nil] as [[PeerSpecification]?] {
            simulation.nodes[0].peers = peers
            simulation.restart(0)
            #expect(try simulation.get("key", at: 0) == "old")
            simulation.run(forMilliseconds: 100)
        }
    }

    @Test(.slow) func aRestoredMemberServesOnceAllPeersSayThatItIsNoMember() throws {
        var settings = SimulationSettings()
        settings.hasSeveralClusters = true
        let simulation = try Simulation.formed(settings)
        try simulation.put("key", "old", at: 0)
        try #require(try simulation.get("key", at: 0) == "old")
        simulation.restore(try simulation.replica(0).stateMachine, at: 0)
        simulation.run(forMilliseconds: 3_000)
        simulation.start(0)
        try simulation.wait { simulation.reason(0).contains("counts n1 as a member") }
        try simulation.change(.leave(nodeID: "n1"), at: 1)
        try simulation.wait { simulation.reason(0).contains("Each cluster accepts writes") }
        #expect(try simulation.get("key", at: 0) == "old")
    }

    /// Two fresh nodes that do not list the third form a cluster while it is down.
    @Test(.slow) func theOnlyNodeWithDataIsToldToKeepIt() throws {
        let simulation = try Simulation.loneNodes(3)
        try simulation.put("key", "value", at: 0)
        simulation.kill(0)
        simulation.nodes[0].peers = nil
        for place in 1...2 {
            simulation.loseDisk(of: place)
            simulation.nodes[place].peers = [
                PeerSpecification(nodeID: nil, address: simulation.nodes[3 - place].address)
            ]
            simulation.start(place)
        }
        try simulation.wait { (1...2).allSatisfy(simulation.isReady) }
        simulation.start(0)
        try simulation.wait { simulation.reason(0).contains("which has no data. Keep the directory of n1") }
        try simulation.put("key", "other", at: 1)
        try simulation.wait { simulation.reason(0).contains("Find out which cluster has your data") }
        for place in 1...2 {
            simulation.loseDisk(of: place)
            simulation.nodes[place].peers = nil
        }
        simulation.startAll()
        try simulation.wait { simulation.reason(0).isEmpty }
        for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
        #expect(try simulation.get("key", at: 2) == "value")
    }

    @Test(.slow, arguments: [false, true]) func nodesThatHaveRunAloneWaitForEveryPeer(isSecondFresh: Bool) throws {
        let simulation = try Simulation.loneNodes(3)
        for node in simulation.nodes {
            simulation.kill(node.place)
            node.peers = nil
        }
        if isSecondFresh { simulation.wipe(1) }
        for place in 0...1 { simulation.start(place) }
        simulation.run(forMilliseconds: 20_000)
        #expect(try (0...1).allSatisfy { try simulation.ask(.put("key", "lost"), at: $0).isUnavailable })
        #expect(["it waits for n3:7000", "gone for good, remove it"].allSatisfy(simulation.reason(0).contains))
        for place in 0...1 {
            simulation.nodes[place].peers = [
                PeerSpecification(nodeID: nil, address: simulation.nodes[1 - place].address)
            ]
            simulation.restart(place)
        }
        try simulation.awaitMembers(["n1", "n2"], at: 0)
    }

    @Test(.slow, arguments: [false, true]) func aLoneNodeWithUnreachablePeersServesAndKeepsItsData(isCutOff: Bool)
        throws
    {
        let simulation = try Simulation.loneNodes(3)
        for node in simulation.nodes {
            simulation.kill(node.place)
            node.peers = nil
        }
        simulation.network.losesRequest = { _, _, _ in isCutOff }
        simulation.start(0)
        try simulation.put("key", "value", at: 0)
        simulation.network.losesRequest = nil
        simulation.start(1)
        #expect(try simulation.ask(.put("key", "lost"), at: 1).isUnavailable)
        simulation.start(2)
        simulation.run(forMilliseconds: 5_000)
        #expect(try simulation.get("key", at: 0) == "value")
        for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
    }

    @Test(.slow, arguments: 1...40 as ClosedRange<UInt64>) func emptyNodesUniteDespiteCrashes(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let simulation = try Simulation.loneNodes(seed.isMultiple(of: 4) ? 5 : 3, seed: seed)
        for node in simulation.nodes {
            // One nameless list for all, or the others by name.
            let shared = simulation.nodes.map { PeerSpecification(nodeID: nil, address: $0.address) }
            node.advertisedAddress = seed.isMultiple(of: 3) ? "own-\(node.address)" : nil
            node.peers = seed.isMultiple(of: 3) ? shared : nil
            simulation.restart(node.place)
        }
        for _ in 0..<4 {
            simulation.run(forMicroseconds: UInt64.random(in: 0...1_500, using: &random))
            simulation.restart(Int.random(in: simulation.nodes.indices, using: &random))
        }
        for node in simulation.nodes { try simulation.awaitMembers(simulation.nodes.map(\.nodeID), at: node.place) }
    }

    /// A mistake to mend, and no reason to stop.
    @Test func strangersOnTheListOfAWholeClusterAreTold() throws {
        let simulation = try Self.meeting(3)
        for node in simulation.nodes {
            let replica = try simulation.replica(node.place)
            #expect(replica.status(now: simulation.now).isReady, "\(replica.status(now: simulation.now).reason)")
            #expect(
                replica.troubles.contains { $0.severity == .degraded && $0.message.contains("a:1") },
                "\(replica.troubles)")
        }
    }

    /// Two machines whose nodes are called alike, as a package may call them.
    @Test func aNamesakeIsToldToTakeAnotherName() throws {
        let simulation = try Simulation.founded(by: 3, of: 4)
        let (leader, followers) = try simulation.roles()
        let second = try #require(simulation.nodes.last)
        let namesake = simulation.nodes[followers[0]]
        second.joinSettings = JoinSettings(target: simulation.nodes[leader].address, asLearner: false)
        second.nodeID = namesake.nodeID
        simulation.start(second.place)
        let isTold = { simulation.reports.contains { $0.contains("Give this node a unique --node-id") } }
        #expect(simulation.run(withinMilliseconds: 5000, until: isTold), "\(simulation.reports)")
        // The member that runs is not lost.
        #expect(!simulation.reports.contains { $0.contains("raftctl replace \(namesake.nodeID)") })
    }
}
