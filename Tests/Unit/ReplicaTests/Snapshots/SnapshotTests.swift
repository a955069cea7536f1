import Compaction
import DataFiles
import PeerProtocol
import Raft
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// The log stays short, and who lacks what it has lost gets a snapshot instead.
@Suite struct SnapshotTests {
    /// Snapshots come early, segments and chunks are small.
    static var eager: SimulationSettings {
        var settings = SimulationSettings()
        settings.replica.snapshotEntries = 40
        settings.replica.snapshotChunkBytes = 4 << 10
        settings.replica.raft.windowBytes = 4 << 10
        settings.replica.log = SegmentedLog.Settings(segmentSize: 4 << 10, maxBatchSize: 2 << 10)
        return settings
    }

    static let value = String(repeating: "v", count: 200)

    /// The entries are few and small, and the state is larger than their log.
    @Test(.slow) func theWorkOfEntriesMakesASnapshotDue() throws {
        var settings = SimulationSettings()
        settings.replica.snapshotEntries = 1000
        settings.replica.snapshotLogBytes = 1 << 30
        let simulation = try Simulation.formed(settings)
        func write(_ action: QueueCommand.Action) throws {
            _ = try simulation.ask(.write(.queue(QueueCommand(QueueLayout([0x71]), action))), at: 0)
        }
        let jobs = (0..<50).map { NewJob(id: Array("\($0)".utf8), record: Array(#"{"data":1}"#.utf8)) }
        for _ in 0..<40 {
            try write(.add(jobs))
            try write(.cancelAll(prefix: [0x31]))
            for job in jobs.prefix(2) { try write(.cancel(id: job.id, .none)) }
            try write(.add(jobs.map { NewJob(id: $0.id, record: $0.record, replaces: true) }))
        }
        try simulation.converge()
        for node in simulation.nodes {
            let replica = try #require(node.replica)
            #expect(replica.stateMachine.lastApplied < 300)
            #expect(replica.snapshotPosition.index > replica.stateMachine.lastApplied / 2)
        }
    }

    @Test(.slow) func theLogStaysBounded() throws {
        let simulation = try Simulation.formed(SnapshotTests.eager)
        let (leader, _) = try simulation.roles()
        for number in 0..<2000 { try simulation.put("key-\(number % 20)", SnapshotTests.value, at: leader) }
        try simulation.converge()
        #expect(simulation.snapshotsWritten >= 9)
        for node in simulation.nodes {
            let replica = try #require(node.replica)
            let newest = try #require(replica.snapshots.newest)
            #expect(replica.log.firstIndex > 1 && newest.position.index + 1 >= replica.log.firstIndex)
            // A log of twice the snapshot's size, one such size more while the next is made, and whole segments.
            let bound = 3 * newest.size + 4 * SnapshotTests.eager.replica.log.segmentSize
            #expect(replica.log.bytesOnDisk <= bound, "\(replica.log.bytesOnDisk) of \(bound)")
            #expect(try node.disk.names(in: "data").count == 1)
        }
    }

    @Test(.slow) func aSnapshotWaitsForALogOfTwiceTheSizeOfTheLast() throws {
        let simulation = try Simulation.formed(SnapshotTests.eager)
        let leader = try simulation.roles().leader
        let replica = try simulation.replica(leader)
        var found: [(index: LogIndex, size: UInt64)] = []
        for number in 0..<900 {
            try simulation.put("key-\(number)", SnapshotTests.value, at: leader)
            guard let newest = replica.snapshots.newest, newest.position.index != found.last?.index else { continue }
            found.append((newest.position.index, newest.size))
        }
        try #require(found.count >= 3)
        // An entry takes less than 400 bytes of the log, with its batch.
        for (last, next) in zip(found, found.dropFirst()) { #expect((next.index - last.index) * 400 > 2 * last.size) }
    }

    @Test func theLogBehindALargeSnapshotExceedsItByABoundedAmount() {
        let sizes: [UInt64] = [0, 512, 513, 8192]
        #expect(sizes.map { Replica.logBytes(dueAfter: $0 << 20) >> 20 } == [0, 1024, 1025, 8704])
    }

    @Test(.slow) func aRestartFromASnapshotGivesTheSameState() throws {
        let simulation = try Simulation.formed(SnapshotTests.eager)
        // Each write has its own value. Every tenth key is written once, so that only the snapshot has it.
        var values: [String: String] = [:]
        for number in 0..<300 {
            let key = number.isMultiple(of: 10) ? "once-\(number)" : "key-\(number % 30)"
            values[key] = "\(number) \(SnapshotTests.value)"
            try simulation.put(key, "\(number) \(SnapshotTests.value)", at: 0)
        }
        try simulation.converge()
        let before = try #require(simulation.nodes[0].replica).raft.clusterID
        let stored = try simulation.replica(0).stateMachine
        for node in simulation.nodes { simulation.crash(node.place) }
        simulation.startAll()
        for node in simulation.nodes {
            let replica = try #require(node.replica)
            #expect(
                replica.snapshotPosition.index > 0 && replica.stateMachine.lastApplied >= replica.snapshotPosition.index
            )
        }
        try simulation.converge()
        for place in simulation.nodes.indices {
            let state = try simulation.replica(place).stateMachine
            for (key, value) in values {
                let found = state.get(Array(key.utf8))
                #expect(found?.value == Array(value.utf8) && found == stored.get(Array(key.utf8)), "\(key)")
            }
        }
        #expect(simulation.nodes[0].replica?.raft.clusterID == before)
    }

    @Test(.slow, arguments: [1, 2, 3] as [UInt64])
    func aFollowerThatWasAwayCatchesUpUnderLoad(seed: UInt64) throws {
        let simulation = try Simulation.formed(SnapshotTests.eager, seed: seed)
        let (leader, followers) = try simulation.roles()
        simulation.crash(followers[0])
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: leader) }
        simulation.start(followers[0])
        let replica = try #require(simulation.nodes[followers[0]].replica)
        let old = replica.snapshotPosition.index
        var number = 0
        while replica.snapshotPosition.index <= max(old, 200), number < 2000 {
            try simulation.put("more-\(number)", SnapshotTests.value, at: leader)
            number += 1
        }
        #expect(simulation.snapshotReads > 4, "seed \(seed): a chunk holds only a part of the state")
        try simulation.converge()
        #expect(simulation.elections == 1, "\(simulation.troubles)")
    }

    /// The log of the other two begins late when the third member returns.
    @Test(.slow) func anEmptyNodeGetsASnapshot() throws {
        let simulation = Simulation(SnapshotTests.eager, seed: 2)
        try simulation.form(without: 2)
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: 0) }
        #expect(try #require(simulation.leader?.replica).log.firstIndex > 100)
        simulation.start(2)
        try simulation.converge()
        let replica = try #require(simulation.nodes[2].replica)
        #expect(replica.snapshotPosition.index > 100)
        // It belongs to the cluster for good: its FORMAT says so, its peers are written down.
        #expect(replica.recordedCluster == simulation.nodes[0].replica?.recordedCluster)
        #expect(try simulation.nodes[2].disk.size(of: PeersFile.path) != nil)
        simulation.crash(2)
        simulation.start(2)
        try simulation.converge()
    }

    /// A transfer that is interrupted goes on where it stood.
    @Test(.slow) func aBrokenTransferIsResumed() throws {
        let simulation = try Simulation.formed(SnapshotTests.eager)
        let (leader, followers) = try simulation.roles()
        simulation.crash(followers[0])
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: leader) }
        simulation.start(followers[0])
        let receiver = try #require(simulation.nodes[followers[0]].replica)
        try simulation.wait(withinMilliseconds: 5000) { receiver.receiver.offset > 16 << 10 }
        let (offset, reads) = (receiver.receiver.offset, simulation.snapshotReads)
        simulation.network.isolate(followers[0])
        simulation.run(forMilliseconds: 3000)
        simulation.network.heal()
        #expect(receiver.receiver.offset >= offset)
        try simulation.converge()
        let size = try #require(receiver.snapshots.newest).size
        let rest = (size - offset) / UInt64(SnapshotTests.eager.replica.snapshotChunkBytes) + 2
        #expect(simulation.snapshotReads - reads <= Int(rest), "what was there is not read again")
    }

    /// A write that the old leader appended and that may be in the snapshot: nobody may say that it did not happen.
    @Test(.slow) func whatAnOldLeaderAppendedIsUnknownAfterAnInstall() throws {
        var settings = SnapshotTests.eager
        settings.replica.requestTimeoutMilliseconds = 60_000
        let simulation = try Simulation.formed(settings)
        let (leader, followers) = try simulation.roles()
        simulation.network.isolate(leader)
        let lost = simulation.submit(.put("lost", "value"), to: leader)
        try simulation.wait(withinMilliseconds: 5000) { simulation.leader?.place != leader }
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: followers[0]) }
        #expect(simulation.answers[lost] == nil)
        simulation.network.heal()
        try simulation.converge()
        #expect(simulation.nodes[leader].replica?.snapshotPosition.index ?? 0 > 100)
        #expect(simulation.answers[lost]?.isOutcomeUnknown == true, "\(String(describing: simulation.answers[lost]))")
    }

    /// The retry table comes with the snapshot: what was carried out before is not carried out again by whoever leads now.
    @Test(.slow, arguments: 1...4 as ClosedRange<UInt64>)
    func aRetryIsAnsweredAfterAnInstall(seed: UInt64) throws {
        var settings = SnapshotTests.eager
        settings.replica.requestTimeoutMilliseconds = 60_000
        let simulation = try Simulation.formed(settings, seed: seed)
        let (leader, followers) = try simulation.roles()
        simulation.network.isolate(followers[1])
        simulation.network.settings.timeoutMicroseconds = 100_000
        simulation.network.losesAnswer = { response, _, _ in
            if case .propose = response.body { true } else { false }
        }
        let write = simulation.submit(.put("once", "value", .absent), to: followers[0])
        simulation.run(forMilliseconds: 50)
        for number in 0..<300 { try simulation.put("key-\(number % 30)", SnapshotTests.value, at: leader) }
        simulation.network.heal()
        let late = try #require(simulation.nodes[followers[1]].replica)
        try simulation.wait(withinMilliseconds: 10_000) { late.snapshotPosition.index > 100 && simulation.hasConverged }
        // The other one holds the outcome in any case: the one that has installed it is to lead.
        simulation.network.losesRequest = { request, sender, _ in
            if case .requestVote = request.body { sender == followers[0] } else { false }
        }
        simulation.crash(leader)
        simulation.network.losesAnswer = nil
        try simulation.wait(withinMilliseconds: 10_000) { simulation.answers[write] != nil }
        guard case .outcome(.put(_, created: true)) = simulation.answers[write] else {
            Issue.record("seed \(seed): answered \(String(describing: simulation.answers[write]))")
            return
        }
    }
}
