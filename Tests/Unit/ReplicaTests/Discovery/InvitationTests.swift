import DataFiles
import Diagnostics
import Etcd
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Nodes that an operator adds although they were not started with `--join`.
@Suite struct InvitationTests {
    @Test(.slow, arguments: [0, 3]) func anEmptyNodeJoinsUnderANewInstance(restarts: Int) throws {
        let simulation = try Simulation.loneNodes(2)
        try simulation.put("key", "value", at: 0)
        for _ in 0..<restarts {
            #expect(try simulation.get("key", at: 1) == nil)
            simulation.crash(1)
            simulation.start(1)
            simulation.run(forMilliseconds: 120_000)
        }
        let instance = try simulation.replica(1).identity.instance
        try simulation.change(.join(simulation.nodes[1]), at: 0)
        try simulation.awaitMembers(["n1", "n2"], at: 1)
        #expect(try simulation.get("key", at: 1) == "value")
        #expect(try simulation.replica(1).identity.instance != instance)
    }

    @Test(arguments: [false, true]) func aNodeWithDataIsRejectedAndCanAddTheOtherOne(restarts: Bool) throws {
        let simulation = try Simulation.loneNodes(2)
        try simulation.put("key", "mine", at: 1)
        if restarts {
            simulation.crash(1)
            simulation.start(1)
        }
        #expect(try simulation.refusal(of: .join(simulation.nodes[1]), at: 0).code == .conflict)
        try simulation.change(.join(simulation.nodes[0]), at: 1)
        try simulation.awaitMembers(["n1", "n2"], at: 0)
        #expect(try simulation.get("key", at: 0) == "mine")
    }

    @Test func aNodeThatHasAcceptedRejectsWrites() throws {
        let simulation = try Simulation.loneNodes(2)
        simulation.nodes[1].diskMicroseconds = 50_000...50_000
        simulation.administer(.join(simulation.nodes[1]), at: 0)
        try simulation.wait { simulation.reports.contains { $0.contains("n2: invited by") } }
        #expect(try simulation.ask(.put("key", "value"), at: 1).isUnavailable)
        #expect(simulation.nodes[1].boot == 1)
    }

    @Test func aReadByEtcdsAPIIsNoData() throws {
        let simulation = try Simulation.loneNodes(2)
        _ = try simulation.ask(.write(.etcd(.beginCounting)), at: 1)
        try simulation.change(.join(simulation.nodes[1]), at: 0)
    }

    @Test func aNodeThatCannotBeAddedKeepsItsCluster() throws {
        let simulation = try Simulation.loneNodes(2)
        let request = AdminRequest.join(nodeID: "n9", address: simulation.nodes[1].address, asLearner: false)
        #expect(try simulation.refusal(of: request, at: 0).code == .conflict)
        #expect(simulation.isReady(1) && simulation.nodes[1].boot == 1)
    }

    @Test func anInvitedNodeWaitsForItsInviterOnly() throws {
        let simulation = try Simulation.loneNodes(3)
        simulation.administer(.join(simulation.nodes[2]), at: 0)
        try simulation.wait { simulation.nodes[2].boot == 2 }
        simulation.crash(0)
        simulation.start(0)
        simulation.crash(2)
        simulation.start(2)
        try simulation.wait { simulation.reason(2).contains("http://n1:7000/raft/join") }
        #expect(try simulation.refusal(of: .join(simulation.nodes[2]), at: 1).message.contains("is waiting to join"))
        try simulation.change(.join(simulation.nodes[2]), at: 0)
        try simulation.awaitMembers(["n1", "n3"], at: 2)
    }

    /// The two form a majority of their list before they hear from the cluster.
    @Test(.slow, arguments: [0, 20] as [UInt64]) func nodesWithUnknownPeersWaitToBeAdded(cutMilliseconds: UInt64) throws
    {
        let simulation = try Simulation.loneNodes(3)
        for node in simulation.nodes.dropFirst() {
            simulation.crash(node.place)
            simulation.wipe(node.place)
            node.peers = simulation.nodes.filter { $0 !== node }.map {
                PeerSpecification(nodeID: $0.nodeID, address: $0.address)
            }
        }
        simulation.pause(0)
        simulation.startAll()
        simulation.run(forMilliseconds: cutMilliseconds)
        simulation.resume(0)
        simulation.run(forMilliseconds: 5_000)
        for place in 1...2 {
            let request = #"{"node_id": "n\#(place + 1)", "addr": "n\#(place + 1):7000"}"#
            #expect(!simulation.isReady(place) && simulation.reason(place).contains(request))
            try simulation.change(.join(simulation.nodes[place]), at: 0)
        }
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
    }

