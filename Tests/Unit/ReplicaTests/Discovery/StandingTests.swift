import Compaction
import Links
import Members
import PeerProtocol
import Raft
import ReplicaTypes
import Simulation
import Testing
import Tiers

@testable import Replica

/// The cases of a node's standing that ``AdminModelTests`` does not draw.
@Suite struct StandingTests {
    /// Each node names the next. Those in the bit mask have run alone before.
    private func ring(of count: Int, onceAlone: Int) throws -> Simulation {
        let simulation = try Simulation.loneNodes(count)
        for node in simulation.nodes {
            simulation.kill(node.place)
            if onceAlone >> node.place & 1 == 0 { simulation.wipe(node.place) }
            let next = simulation.nodes[(node.place + 1) % count]
            node.joinSettings = JoinSettings(target: next.address, asLearner: false)
        }
        simulation.startAll()
        return simulation
    }

    @Test(.slow, arguments: 1...4) func aRingWithAnEarlierClusterFormsOne(count: Int) throws {
        for mask in 1..<1 << count {
            let simulation = try ring(of: count, onceAlone: mask)
            for place in 0..<count { try simulation.awaitMembers(simulation.nodes.map(\.nodeID), at: place) }
        }
    }

    @Test(.slow) func aRingOfFreshNodesNamesTheRemedy() throws {
        let simulation = try ring(of: 3, onceAlone: 0)
        try simulation.wait { (0..<3).allSatisfy { simulation.reason($0).contains("one of them without --join") } }
        simulation.nodes[1].joinSettings = nil
        simulation.restart(1)
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
    }

    @Test(.slow, arguments: [0, 1]) func anEmptyClusterWithAutoJoinWaitsForAJoin(asked: Int) throws {
        var settings = try Simulation.loneNodes(2, waits: false).settings
        settings.replica.healing.joinsPeers = true
        let simulation = Simulation(settings, seed: 1)
        for node in simulation.nodes { node.peers = [] }
        simulation.startAll()
        try simulation.wait { (0...1).allSatisfy(simulation.isReady) }
        simulation.nodes[1].peers = nil
        simulation.restart(1)
        #expect(try simulation.ask(.put("key", "value"), at: 1).isUnavailable)
        #expect(simulation.reason(1).contains("--auto-join"))
        try simulation.change(.join(simulation.nodes[1 - asked]), at: asked)
        try simulation.awaitMembers(["n1", "n2"], at: 1)
    }

    enum Rename: CaseIterable { case afterALeave, atAnotherAddress, ofAll, ofALoneNode }

    @Test(.slow, arguments: Rename.allCases) func aRenamedNodeInNoMembersPlaceServes(rename: Rename) throws {
        let simulation = try Simulation.loneNodes(3)
        if rename != .ofALoneNode {
            for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
            try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
        }
        simulation.run(forMilliseconds: 100)
        for place in rename == .ofAll ? [0, 1, 2] : [2] {
            simulation.kill(place)
            simulation.rename(place, to: "db\(place)")
        }
        if rename == .afterALeave { try simulation.change(.leave(nodeID: "n3"), at: 0) }
        if rename == .atAnotherAddress { simulation.nodes[2].address = "db2:7000" }
        simulation.startAll()
        try simulation.awaitMembers(["db2"], at: 2)
    }

    @Test(.slow) func aRemovalOutlastsASnapshotAndAJoinUndoesIt() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2_000)
        try simulation.change(.leave(nodeID: "n3"), at: 0)
        simulation.run(forMilliseconds: 2_000)
        let removed = try simulation.replica(2)
        removed.snapshots.begin(removed.stateMachine)
        // A request makes the idle node take a turn.
        _ = try simulation.ask(.get("key", .stale), at: 2)
        simulation.run(forMilliseconds: 1_000)
        try #require(removed.snapshotPosition.index >= removed.raft.configurationIndex)
        simulation.restart(2)
        #expect(simulation.reason(2).contains("raftctl join n3"))
        #expect(try simulation.ask(.get("key", .stale), at: 2).isUnavailable)
        try simulation.change(.join(simulation.nodes[2]), at: 0)
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
        simulation.restart(2)
        try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
    }

    @Test(.slow, arguments: [2_000, 12_000] as [UInt64]) func theOnlyVoterWaitsForItsSuccessor(delay: UInt64) throws {
        let simulation = try Simulation.loneNodes(2)
        simulation.network.refuse(.log, from: 0)
        try simulation.change(.join(simulation.nodes[1]), at: 0)
        simulation.after(milliseconds: delay) { $0.network.heal() }
        if delay > 10_000 {
            let message = try simulation.refusal(of: .leave(nodeID: "n1"), at: 0).message
            #expect(message.contains("n2 has caught up: retry"))
        }
        try simulation.change(.leave(nodeID: "n1"), at: 0)
        try simulation.awaitMembers(["n2"], at: 1)
    }

    @Test func aMemberThatCatchesUpKnowsThatItsTokensLag() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        simulation.network.losesRequest = { request, _, recipient in
            if case .appendEntries = request.body { recipient == followers[0] } else { false }
        }
        try simulation.put("key", "value", at: leader)
        let replica = try simulation.replica(followers[0])
        try simulation.wait { replica.tokenStanding(now: simulation.now) == .lagging }
    }

    /// Release 0.8 formed this cluster too.
    @Test(.slow, arguments: [Installation.Advertised.missing, .wrong])
    func theAddressInJoinMakesUpForTheFirstNodes(address: Installation.Advertised) throws {
        let site = Installation(machines: 3, seed: 1)
        site.start(0, .neither, address)
        for place in 1...2 { site.start(place, .join(0)) }
        site.members = [0, 1, 2]
        try site.requireService(after: "the starts")
    }
}
