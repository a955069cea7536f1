import Bytes
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// The TTL of a key while leaders change.
@Suite struct KeyTTLTests {
    private static let key = Array("expiring code".utf8)

    private func put(seconds: UInt64, in simulation: Simulation) throws -> LeaseClaim {
        let put = Operation.put(key: Self.key, value: [], condition: .none)
        let answer = try simulation.ask(.write(.expiring(.after(milliseconds: seconds * 1000), put)), at: 0)
        guard case .outcome(.put(let revision, _)) = answer else { throw Violation("\(answer)") }
        return LeaseClaim(name: Lease.name(ofKey: Self.key), token: revision)
    }

    private func isThere(in simulation: Simulation) -> Bool {
        simulation.nodes.allSatisfy { $0.replica.map { $0.stateMachine.get(Self.key) != nil } ?? true }
    }

    /// Replaces the leader, by a transfer or by a restart, and lets the next one lead for a while.
    private func changeLeader(in simulation: Simulation, _ random: inout SeededRandom, for milliseconds: UInt64) throws
    {
        try simulation.wait { simulation.leader != nil && simulation.hasConverged }
        let (leader, followers) = try simulation.roles()
        if Bool.random(using: &random) {
            simulation.restart(leader)
        } else {
            try simulation.change(.transfer(to: simulation.nodes[followers[0]].nodeID), at: leader)
        }
        _ = simulation.run(withinMilliseconds: milliseconds) { !isThere(in: simulation) }
    }

    @Test(.slow, arguments: 1...8 as ClosedRange<UInt64>)
    func aKeyExpiresAlthoughNoLeaderLastsItsTTL(seed: UInt64) throws {
        let simulation = try Simulation.formed(seed: seed)
        var random = SeededRandom(seed: seed)
        simulation.run(forMilliseconds: seed > 4 ? 20_000 : 0)
        var start = simulation.now
        let lease = try put(seconds: 12, in: simulation)
        // Until the commit index is on disk, a node that restarts does not have the key at once.
        simulation.run(forMilliseconds: 1000)
        for _ in 0..<2 { try changeLeader(in: simulation, &random, for: 3000) }
        if seed.isMultiple(of: 2) {
            start = simulation.now
            guard case .renewed([12_000]) = try simulation.ask(.read(.renew([lease]), .linearizable), at: 1) else {
                throw Violation("not renewed: \(simulation.troubles)")
            }
        }
        for _ in 0..<12 where isThere(in: simulation) { try changeLeader(in: simulation, &random, for: 4000) }
        #expect(!isThere(in: simulation), "\(simulation.troubles)")
        #expect((12_000..<24_000).contains(simulation.now.milliseconds(since: start)), "\(simulation.troubles)")
    }

    @Test(.slow) func aNamedLeaseRestartsWithEachLeader() throws {
        let simulation = try Simulation.formed()
        var random = SeededRandom(seed: 1)
        _ = try put(seconds: 3600, in: simulation)
        _ = try simulation.ask(
            .write(.lease(.grant(name: [0x6C], owner: [0x6F], value: [], milliseconds: 6000))), at: 0)
        for _ in 0..<6 { try changeLeader(in: simulation, &random, for: 3000) }
        #expect(try simulation.replica(0).stateMachine.lease([0x6C]) != nil)
    }

    /// The renewal is stored under the last lease, which a new leader reaches some turns after the first.
    @Test(.slow, arguments: [DiskFormat.oldestWritable, .newest])
    func aRenewalCoversAKeyThatSortsLongBefore(format: DiskFormat) throws {
        let simulation = Simulation(SimulationSettings(), seed: 1)
        for node in simulation.nodes { node.maxFormat = format }
        simulation.startAll()
        try simulation.wait { simulation.hasConverged && simulation.hasFormat(format) }
        func put(_ keys: [[UInt8]], seconds: UInt64) throws -> UInt64 {
            let puts = Transaction(compare: [], then: keys.map { .put(key: $0, value: []) }, otherwise: [])
            _ = try simulation.ask(.write(.expiring(.after(milliseconds: seconds * 1000), .transaction(puts))), at: 0)
            return try #require(simulation.leader?.replica?.stateMachine.get(keys[0])?.revision)
        }
        for batch in 0..<21 { _ = try put((0..<100).map { Array("expiring m\(batch)-\($0)".utf8) }, seconds: 3600) }
        let last = Array("expiring z".utf8)
        let lease = LeaseClaim(name: Lease.name(ofKey: last), token: try put([Self.key, last], seconds: 8))
        for _ in 0..<4 {
            simulation.run(forMilliseconds: 3000)
            // The entry of release 0.12, which names only that lease.
            _ = try simulation.ask(.write(.keyClock(.renew([lease]))), at: 0)
        }
        var random = SeededRandom(seed: 1)
        try changeLeader(in: simulation, &random, for: 6000)
        #expect(isThere(in: simulation), "\(simulation.troubles)")
        #expect(simulation.run(withinMilliseconds: 8000) { !isThere(in: simulation) })
    }

    @Test(.slow, arguments: [DiskFormat.oldestWritable, .newest])
    func aRenewalOutlastsTheLeaseThatItNamed(format: DiskFormat) throws {
        let simulation = Simulation(SimulationSettings(), seed: 1)
        for node in simulation.nodes { node.maxFormat = format }
        simulation.startAll()
        try simulation.wait { simulation.hasConverged && simulation.hasFormat(format) }
        let other = Array("expiring other".utf8)
        let puts = Transaction(compare: [], then: [Self.key, other].map { .put(key: $0, value: []) }, otherwise: [])
        _ = try simulation.ask(.write(.expiring(.after(milliseconds: 8000), .transaction(puts))), at: 0)
        let token = try #require(simulation.leader?.replica?.stateMachine.get(other)?.revision)
        let lease = LeaseClaim(name: Lease.name(ofKey: other), token: token)
        for _ in 0..<4 {
            simulation.run(forMilliseconds: 3000)
            guard case .renewed([8000]) = try simulation.ask(.read(.renew([lease]), .linearizable), at: 1) else {
                throw Violation("not renewed: \(simulation.troubles)")
            }
        }
        _ = try simulation.ask(.write(.lease(.release(lease))), at: 0)
        var random = SeededRandom(seed: 1)
        try changeLeader(in: simulation, &random, for: 6000)
        #expect(isThere(in: simulation), "\(simulation.troubles)")
    }

    @Test(.slow) func theLogRestsOnceNoKeyHasATTL() throws {
        var settings = SimulationSettings()
        settings.replica.comparisonIntervalMilliseconds = 3_600_000
        let simulation = try Simulation.formed(settings)
        _ = try put(seconds: 1, in: simulation)
        simulation.run(forMilliseconds: 4000)
        let last = try simulation.replica(0).raft.log.lastIndex
        simulation.run(forMilliseconds: 10_000)
        #expect(try simulation.replica(0).raft.log.lastIndex == last)
    }
}
