import Links
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Retries of large writes on links of 20 Mbit/s, which carry 3 MB in 1.2 s.
@Suite struct RetryTests {
    private let cluster: SlowCluster
    private let simulation: Simulation
    private let leader: Int
    private let followers: [Int]

    init() throws {
        cluster = try SlowCluster(roundTrip: 30, megabits: 20)
        simulation = cluster.simulation
        (leader, followers) = try simulation.roles()
    }

    private func write(fingerprint: UInt64 = 1) -> ClientRequest.Body {
        SlowCluster.put("key", kilobytes: 3000, retryKey: "once", fingerprint: fingerprint)
    }

    private func outcome(of id: ClientRequest.ID) throws -> Outcome? {
        try cluster.wait(seconds: 30) { simulation.answers[id] != nil }
        return if case .outcome(let outcome) = simulation.answers[id] { outcome } else { nil }
    }

    @Test(.slow, arguments: [false, true], [300, 5_000] as [UInt64])
    func aRetryIsNotReplicatedAgain(isForwarded: Bool, after milliseconds: UInt64) throws {
        let sent = cluster.links.bytes(from: leader, to: followers[1])
        let first = simulation.submit(write(), to: leader)
        simulation.run(forMilliseconds: milliseconds)
        let retry = simulation.submit(write(), to: isForwarded ? followers[0] : leader)
        let outcomes = [try outcome(of: first), try outcome(of: retry)]
        #expect(outcomes[0] != nil && outcomes[0] == outcomes[1])
        simulation.run(forMilliseconds: 3_000)
        #expect(cluster.links.bytes(from: leader, to: followers[1]) - sent < 3_600_000)
    }

    @Test(.slow) func aRetryAtTheSameFollowerIsNotForwardedAgain() throws {
        let sent = cluster.links.bytes(from: followers[0], to: leader)
        let first = simulation.submit(write(), to: followers[0])
        simulation.run(forMilliseconds: 500)
        let retry = simulation.submit(write(), to: followers[0])
        let outcomes = [try outcome(of: first), try outcome(of: retry)]
        #expect(outcomes[0] != nil && outcomes[0] == outcomes[1])
        #expect(cluster.links.bytes(from: followers[0], to: leader) - sent < 3_600_000)
    }

    @Test(.slow, arguments: [300, 5_000] as [UInt64])
    func anotherRequestUnderTheKeyIsRejected(after milliseconds: UInt64) throws {
        simulation.submit(write(), to: leader)
        simulation.run(forMilliseconds: milliseconds)
        #expect(try outcome(of: simulation.submit(write(fingerprint: 2), to: leader)) == .keyReused)
    }

    @Test(.slow) func aKeyThatHasExpiredNamesANewWrite() throws {
        let first = try outcome(of: simulation.submit(write(), to: leader))
        let state = try simulation.replica(leader).stateMachine
        guard case .write(let operation, let key) = write() else { throw Violation("no write") }
        let name = CommandName(Command(operation, idempotencyKey: key))
        #expect(state.recordedOutcome(of: name, wallClock: state.lastTimestamp) { operation } == first)
        #expect(state.recordedOutcome(of: name, wallClock: state.lastTimestamp + 600_000) { operation } == nil)
    }

    @Test(.slow) func anAttemptOfAnEarlierTermHoldsUpNoRetry() throws {
        var window = WriteWindow(maximum: 1000)
        guard case .write(let operation, let key) = write() else { throw Violation("no write") }
        let name = CommandName(Command(operation, idempotencyKey: key))
        window.follow(term: 1)
        window.add(100, name: name, at: 5)
        #expect(window.hasAttempt(of: name))
        window.follow(term: 3)
        let hasRoom = window.hasRoom(isLarge: true)
        #expect(!window.hasAttempt(of: name) && hasRoom)
    }

    /// A follower forwards a write to a leader that dies, and then leads itself under overload.
    @Test(.slow) func aWriteThatMayBeLoggedIsNotRejected() throws {
        let load = Repeating(simulation, at: followers[0], clients: 8) { SlowCluster.put("key-\($0)", kilobytes: 3000) }
        simulation.run(forMilliseconds: 1)
        load.stop()
        simulation.run(forMilliseconds: 100)
        simulation.administer(.transfer(to: simulation.nodes[followers[0]].nodeID), at: leader)
        try cluster.wait(seconds: 30) { load.isIdle }
        #expect(simulation.leader?.place == followers[0])
        // Four batches were in flight at the transfer.
        #expect(
            load.results.filter { $0.number <= 4 }.allSatisfy { if case .outcome = $0.answer { true } else { false } })
    }
}