    // MARK: A member that has lost its disk

    /// Three members, of which the first was wiped and is down.
    private static func wipedFounder() throws -> Simulation {
        let simulation = try Simulation.loneNodes(3)
        for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
        try simulation.put("key", "value", at: 2)
        simulation.crash(0)
        simulation.wipe(0)
        try simulation.wait { simulation.leader != nil }
        return simulation
    }

    @Test(.slow, arguments: [false, true]) func aWipedMemberNeverServesWhileALeaderReachesIt(isReplacedFirst: Bool)
        throws
    {
        let simulation = try Self.wipedFounder()
        let replace = AdminRequest.replace(nodeID: "n1", instance: .none)
        if isReplacedFirst { try simulation.change(replace, at: 1) }
        simulation.start(0)
        if !isReplacedFirst {
            #expect(!simulation.run(withinMilliseconds: 5_000) { simulation.isReady(0) })
            #expect(simulation.reason(0).contains("raftctl replace n1"))
            #expect(try simulation.ask(.get("key", .stale), at: 0).isUnavailable)
            try simulation.change(replace, at: 1)
        }
        try simulation.wait { simulation.isReady(0) }
        #expect(try simulation.get("key", at: 0) == "value")
    }

    @Test(.slow) func aWriteThatWaitsAtAWipedMemberDoesNotMakeItServe() throws {
        let simulation = try Self.wipedFounder()
        simulation.start(0)
        let write = simulation.submit(.put("own", "value"), to: 0)
        #expect(!simulation.run(withinMilliseconds: 3_000) { simulation.isReady(0) })
        #expect(simulation.answers[write] == nil && simulation.reason(0).contains("another data directory"))
    }

    @Test func aClusterWithoutAMajorityStopsItsWipedMember() throws {
        let simulation = try Simulation.loneNodes(2)
        try simulation.change(.join(simulation.nodes[1]), at: 0)
        try simulation.awaitMembers(["n1", "n2"], at: 1)
        simulation.crash(1)
        simulation.wipe(1)
        try simulation.wait { simulation.leader == nil }
        simulation.start(1)
        try simulation.wait { simulation.reason(1).contains("raftctl replace n2") }
        simulation.run(forMilliseconds: 5_000)
        #expect(simulation.reason(0).contains("n2 unreachable (responds with another data directory"))
    }

    @Test(.slow) func aWipedMemberWithNewDataIsSuspendedAndKeepsIt() throws {
        let simulation = try Self.wipedFounder()
        simulation.network.isolate(0)
        simulation.start(0)
        try simulation.put("own", "value", at: 0)
        simulation.network.heal()
        try simulation.wait { !simulation.isReady(0) && simulation.nodes[0].boot == 3 }
        simulation.network.isolate(0)
        simulation.crash(0)
        simulation.start(0)
        for request in [ClientRequest.Body.get("own"), .get("own", .stale), .put("more", "value")] {
            #expect(try simulation.ask(request, at: 0).isUnavailable)
        }
        #expect(!simulation.isReady(0) && simulation.reason(0).contains("raftctl replace n1"))
        #expect(try simulation.replica(0).troubles.contains { $0.severity == .critical })
        simulation.kill(0)
        simulation.nodes[0].disk.perform(.remove(path: SuspensionFile.path))
        simulation.start(0)
        #expect(try simulation.get("own", at: 0) == "value")
    }

    @Test(.slow) func anotherNodeAtAMembersAddressIsLeftAlone() throws {
        let simulation = try Self.wipedFounder()
        simulation.nodes[0].nodeID = "other"
        simulation.start(0)
        simulation.run(forMilliseconds: 5_000)
        #expect(simulation.isReady(0))
    }
}
