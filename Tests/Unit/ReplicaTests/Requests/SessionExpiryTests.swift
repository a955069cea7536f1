import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// The leader's part in the TTLs of session logs, on clusters that nobody else writes to.
@Suite struct SessionExpiryTests {
    private static let name = Array("chat/a".utf8)

    private func cluster(nodes: Int, ttl: UInt64) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.replica.comparisonIntervalMilliseconds = 3_600_000
        let simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 3000)
        var write = SessionWrite()
        write.ttl = ttl
        let answer = try simulation.ask(.write(.session(SessionCommand(Self.name, .write(write)))), at: 0)
        guard case .outcome(.session(.written)) = answer else { throw Violation("not written: \(answer)") }
        return simulation
    }

    private func logCount(_ simulation: Simulation) -> Int? { simulation.leader?.replica?.stateMachine.sessionLogCount }

    @Test(.slow, arguments: [1, 3]) func anIdleClusterExpiresALogOnTime(nodes: Int) throws {
        let simulation = try cluster(nodes: nodes, ttl: 200_000)
        let first = try simulation.replica(0).stateMachine.lastApplied
        simulation.run(forMilliseconds: 199_500)
        #expect(logCount(simulation) == 1)
        #expect(simulation.run(withinMilliseconds: 1000) { logCount(simulation) == 0 }, "\(simulation.troubles)")
        simulation.run(forMilliseconds: 100)
        // One entry in 30 s keeps the clock running.
        #expect(try simulation.replica(0).stateMachine.lastApplied - first <= 10)
    }

    @Test(.slow) func theNextLeaderDoesNotRestartTheTTL() throws {
        let simulation = try cluster(nodes: 3, ttl: 20_000)
        simulation.run(forMilliseconds: 15_000)
        simulation.crash(try simulation.roles().leader)
        simulation.run(forMilliseconds: 4500)
        #expect(logCount(simulation) == 1)
        #expect(simulation.run(withinMilliseconds: 1000) { logCount(simulation) == 0 }, "\(simulation.troubles)")
    }

    @Test func theFirstStepOnANodeAloneHasARevision() throws {
        let simulation = try Simulation.formed(nodes: 1)
        let step = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: [])
        let answer = try simulation.ask(
            .write(.session(SessionCommand([0x61], .append(step, expecting: .anything)))), at: 0)
        guard case .outcome(.session(.appended(_, let revision))) = answer,
            case .summary(let summary) = try simulation.replica(0).stateMachine.answer(.summary(session: [0x61]))
        else { throw Violation("not appended: \(answer)") }
        #expect(summary?.revision == revision)
    }
}
