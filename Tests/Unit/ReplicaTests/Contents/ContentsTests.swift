import DataFiles
import Links
import PeerProtocol
import Raft
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Chunks
@testable import Replica

/// Moments that chance seldom meets. The simulation's five sentences are checked throughout.
@Suite struct ContentsTests {
    private let simulation: Simulation
    private let leader, follower, other: Int
    private let bytes: [UInt8] = [1, 2, 3]
    private var id: Chunk.ID { .simulated(bytes) }
    private let put = Operation.contents(.put(heap: [97], Manifest(), .none))

    init() throws {
        var settings = SimulationSettings()
        settings.replica.contents.inlineBytes = 0
        settings.replica.contents.backupHoldMilliseconds = 20_000
        let simulation = try Simulation.formed(settings)
        let roles = try simulation.roles()
        (self.simulation, leader, follower, other) = (simulation, roles.leader, roles.followers[0], roles.followers[1])
    }

    /// Asks, and lets all members hear of it.
    private func expect(
        _ body: ClientRequest.Body, at node: Int, _ text: String, _ location: SourceLocation = #_sourceLocation
    ) throws {
        let answer = try simulation.ask(body, at: node)
        #expect("\(answer)".contains(text), "\(answer)", sourceLocation: location)
        simulation.run(forMilliseconds: 300)
        #expect(simulation.violation == nil, sourceLocation: location)
    }

    private func store(at node: Int, _ text: String = "written") throws {
        try expect(.contents(.store(bytes, put, key: nil)), at: node, text)
    }

    private func sweep(_ count: Int) throws {
        for _ in 0..<count {
            let last = try simulation.replica(leader).stateMachine.contents.sweep
            try expect(.write(.contents(.sweep(after: last))), at: leader, "swept")
        }
    }

    private var copies: Int { simulation.nodes.count { $0.disk.holds(id) } }

    /// A timer takes at least 1 ms of simulated time. One node, and a heap without contents, need no network or disk.
    @Test func anExcerptDoesNotWaitForATimer() throws {
        let lone = try Simulation.formed(nodes: 1)
        let start = lone.now
        for _ in 0..<3 {
            let answer = try lone.ask(.read(.excerpt(ExcerptQuery(heap: [97], range: 0..<1)), .linearizable), at: 0)
            #expect("\(answer)".hasPrefix("excerpt"))
        }
        #expect(lone.now < start.advanced(byMilliseconds: 1))
    }

    @Test(.slow) func aSlowUploadLivesThroughSweepsAndABrokenOneGoesWithTwo() throws {
        try expect(.contents(.add(bytes, to: 1)), at: follower, "done")
        try sweep(4)
        #expect(copies == 3)
        try expect(.contents(.end(1)), at: follower, "done")
        try sweep(1)
        #expect(copies == 3)
        try sweep(1)
        #expect(copies == 0)
    }

    @Test(.slow) func aPromiseOutlivesARestartThatReplaysTheSweepsBeforeIt() throws {
        simulation.network.losesRequest = { [other] request, _, recipient in
            if case .appendEntries = request.body { recipient == other } else { false }
        }
        try sweep(3)
        try expect(.contents(.add(bytes, to: 1)), at: follower, "done")
        simulation.crash(other)
        simulation.start(other)
        simulation.run(forMilliseconds: 300)
        simulation.network.losesRequest = nil
        try simulation.converge()
        simulation.run(forMilliseconds: 2000)
        #expect(copies == 3 && simulation.violation == nil)
    }

    @Test func aStartSyncsTheNamesThatAKilledProcessHasLeft() {
        simulation.kill(other)
        simulation.nodes[other].disk.perform(ChunkFile.operations(writing: bytes, as: id, number: 1))
        #expect(copies == 0)
        simulation.start(other)
        simulation.run(forMilliseconds: 300)
        #expect(copies == 1)
    }

    @Test func anEntryThatComesAfterTwoSweepsIsRepeated() throws {
        simulation.network.refuse(.propose, from: follower)
        let request = simulation.submit(.contents(.store(bytes, put, key: nil)), to: follower)
        simulation.run(forMilliseconds: 50)
        try sweep(2)
        simulation.network.heal()
        simulation.run(forMilliseconds: 500)
        #expect("\(simulation.answers[request] as Any)".contains("written"))
    }

    @Test func whatIsBeingReadIsNotSwept() throws {
        try store(at: leader)
        try expect(.contents(.keep([Chunk(id: id, size: 3)], for: 1)), at: other, "done")
        try expect(.write(.contents(.delete(heap: [97], .none))), at: leader, "deleted")
        try sweep(3)
        #expect(copies == 1)
        try expect(.contents(.read(id)), at: other, "[1, 2, 3]")
    }

