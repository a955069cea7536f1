import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Liveness while links stay slow. Times are virtual.
@Suite struct SlowLinkTests {
    @Test(
        .slow,
        arguments: [(30, 20, false), (30, 20, true), (150, 10, false), (150, 10, true)] as [(UInt64, Int, Bool)], 1...2)
    func aLargeWriteCrossesEachLinkOnce(link: (roundTrip: UInt64, megabits: Int, isForwarded: Bool), seed: Int) throws {
        let cluster = try SlowCluster(roundTrip: link.roundTrip, megabits: link.megabits, seed: UInt64(seed))
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let (elections, sent) = (simulation.elections, cluster.links.bytes(from: leader, to: followers[1]))
        let small = Repeating(simulation, at: followers[1], pause: 100) { .put("small", "\($0)") }
        let time = try cluster.milliseconds {
            let answer = try simulation.ask(
                SlowCluster.put("large", kilobytes: 6000), at: link.isForwarded ? followers[0] : leader,
                withinMilliseconds: 30_000)
            guard case .outcome(.put) = answer else { throw Violation("not acknowledged: \(answer)") }
        }
        simulation.run(forMilliseconds: 5_000)
        #expect(time < 1.5 * 48_000 / Double(link.megabits) * (link.isForwarded ? 2 : 1))
        #expect(cluster.links.bytes(from: leader, to: followers[1]) - sent < 6_600_000)
        #expect(simulation.elections == elections && cluster.links.timeouts.isEmpty)
        #expect(small.failures.isEmpty)
    }

    @Test(.slow, arguments: [(30, 50, false), (30, 50, true), (150, 50, false)] as [(UInt64, Int, Bool)])
    func overloadFillsTheLinkAndRejectsTheRest(roundTrip: UInt64, megabits: Int, isForwarded: Bool) throws {
        let cluster = try SlowCluster(roundTrip: roundTrip, megabits: megabits)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let elections = simulation.elections
        let small = Repeating(simulation, at: leader, pause: 100) { .put("small", "\($0)") }
        let large = Repeating(simulation, at: isForwarded ? followers[0] : leader, clients: 30) {
            SlowCluster.put("large-\($0)", kilobytes: 1000)
        }
        simulation.run(forMilliseconds: 20_000)
        #expect(Double(large.successes) * 8 / 20 > 0.8 * Double(megabits))
        large.stop()
        try cluster.wait(seconds: 30) { large.isIdle }
        #expect(small.failures.isEmpty && small.slowest < 1_000 + 2 * roundTrip)
        #expect(simulation.elections == elections)
        #expect(!large.failures.isEmpty)
        let state = try simulation.replica(leader).stateMachine
        for (number, answer, _) in large.results {
            let isStored = state.get(Array("large-\(number)".utf8)) != nil
            switch answer {
            case .outcome(.put): #expect(isStored)
            case .failed(.overloaded): #expect(!isStored)
            default: Issue.record("write \(number): \(answer)")
            }
        }
    }

    @Test(.slow) func smallWritesThatOverloadTheLinksAreRejectedToo() throws {
        let cluster = try SlowCluster(roundTrip: 30, megabits: 10)
        let (simulation, elections) = (cluster.simulation, cluster.simulation.elections)
        let load = Repeating(simulation, at: try simulation.roles().leader, clients: 400) { _ in
            SlowCluster.put("key", kilobytes: 15)
        }
        simulation.run(forMilliseconds: 12_000)
        #expect(load.successes > 700 && simulation.elections == elections)
        #expect(!load.failures.isEmpty)
        #expect(load.failures.allSatisfy { if case .failed(.overloaded) = $0 { true } else { false } })
    }

    @Test(.slow, arguments: [150, 200] as [UInt64])
    func aDistantMemberJoinsANewClusterWithTLS(roundTrip: UInt64) throws {
        let cluster = try SlowCluster { links in
            links.hasTLS = true
            links.setAll(LinkSettings(roundTripMilliseconds: roundTrip))
            links.set(LinkSettings(roundTripMilliseconds: 2), between: 0, and: 1)
        }
        try cluster.simulation.put("key", "value", at: 2)
        #expect(cluster.links.timeouts.isEmpty)
    }

    @Test(.slow) func theLogIsKeptThroughAShortCutOfASlowLink() throws {
        let cluster = try SlowCluster(change: { $0.replica.snapshotEntries = 20 }, wire: { _ in })
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let far = followers[0]
        cluster.links.set(LinkSettings(roundTripMilliseconds: 30, megabitsPerSecond: 10), between: leader, and: far)
        for number in 0..<24 {
            if number == 3 {
                simulation.run(forMilliseconds: 500)
                simulation.network.isolate(far)
                simulation.run(forMilliseconds: 3_000)
            }
            _ = try simulation.ask(SlowCluster.put("key-\(number)", kilobytes: 1000), at: leader)
        }
        simulation.run(forMilliseconds: 500)
        let replica = try simulation.replica(leader)
        #expect(replica.snapshotPosition.index > 0)
        simulation.network.heal()
        try cluster.wait(seconds: 40) { simulation.nodes[far].replica?.raft.commitIndex == replica.raft.commitIndex }
        #expect(simulation.snapshotReads == 0)
    }

    @Test(.slow, arguments: [30, 150] as [UInt64]) func aMemberBehindASlowLinkCatchesUp(roundTrip: UInt64) throws {
        let cluster = try SlowCluster(roundTrip: 0)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let far = followers[0]
        simulation.kill(far)
        for _ in 0..<400 { _ = try simulation.ask(SlowCluster.put("key", kilobytes: 50), at: leader) }
        for near in [leader, followers[1]] {
            cluster.links.set(
                LinkSettings(roundTripMilliseconds: roundTrip, megabitsPerSecond: 10), between: near, and: far)
        }
        let elections = simulation.elections
        // A third of the link, which leaves 24 s for 20 MB.
        let writes = Repeating(simulation, at: leader, pause: 120) { _ in SlowCluster.put("key", kilobytes: 50) }
        simulation.start(far)
        simulation.run(forMilliseconds: 8_000)
        #expect(try simulation.replica(leader).faultTolerance(now: simulation.now) == 0)
        let refusal = try simulation.refusal(of: .transfer(to: simulation.nodes[far].nodeID), at: leader)
        #expect(refusal.message.contains("on a slow link"), "\(refusal)")
        try cluster.wait(seconds: 22) {
            (simulation.nodes[far].replica?.raft.log.lastIndex ?? 0) + 5
                >= simulation.nodes[leader].replica?.raft.commitIndex ?? .max
        }
        #expect(writes.failures.isEmpty && simulation.elections == elections)
    }
}
