import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// A join or a leave costs the clients of the other members no request and no election timeout.
@Suite struct PlannedChangeTests {
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>)
    func theLeaderLeavesWithItsLastEntry(seed: UInt64) throws {
        let simulation = try Simulation.founded(by: 4, of: 4, seed: seed)
        simulation.run(forMilliseconds: 1_500)
        let (leader, followers) = try simulation.roles()
        let term = try simulation.replica(leader).raft.currentTerm
        let id = simulation.administer(.leave(nodeID: simulation.nodes[leader].nodeID), at: followers[0])
        try write(.put("key", "value"), at: followers, forMilliseconds: 150, in: simulation)
        #expect(simulation.adminAnswers[id] == .done, "\(simulation.troubles)")
        let follower = try simulation.replica(followers[0])
        #expect(follower.raft.log.term(at: follower.raft.configurationIndex + 1) == term + 1, "seed \(seed)")
        #expect(follower.raft.currentTerm == term + 1, "\(simulation.troubles)")
    }

    @Test(.slow, arguments: 1...6 as ClosedRange<UInt64>)
    func aJoinSuspendsNoKindOfWrite(seed: UInt64) throws {
        let simulation = try Simulation.loneNodes(4, seed: seed)
        for node in simulation.nodes[1...2] { try simulation.change(.join(node), at: 0) }
        simulation.run(forMilliseconds: 3_000)
        let new = simulation.nodes[3]
        let id = simulation.administer(.join(new), at: 0)
        try write(.write(.deleteAll(prefix: [1])), at: [0], forMilliseconds: 2_500, in: simulation)
        #expect(simulation.adminAnswers[id] == .done, "\(simulation.troubles)")
        #expect(try simulation.replica(0).raft.configuration.voters.count == 4)
    }

    @Test(.slow, arguments: 1...6 as ClosedRange<UInt64>)
    func aRemovedNodeLetsNoRequestTimeOut(seed: UInt64) throws {
        let simulation = try Simulation.founded(by: 4, of: 4, seed: seed)
        simulation.run(forMilliseconds: 1_500)
        let (leader, followers) = try simulation.roles()
        let place = seed % 2 == 0 ? leader : followers[1]
        let id = simulation.administer(.leave(nodeID: simulation.nodes[place].nodeID), at: followers[0])
        var ids: [ClientRequest.ID] = []
        for _ in 0..<300 {
            ids += [.put("key", "value"), .get("key")].map { simulation.submit($0, to: place) }
            simulation.run(forMilliseconds: 1)
        }
        simulation.run(forMilliseconds: 300)
        #expect(simulation.adminAnswers[id] == .done, "\(simulation.troubles)")
        #expect(ids.count { simulation.answers[$0] == nil } == 0, "\(simulation.troubles)")
    }

    /// Sends the request to each of `places` every millisecond, and expects all to succeed.
    private func write(
        _ body: ClientRequest.Body, at places: [Int], forMilliseconds duration: Int, in simulation: Simulation
    ) throws {
        var ids: [ClientRequest.ID] = []
        for _ in 0..<duration {
            ids += places.map { simulation.submit(body, to: $0) }
            simulation.run(forMilliseconds: 1)
        }
        try simulation.wait(withinMilliseconds: 5_000) { ids.allSatisfy { simulation.answers[$0] != nil } }
        let failures = ids.compactMap { if case .failed(let failure) = simulation.answers[$0] { failure } else { nil } }
        #expect(failures.first == nil, "\(simulation.troubles)")
    }
}