    /// The files of a sweep are removed in several jobs, the smallest id last.
    @Test(.slow) func aSweptChunkThatIsPromisedAgainBeforeItsRemovalStays() throws {
        let all: [[UInt8]] = (0..<3 * UInt8(ChunkWriter.maximumRemovals)).map { [$0] }
        for bytes in all {
            #expect("\(try simulation.ask(.contents(.add(bytes, to: 1)), at: leader))".contains("done"))
        }
        try expect(.contents(.end(1)), at: leader, "done")
        let last = try #require(all.min { Chunk.ID.simulated($0) < .simulated($1) })
        try sweep(1)
        simulation.nodes[other].diskMicroseconds = 200_000...200_000
        _ = simulation.submit(.write(.contents(.sweep(after: 1))), to: leader)
        let replica = try simulation.replica(other)
        try #require(simulation.run(withinMilliseconds: 2000) { replica.chunks.writer.job != nil })
        try #require(simulation.nodes[other].disk.holds(.simulated(last)))
        try expect(.contents(.add(last, to: 2)), at: other, "done")
        simulation.run(forMilliseconds: 2000)
        #expect(all.filter { simulation.nodes[other].disk.holds(.simulated($0)) } == [last])
    }

    private func deleteHeap() throws {
        try expect(.write(.contents(.delete(heap: [97], .none))), at: leader, "deleted")
    }

    private func backup(_ command: BackupCommand) throws { try expect(.write(.backup(command)), at: follower, "done") }

    @Test(.slow) func aBackupKeepsItsChunksThroughSweepsAndARestart() throws {
        try store(at: leader)
        try backup(.begin(id: 1, interval: nil))
        let revision = try simulation.replica(leader).stateMachine.lastApplied
        try deleteHeap()
        try sweep(3)
        try backup(.renew(id: 1, revision: revision))
        simulation.crash(other)
        simulation.start(other)
        try simulation.converge()
        try sweep(3)
        #expect(copies == 3)
        try backup(.cancel(id: 1))
        try sweep(1)
        #expect(copies == 0)
    }

    @Test(.slow, arguments: [false, true]) func aBackupDoesNotKeepOtherChunks(areOlder: Bool) throws {
        for step in areOlder ? [0, 1] : [1, 0] {
            if step == 0 {
                try store(at: leader)
                try deleteHeap()
            } else {
                try backup(.renew(id: 1, revision: try simulation.replica(leader).stateMachine.lastApplied))
            }
        }
        try sweep(2)
        #expect(copies == 0)
    }

    @Test(.slow) func aHoldExpiresOnTimeDespiteALeaderChange() throws {
        try backup(.begin(id: 1, interval: nil))
        simulation.run(forMilliseconds: 10_000)
        try backup(.renew(id: 1, revision: nil))
        simulation.run(forMilliseconds: 12_000)
        simulation.crash(leader)
        simulation.run(forMilliseconds: 6_000)
        #expect(try simulation.replica(other).stateMachine.backups.holds.count == 1)
        simulation.run(forMilliseconds: 3_000)
        #expect(try simulation.replica(other).stateMachine.backups.holds.isEmpty)
    }

    @Test func aFullNodePassesAnUploadOnAndAFullMajorityRefusesIt() throws {
        for place in [follower, other] { simulation.nodes[place].hasNoSpace = true }
        try store(at: leader, "no majority has space")
        simulation.nodes[other].hasNoSpace = false
        simulation.run(forMilliseconds: 1500)
        try store(at: follower)
        try expect(.contents(.read(id)), at: follower, "[1, 2, 3]")
        #expect(copies == 2)
        simulation.nodes[follower].hasNoSpace = false
        try simulation.awaitEqualContents()
    }

    @Test func rotEverywhereIsToldAndAnotherUploadMendsIt() throws {
        try store(at: leader)
        for place in 0..<3 { simulation.spoil([id], at: place, byRot: true) }
        try expect(.contents(.read(id)), at: other, "on no reachable member")
        try store(at: follower)
        #expect(copies == 3)
    }

    @Test(.slow) func aMemberLeavesOnlyWhenThoseThatStayHaveAll() throws {
        simulation.network.refuse(.fetch, from: other)
        try store(at: leader)
        let leave = AdminRequest.leave(nodeID: simulation.nodes[follower].nodeID)
        let refusal = try simulation.refusal(of: leave, at: leader)
        #expect(refusal.code == .conflict && refusal.message.contains("\(simulation.nodes[other].nodeID) lacks 3 B"))
        simulation.network.heal()
        try simulation.change(leave, at: other)
        #expect(copies == 3)
    }

    @Test(.slow) func noUploadFallsBetweenTheQuestionAndTheChange() throws {
        try expect(
            .contents(.store([9], .contents(.put(heap: [98], Manifest(), .none)), key: nil)), at: leader, "written")
        simulation.network.refuse(.fetch, from: other)
        for place in [leader, follower] { try expect(.contents(.add(bytes, to: 1)), at: place, "done") }
        let leave = simulation.administer(.leave(nodeID: simulation.nodes[follower].nodeID), at: leader)
        let replica = try simulation.replica(leader)
        try #require(simulation.run(withinMilliseconds: 1000) { replica.raft.isProvingQuorum })
        for place in [leader, follower] {
            simulation.submit(.contents(.finish(1, digest: id, put, key: nil)), to: place)
        }
        simulation.run(forMilliseconds: 1000)
        #expect(simulation.adminAnswers[leave] == .done && simulation.violation == nil)
        #expect(replica.stateMachine.heap([97]).contents == nil)
    }
}
