import Replica
import ReplicaTypes
import StateMachine
import Testing

@testable import Simulation

/// The times of session entries, when the clock of a leader was wrong once.
@Suite struct ClockTests {
    private static let year: Int64 = 365 * 86_400_000

    private static func cluster(nodes: Int) throws -> Simulation {
        let simulation = try Simulation.formed(nodes: nodes)
        try simulation.wait(withinMilliseconds: 5000) {
            simulation.nodes.allSatisfy { $0.replica?.stateMachine.memberAttributes.count == nodes }
        }
        return simulation
    }

    /// Has an entry appended through a node, and returns its time.
    private static func time(of simulation: Simulation, at node: Int) throws -> UInt64 {
        let entry = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: [])
        let command = SessionCommand([0x73], .append(entry, expecting: .anything))
        guard case .outcome(.session(.appended)) = try simulation.ask(.write(.session(command)), at: node),
            case .session(.latest(let latest)) = try simulation.ask(
                .read(.session(.latest(session: [0x73])), .linearizable), at: node)
        else { throw Violation("not appended: \(simulation.troubles)") }
        return try #require(latest).timestamp
    }

    @Test(arguments: [1, 3])
    func aClockThatIsRightAgainIsFollowedAtOnce(nodes: Int) throws {
        let simulation = try Self.cluster(nodes: nodes)
        let leader = try simulation.roles().leader
        for node in 0..<nodes {
            let before = try Self.time(of: simulation, at: node)
            simulation.nodes[leader].clock.offsetMilliseconds += Self.year
            #expect(try Self.time(of: simulation, at: node) >= before + UInt64(Self.year))
            simulation.nodes[leader].clock.offsetMilliseconds -= Self.year
            let after = try Self.time(of: simulation, at: node)
            #expect((before..<before + UInt64(Self.year)).contains(after))
        }
    }
}
