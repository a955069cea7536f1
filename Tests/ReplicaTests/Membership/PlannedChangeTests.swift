import Raft
import Replica
import Simulation
import StateMachine
import Testing

/// A join or a leave costs the clients of the other members no request and no election timeout.
@Suite struct PlannedChangeTests {
    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func theLeaderLeavesWithItsLastEntry(seed: UInt64) throws {
        let simulation = try Simulation.founded(by: 4, of: 4, seed: seed)
        simulation.run(forMilliseconds: 1_500)
        let (leader, followers) = try simulation.roles()
        let term = try simulation.replica(leader).raft.currentTerm
        let id = simulation.administer(.leave(nodeID: simulation.nodes[leader].nodeID), at: followers[0])
        try write(.put("key", "value"), at: followers, forMilliseconds: 150, in: simulation)
        #expect(simulation.adminAnswers[id] == .done, "\(simulation.troubles)")
        let former = try simulation.replica(leader)
        #expect(former.raft.log.lastIndex == former.raft.configurationIndex, "seed \(seed)")
        #expect(try simulation.replica(followers[0]).raft.currentTerm == term + 1, "\(simulation.troubles)")
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func aJoinSuspendsNoKindOfWrite(seed: UInt64) throws {
        let simulation = try Simulation.founded(by: 3, of: 4, seed: seed)
        simulation.run(forMilliseconds: 3_000)
        let new = simulation.nodes[3]
        new.joinSettings = nil
        simulation.start(3)
        simulation.run(forMilliseconds: 1_000)
        let id = simulation.administer(.join(new), at: 0)
        try write(.write(.deleteAll(prefix: [1])), at: [0], forMilliseconds: 1_500, in: simulation)
        #expect(simulation.adminAnswers[id] == .done && simulation.committed.voters.count == 4)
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
        let isAnswered = simulation.run(withinMilliseconds: 5_000) { ids.allSatisfy { simulation.answers[$0] != nil } }
        try #require(isAnswered, "\(simulation.troubles)")
        let failures = ids.compactMap { if case .failed(let failure) = simulation.answers[$0] { failure } else { nil } }
        #expect(failures.first == nil, "\(simulation.troubles)")
    }
}
