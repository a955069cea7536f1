import PeerProtocol
import Raft
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// Replicas whose turns end before their work does.
@Suite struct TurnBudgetTests {
    private final class Budget: TurnBudget {
        var mayApply = false

        func allows(_ task: ReplicaTask) -> Bool { mayApply || task != .applying }
        func begin(_: String) {}
        func rename(_: String) {}
    }

    @Test(arguments: [1, 20]) func theDiskStartsBeforeEntriesAreApplied(count: Int) throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        let follower = try simulation.replica(followers[0])
        let (last, now) = (follower.raft.log.lastPosition, simulation.now)
        let end = last.index + LogIndex(count)
        let entries = (last.index + 1...end).map { LogEntry(term: last.term, index: $0, kind: .noop, payload: []) }
        let request = PeerRequest(
            header: try simulation.replica(leader).raft.header(for: follower.identity.instance),
            body: .appendEntries(AppendEntries(previous: last, entries: entries, leaderCommit: end)))
        follower.receive(.peerRequest(request, token: .max), now: now)
        #expect(follower.flush(now: now, wallClock: 1).contains { if case .disk = $0 { true } else { false } })
        #expect(follower.stateMachine.lastApplied == last.index)
        _ = follower.flush(now: now, wallClock: 1)
        #expect(follower.stateMachine.lastApplied == end)
    }

    @Test func aNodeThatHasNotAppliedAChangeOfTheTokensDoesNotTrustItsOwn() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        let follower = try simulation.replica(followers[0])
        _ = try simulation.get("key", at: followers[0])
        let budget = Budget()
        follower.budget = budget
        try simulation.put("key", "value", at: leader)
        try simulation.wait(withinMilliseconds: 200) { follower.raft.commitIndex > follower.stateMachine.lastApplied }
        #expect(follower.tokenStanding(now: simulation.now) == .current)
        let secret = AccessToken.Secret(id: 1, digest: [UInt8](repeating: 7, count: 32))
        _ = try simulation.ask(
            .write(.token(.create(name: [0x74], secret, .everything, expiresAt: nil, by: []))), at: leader)
        #expect(!follower.stateMachine.isClosed && follower.tokenStanding(now: simulation.now) == .outdated)
        budget.mayApply = true
        #expect(try simulation.get("key", at: followers[0]) == "value" && follower.stateMachine.isClosed)
    }

    @Test(.slow, arguments: [false, true]) func aCommittedWriteOutlastsItsDeadlineForAWhile(isApplied: Bool) throws {
        var settings = SimulationSettings()
        settings.replica.requestTimeoutMilliseconds = 50
        settings.replica.applyGraceMilliseconds = 100
        let simulation = try Simulation.formed(settings)
        let leader = try simulation.roles().leader
        let budget = Budget()
        try simulation.replica(leader).budget = budget
        let write = simulation.submit(.put("key", "v"), to: leader)
        simulation.run(forMilliseconds: 100)
        #expect(simulation.answers[write] == nil)
        budget.mayApply = isApplied
        simulation.run(forMilliseconds: 100)
        #expect(simulation.answers[write]?.isOutcomeUnknown == !isApplied)
    }

    @Test(.slow, arguments: [10, 300, 1000]) func aFollowerReceivesNoFasterThanItApplies(valueBytes: Int) throws {
        var settings = SimulationSettings()
        settings.replica.maxPendingBytes = 20 * valueBytes + 1000
        settings.replica.raft.maxBytesPerAppend = valueBytes
        settings.replica.raft.maxBytesPerProbe = valueBytes
        let simulation = try Simulation.formed(settings)
        let (leader, followers) = try simulation.roles()
        let follower = try simulation.replica(followers[0])
        _ = try simulation.get("key", at: followers[0])
        let budget = Budget()
        follower.budget = budget
        let applied = follower.stateMachine.lastApplied
        let value = String(repeating: "x", count: valueBytes)
        for number in 0..<100 { try simulation.put("key-\(number)", value, at: leader) }
        simulation.run(forMilliseconds: 500)
        #expect(follower.stateMachine.lastApplied == applied)
        #expect(follower.raft.log.lastIndex < applied + 80)
        #expect(follower.raft.leader != nil)
        budget.mayApply = true
        #expect(try simulation.get("key-99", at: followers[0]) == value)
    }

    @Test func writesAndReadsCompleteInShortTurns() throws {
        var settings = SimulationSettings()
        settings.hasShortTurns = true
        let simulation = try Simulation.formed(settings)
        let (leader, followers) = try simulation.roles()
        let writes = (0..<200).map {
            simulation.submit(.put("key-\($0)", "v"), to: $0 % 2 == 0 ? leader : followers[0])
        }
        let replica = try simulation.replica(leader)
        var backlog: UInt64 = 0
        let isDone = simulation.run(withinMilliseconds: 1000) {
            backlog = max(backlog, replica.raft.commitIndex - replica.stateMachine.lastApplied)
            return writes.allSatisfy { if case .outcome(.put)? = simulation.answers[$0] { true } else { false } }
        }
        #expect(isDone && backlog > 0, "\(simulation.troubles)")
        #expect(try simulation.get("key-199", at: followers[1]) == "v")
    }
}
