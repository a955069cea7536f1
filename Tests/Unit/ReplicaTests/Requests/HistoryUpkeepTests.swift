import Etcd
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Entries that a worker applies, and the limit and the release of etcd's history.
@Suite struct HistoryUpkeepTests {
    /// The simulator has no model for keys with this prefix.
    private static let prefix = Array("etcd-lock".utf8)
    private let simulation: Simulation
    private let leader: Int
    private let followers: [Int]

    init() throws {
        var settings = SimulationSettings()
        settings.replica.maxInlineChanges = 5
        settings.replica.maxHistorySize = 1 << 20
        simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 3000)
        (leader, followers) = try simulation.roles()
        for key in 0..<10 as Range<UInt8> {
            try write(.operation(.put(.with { $0.key = Self.prefix + [key] })))
        }
    }

    @discardableResult
    private func write(_ command: EtcdCommand) throws -> EtcdResult? {
        let answer = try simulation.ask(.write(.etcd(command)), at: followers[0], withinMilliseconds: 20_000)
        guard case .outcome(.etcd(let result)) = answer else { return nil }
        return result
    }

    @Test(.slow, arguments: [(0, 0), (9000, 7000), (2000, 9000)] as [(UInt64, UInt64)])
    func aLongEntryIsAppliedWholeAndInOrder(atLeader: UInt64, atFollowers: UInt64) throws {
        simulation.workerMilliseconds = { [leader] in $0 == leader ? atLeader : atFollowers }
        let delete = try write(.operation(.deleteRange(.with { $0.keys = KeyRange(prefix: Self.prefix) })))
        #expect(delete?.response?.deleteRange?.deleted == 10 && delete?.revision == 12)
        #expect(try write(.operation(.put(.with { $0.key = Self.prefix })))?.revision == 13)
        simulation.run(forMilliseconds: 10_000)
        #expect(simulation.counters[.entryOnWorker] == 3)
        #expect(try Set((0..<3).map { try simulation.replica($0).stateMachine.hash.description }).count == 1)
    }

    @Test(.slow) func theSmallestPublishedLimitAppliesEverywhere() throws {
        simulation.run(forMilliseconds: 1000)
        #expect(
            try (0..<3).map { try simulation.replica($0).stateMachine.historyLimit } == [1 << 20, 1 << 20, 1 << 20])
    }

    @Test(.slow) func anIdleNodeReleasesCompactedChangesAfterItsWatchesHadTheirTime() throws {
        try write(.compaction(.with { $0.revision = 11 }))
        let replica = try simulation.replica(leader)
        simulation.run(forMilliseconds: 1000)
        #expect(replica.stateMachine.keyspace.eventFloor == 0)
        simulation.run(forMilliseconds: 5000)
        #expect(replica.stateMachine.keyspace.eventFloor == 11 && replica.stateMachine.historyStatus.evictedBytes == 0)
    }
}
