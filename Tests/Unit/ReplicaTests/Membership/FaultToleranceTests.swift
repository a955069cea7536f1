import DataFiles
import Diagnostics
import PeerProtocol
import Raft
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// The fault tolerance that nodes report. The simulator's invariants check every promise meanwhile.
@Suite struct FaultToleranceTests {
    private func tolerances(_ simulation: Simulation) -> [Int] {
        simulation.nodes.compactMap { $0.replica?.status(now: simulation.now).faultTolerance }
    }

    /// Lets the status settle, and expects the same number on all running nodes.
    private func expectTolerance(
        _ expected: Int, _ simulation: Simulation, _ location: SourceLocation = #_sourceLocation
    ) throws {
        simulation.run(forMilliseconds: 5000)
        try #require(simulation.violation == nil, "\(simulation.troubles)", sourceLocation: location)
        #expect(Set(tolerances(simulation)) == [expected], sourceLocation: location)
    }

    private func storeHeap(_ name: UInt8, in simulation: Simulation) throws {
        let put = Operation.contents(.put(heap: [name], Manifest(), .none))
        let answer = try simulation.ask(.contents(.store([name, 2, 3], put, key: nil)), at: simulation.roles().leader)
        try #require("\(answer)".contains("written"), "\(answer)")
    }

    private func blockFetches(in simulation: Simulation) {
        simulation.network.losesRequest = { request, _, _ in
            if case .chunks(.fetch) = request.body { true } else { false }
        }
    }

    @Test(.slow) func newVotersCountOnceTheyHaveAllContents() throws {
        let simulation = try Simulation.founded(by: 1, of: 3)
        simulation.run(forMilliseconds: 1000)
        try storeHeap(97, in: simulation)
        blockFetches(in: simulation)
        simulation.start(1)
        simulation.start(2)
        try simulation.awaitVoters(["n1", "n2", "n3"])
        try expectTolerance(0, simulation)
        #expect(
            try simulation.replica(0).redundancy(now: simulation.now)?.shortfalls == ["n2": .contents, "n3": .contents])
        simulation.network.losesRequest = nil
        try simulation.awaitEqualContents()
        try expectTolerance(1, simulation)
    }

    @Test(.slow, arguments: 1...4) func aJoinBlamesNoOtherVoter(founders: Int) throws {
        let simulation = try Simulation.founded(by: founders, of: founders + 1)
        simulation.run(forMilliseconds: 1000)
        try storeHeap(97, in: simulation)
        try expectTolerance((founders - 1) / 2, simulation)
        simulation.start(founders)
        let blamesOther = simulation.run(withinMilliseconds: 10_000) {
            let shortfalls = simulation.leader?.replica?.redundancy(now: simulation.now)?.shortfalls ?? [:]
            return shortfalls.contains { $0.key != simulation.nodes[founders].nodeID && $0.value == .contents }
        }
        #expect(!blamesOther)
        try expectTolerance(founders / 2, simulation)
    }

    /// An upload to two of three voters may be lost with two of five.
    @Test func aConfirmationOutlastsOnlyOneAddedVoter() {
        let voters = (1...5).map {
            Member(number: $0, nodeID: "n\($0)", address: "n\($0):1", instance: InstanceID(high: 0, low: UInt64($0)))
        }
        func confirmed(after counts: [Int], term: Term = 1) -> Int {
            var audit = VoterAudit()
            audit.begin(LogPosition(index: 1, term: 1), Array(voters[..<3]), commitIndex: 1, now: .zero)
            for instance in voters[..<3].compactMap(\.instance) {
                audit.records[instance] = VoterAudit.Record(requiredIndex: 1, isConfirmed: true, countsFrom: .zero)
            }
            for count in counts {
                audit.begin(LogPosition(index: 2, term: term), Array(voters[..<count]), commitIndex: 2, now: .zero)
            }
            return audit.records.values.count(where: \.isConfirmed)
        }
        #expect([[3], [4], [3, 4, 4], [4, 5], [5], [2]].map { confirmed(after: $0) } == [3, 3, 3, 0, 0, 0])
        #expect(confirmed(after: [3], term: 2) == 0)
    }

    @Test(.slow) func uploadsDoNotLowerIt() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        try expectTolerance(1, simulation)
        for name in UInt8(97)...110 {
            try storeHeap(name, in: simulation)
            #expect(!simulation.run(withinMilliseconds: 200) { tolerances(simulation) != [1, 1, 1] })
        }
    }

    @Test(.slow) func votersThatLoseContentsDoNotCount() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        simulation.run(forMilliseconds: 2000)
        try storeHeap(97, in: simulation)
        try expectTolerance(1, simulation)
        blockFetches(in: simulation)
        let id = Chunk.ID.simulated([97, 2, 3])
        for follower in try simulation.roles().followers {
            simulation.spoil([id], at: follower, byRot: true)
            simulation.submit(.contents(.read(id)), to: follower)
        }
        try expectTolerance(0, simulation)
    }

    @Test(.slow) func aVoterWithAFullDiskDoesNotCount() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        let (leader, followers) = try simulation.roles()
        simulation.nodes[followers[0]].hasNoSpace = true
        let full = try simulation.replica(followers[0])
        for _ in 0..<200 where full.storageState != .full {
            try simulation.put("key", String(repeating: "v", count: 1000), at: leader)
        }
        simulation.run(forMilliseconds: 300)
        #expect(tolerances(simulation) == [0, 0, 0])
        try expectTolerance(0, simulation)
    }

    @Test(.slow) func aVoterThatReceivesNoEntriesDoesNotCount() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        let (leader, followers) = try simulation.roles()
        simulation.network.losesRequest = { request, _, recipient in
            if case .appendEntries = request.body { recipient == followers[0] } else { false }
        }
        try simulation.put("key", "value", at: leader)
        try expectTolerance(0, simulation)
        simulation.network.losesRequest = nil
        try expectTolerance(1, simulation)
    }

    @Test(.slow) func aFollowerThatItsLeaderDoesNotHearForgetsTheNumber() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        try expectTolerance(1, simulation)
        let (leader, followers) = try simulation.roles()
        simulation.network.cut(from: followers[0], to: leader)
        try expectTolerance(0, simulation)
    }

    /// The followers stop at different moments of the heartbeat interval.
    @Test(.slow, arguments: [0, 20, 40, 60, 80] as [UInt64])
    func aLeaderThatLosesBothFollowersPromisesNoWrites(delay: UInt64) throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        simulation.run(forMilliseconds: 1000 + delay)
        let (leader, followers) = try simulation.roles()
        for follower in followers { simulation.kill(follower) }
        // Requests give the leader turns between its heartbeats.
        for _ in 0..<200 {
            simulation.submit(.get("key"), to: leader)
            simulation.run(forMilliseconds: 5)
        }
        try expectTolerance(0, simulation)
    }
}
