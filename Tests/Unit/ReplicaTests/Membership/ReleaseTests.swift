import Diagnostics
import Members
import PeerProtocol
import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// Programs of other releases: an entry that one of them misreads makes another state there, and nobody notices.
@Suite struct ReleaseTests {
    /// The payload of an entry of an operation that no release has yet.
    private static let unknown = Command.payload(timestamp: 1, commandBytes: [2, 0, 0, 200, 1, 2, 3])

    // MARK: Older programs

    @Test(.slow, arguments: [false, true])
    func anOlderProgramIsRefusedAtTheJoin(asLearner: Bool) throws {
        let simulation = try Simulation.founded(by: 3, of: 4)
        simulation.run(forMilliseconds: 2000)
        let node = simulation.nodes[3]
        node.version = "0.2.9"
        node.joinSettings = JoinSettings(target: "nowhere:1", asLearner: false)
        simulation.start(3)
        let refusal = try simulation.refusal(of: .join(node, asLearner: asLearner), at: 1)
        #expect(
            refusal.code == .conflict && refusal.message.contains("0.2.9") && refusal.message.contains("0.13"),
            "\(refusal)")
        #expect(simulation.committed.members.count == 3)
        simulation.kill(3)
        node.version = Version.current
        simulation.start(3)
        try simulation.change(.join(node, asLearner: asLearner), at: 1)
    }

    /// The place of a lost disk is no way around.
    @Test func anOlderProgramGetsNoEmptyPlace() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        simulation.kill(node.place)
        try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: leader)
        simulation.wipe(node.place)
        node.version = "0.1.0"
        simulation.start(node.place)
        try simulation.wait(withinMilliseconds: 10_000) {
            (try? simulation.replica(leader))?.troubles.contains { $0.message.contains("runs raftd 0.1.0") } ?? false
        }
        #expect(simulation.committed.member(named: node.nodeID)?.instance == nil)
        simulation.kill(node.place)
        node.version = Version.current
        simulation.start(node.place)
        let isBound = { simulation.committed.member(named: node.nodeID)?.instance != nil }
        #expect(simulation.run(withinMilliseconds: 10_000, until: isBound), "\(simulation.troubles)")
    }

    // MARK: Later releases

    /// Whoever passed it over would serve another state than the rest.
    @Test func aNodeStopsAtAnEntryOfALaterRelease() throws {
        let simulation = try Simulation.formed()
        let replica = try simulation.replica(simulation.roles().leader)
        let next = replica.stateMachine.lastApplied + 1
        replica.apply([LogEntry(term: 1, index: next, kind: .command, payload: Self.unknown)], now: simulation.now)
        let stops = replica.flush(now: simulation.now, wallClock: 0).compactMap { effect -> String? in
            if case .stop(let message) = effect { message } else { nil }
        }
        #expect(stops.count == 1 && stops[0].contains("later release"), "\(stops)")
    }

    @Test func anEntryOfALaterReleaseIsToldFromOneThatIsMalformed() {
        var machine = StateMachine()
        machine.apply(LogEntry(term: 1, index: 1, kind: .command, payload: [1, 2, 3]))
        #expect(machine.unknownEntry == nil)
        machine.apply(LogEntry(term: 1, index: 2, kind: .command, payload: Self.unknown))
        #expect(machine.unknownEntry?.description.contains("later release") == true)
    }
}
