import Diagnostics
import Links
import PeerProtocol
import Raft
import Replica
import Simulation
import StateMachine
import Testing
import Tiers

/// Leaders that are heard, and whose entries nobody confirms.
@Suite struct ConfirmationTests {
    private static func isReady(_ simulation: Simulation, _ place: Int) throws -> Bool {
        try simulation.replica(place).status(now: simulation.now).isReady
    }

    @Test func aLeaderWhoseOwnDiskIsSlowNamesIt() throws {
        let simulation = try Simulation.formed(nodes: 1)
        simulation.nodes[0].diskMicroseconds = 5_000_000...5_000_000
        simulation.submit(.put("key", "value"), to: 0)
        simulation.run(forMilliseconds: 4500)
        let reason = try simulation.replica(0).status(now: simulation.now).reason
        #expect(reason.contains("the disk of n1"), "\(reason); \(simulation.troubles)")
    }

    @Test func entriesThatContradictCommittedOnesAreRejected() throws {
        let simulation = try Simulation.formed()
        try simulation.put("key", "value", at: 0)
        simulation.run(forMilliseconds: 500)
        let (leader, followers) = try simulation.roles()
        let follower = try simulation.replica(followers[0])
        let (last, term) = (follower.raft.log.lastPosition, follower.raft.currentTerm + 1)
        let header = PeerHeader(
            clusterID: follower.raft.clusterID, sender: try simulation.replica(leader).identity,
            recipient: follower.identity.instance, term: term)
        let append = AppendEntries(
            previous: LogPosition(index: last.index - 1, term: last.term),
            entries: [LogEntry(term: term, index: last.index, kind: .command, payload: [])], leaderCommit: last.index)
        follower.receive(
            .peerRequest(PeerRequest(header: header, body: .appendEntries(append)), token: 1), now: simulation.now)
        let effects = follower.flush(now: simulation.now, wallClock: 0)
        #expect(follower.raft.log.lastPosition == last)
        #expect(
            effects.contains {
                if case .report(let report) = $0 { report.message.contains("contradict") } else { false }
            })
    }

    /// The leader has lost its connections for the log. Heartbeats go on.
    @Test(.slow, arguments: [3, 5])
    func anotherLeadsThatReachesTheOthers(nodes: Int) throws {
        let simulation = try Simulation.formed(nodes: nodes)
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        simulation.network.refuse(.log, from: leader)
        simulation.submit(.put("key", "first"), to: followers[0])
        try simulation.wait(withinMilliseconds: 10_000) { simulation.leader.map { $0.place != leader } ?? false }
        try simulation.put("key", "second", at: leader)
        let areReady = { simulation.nodes.allSatisfy { (try? Self.isReady(simulation, $0.place)) ?? false } }
        #expect(simulation.run(withinMilliseconds: 5000, until: areReady), "\(simulation.troubles)")
        #expect(simulation.reports.contains { $0.contains("stepping down as leader") }, "\(simulation.reports)")
    }

    @Test(.slow) func nobodyIsReadyWhileNobodyReachesAnother() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2000)
        for node in simulation.nodes { simulation.network.refuse(.log, from: node.place) }
        simulation.submit(.put("key", "value"), to: 0)
        let areUnready = { simulation.nodes.allSatisfy { (try? Self.isReady(simulation, $0.place)) == false } }
        try #require(simulation.run(withinMilliseconds: 15_000, until: areUnready), "\(simulation.troubles)")
        // A new leader knows as little as the last, and gives no false hope.
        for _ in 0..<20 {
            simulation.run(forMilliseconds: 1000)
            #expect(areUnready(), "\(simulation.troubles)")
        }
        let leader = try simulation.replica(simulation.roles().leader)
        let troubles = leader.troubles
        #expect(
            troubles.contains {
                $0.severity == .critical && $0.message.contains("connect to") && $0.message.contains("Writes fail")
            },
            "\(troubles)")
        let resignations = simulation.reports.count { $0.contains("stepping down as leader") }
        #expect(resignations <= simulation.nodes.count, "\(resignations) changes of the leader")
        for node in simulation.nodes { simulation.network.permit(.log, from: node.place) }
        let areReady = { simulation.nodes.allSatisfy { (try? Self.isReady(simulation, $0.place)) == true } }
        #expect(simulation.run(withinMilliseconds: 10_000, until: areReady), "\(simulation.troubles)")
        try simulation.put("key", "later", at: 1)
    }

    /// Another leader would wait for the same disks.
    @Test(.slow) func slowDisksAreToldAndNobodyResigns() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        for follower in followers { simulation.nodes[follower].diskMicroseconds = 10_000_000...10_000_000 }
        simulation.submit(.put("key", "value"), to: leader)
        try simulation.wait(withinMilliseconds: 6000) { (try? Self.isReady(simulation, followers[0])) == false }
        #expect(simulation.leader?.place == leader)
        #expect(!simulation.reports.contains { $0.contains("stepping down as leader") })
    }

    /// A follower whose requests do not get through sends its clients elsewhere, and takes them back later.
    @Test(.slow) func aFollowerThatDoesNotReachItsLeaderIsUnready() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2000)
        let follower = try simulation.roles().followers[0]
        simulation.network.refuse(.read, from: follower)
        simulation.submit(.get("key"), to: follower)
        let isReady = { (try? Self.isReady(simulation, follower)) ?? false }
        try #require(simulation.run(withinMilliseconds: 8000) { !isReady() }, "\(simulation.troubles)")
        simulation.network.permit(.read, from: follower)
        #expect(simulation.run(withinMilliseconds: 3000, until: isReady), "\(simulation.troubles)")
    }
}
