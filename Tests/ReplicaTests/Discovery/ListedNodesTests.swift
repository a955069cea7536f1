import Bytes
import Raft
import Replica
import Simulation
import StateMachine
import Testing

/// Nodes that `--peers` names, and that belong to another cluster.
@Suite struct ListedNodesTests {
    private static let strangers = ["a:1", "b:1"]

    /// A cluster whose nodes were restarted with further addresses on their list, at which nodes of other clusters answer.
    private static func meeting(_ nodes: Int) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.publishesAttributes = true
        let simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 2000)
        for node in simulation.nodes {
            simulation.kill(node.place)
            let others = simulation.nodes.filter { $0.place != node.place }.map(\.address)
            node.peers = (others + strangers).map { PeerSpecification(nodeID: nil, address: $0) }
            simulation.start(node.place)
        }
        let isUp = { simulation.nodes.allSatisfy { $0.replica?.status(now: simulation.now).isReady == true } }
        try #require(simulation.run(withinMilliseconds: 5000, until: isUp), "\(simulation.troubles)")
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

    /// As after a backup was restored on each machine: clients behind one balancer would write into several stores.
    @Test func aNodeAloneAmongStrangersIsUnready() throws {
        let simulation = try Self.meeting(1)
        let replica = try simulation.replica(0)
        #expect(!replica.status(now: simulation.now).isReady)
        let trouble = try #require(replica.troubles.first { $0.message.contains("other clusters") })
        #expect(
            trouble.severity == .critical && trouble.message.contains("na at a:1") && trouble.cure.contains("--join"))
        // Once they have made room, it is well.
        for address in Self.strangers {
            replica.receive(
                .sendFailed(.discovery(.greeting(address: address)), .notSent(reason: "refused")), now: simulation.now)
        }
        #expect(replica.status(now: simulation.now).isReady)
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
