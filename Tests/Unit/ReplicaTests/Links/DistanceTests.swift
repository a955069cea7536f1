import Chunks
import Compaction
import Diagnostics
import Etcd
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Replica
@testable import Simulation

/// What requests and failovers cost in round trips. Times are virtual.
@Suite struct DistanceTests {
    private static func etcdPut(_ number: Int) -> ClientRequest.Body {
        var put = PutRequest()
        put.key = EtcdHistory.keys[number % EtcdHistory.keys.count]
        return .write(.etcd(.operation(.put(put))))
    }

    @Test(.slow) func busyFollowersNeedTwoRoundTrips() throws {
        let roundTrip: UInt64 = 150
        let cluster = try SlowCluster(roundTrip: roundTrip)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        var loads: [(Repeating, trips: Double)] = []
        // The clients start at different times, so that their requests do not travel together.
        for _ in 0..<16 {
            loads.append((Repeating(simulation, at: followers[0], request: Self.etcdPut), 2.3))
            loads.append((Repeating(simulation, at: followers[1]) { _ in .get("key") }, 2.3))
            loads.append((Repeating(simulation, at: leader) { _ in .get("key") }, 1.2))
            simulation.run(forMilliseconds: roundTrip / 8)
        }
        simulation.run(forMilliseconds: 10 * roundTrip)
        for (load, trips) in loads {
            #expect(load.failures.isEmpty && Double(load.median) < trips * Double(roundTrip))
        }
    }

    @Test(.slow) func aFollowerHasAppliedAnEtcdWriteWhenItResponds() throws {
        let cluster = try SlowCluster(roundTrip: 150)
        let follower = try cluster.simulation.roles().followers[0]
        for number in 0..<5 {
            guard case .outcome(.etcd(let result)) = try cluster.simulation.ask(Self.etcdPut(number), at: follower)
            else { throw Violation("not acknowledged") }
            #expect(try cluster.simulation.replica(follower).stateMachine.etcdRevision >= result.revision)
        }
    }

    @Test(.slow, arguments: [2, 100] as [UInt64]) func aCommitReachesFollowersInHalfARoundTrip(roundTrip: UInt64) throws
    {
        let cluster = try SlowCluster(roundTrip: roundTrip)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        for _ in 0..<5 {
            let revision = try simulation.put("key", "value", at: leader)
            simulation.run(forMilliseconds: roundTrip / 2 + 5)
            for place in followers { #expect(try simulation.replica(place).stateMachine.lastApplied >= revision) }
        }
    }

    @Test(.slow) func theKnowledgeOfTokensNeverExpires() throws {
        let simulation = try SlowCluster(roundTrip: 150).simulation
        for _ in 0..<100 {
            simulation.run(forMilliseconds: 23)
            for node in simulation.nodes {
                let standing = node.replica?.tokenStanding(now: node.clock.local(simulation.now))
                #expect(standing != .outdated && standing != .lagging)
            }
        }
    }

    @Test(.slow, arguments: [false, true]) func aFailoverTakesLessThanTwoSeconds(vanishes: Bool) throws {
        let times = try (1...10).map { seed in
            let cluster = try SlowCluster(seed: UInt64(seed)) { links in
                links.hasTLS = true
                links.setAll(LinkSettings(roundTripMilliseconds: 150))
            }
            let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
            if vanishes { simulation.network.isolate(leader) } else { simulation.kill(leader) }
            let writes = followers.map { Repeating(simulation, at: $0, pause: 10) { .put("key", "\($0)") } }
            return try cluster.milliseconds { try cluster.wait(seconds: 10) { writes.contains { $0.successes > 0 } } }
        }
        #expect(times.sorted()[8] < 2_000, "\(times)")
    }

    /// The links still deliver a large entry to the kernels of the frozen followers.
    @Test(.slow) func progressConfirmsNoReadAndKeepsNoLeader() throws {
        let cluster = try SlowCluster(roundTrip: 30, megabits: 5)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let write = simulation.submit(SlowCluster.put("large", kilobytes: 7000), to: leader)
        simulation.run(forMilliseconds: 500)
        for follower in followers { simulation.pause(follower) }
        simulation.run(forMilliseconds: 100)
        #expect(try simulation.ask(.get("large"), at: leader).isUnavailable)
        try cluster.wait(seconds: 5) { simulation.leader == nil && simulation.answers[write] != nil }
        #expect(simulation.answers[write]?.isOutcomeUnknown == true)
    }

    @Test(.slow, arguments: [(200, 300), (30, 10)] as [(UInt64, Int)])
    func aSnapshotFillsTheLinkOnce(roundTrip: UInt64, megabits: Int) throws {
        let cluster = try SlowCluster(change: { $0.replica.snapshotEntries = 20 }, wire: { _ in })
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let far = followers[0]
        simulation.kill(far)
        simulation.run(forMilliseconds: 1_000)
        for number in 0..<40 {
            _ = try simulation.ask(SlowCluster.put("key-\(number)", kilobytes: 1000), at: leader)
        }
        for near in [leader, followers[1]] {
            cluster.links.set(
                LinkSettings(roundTripMilliseconds: roundTrip, megabitsPerSecond: megabits), between: near, and: far)
        }
        let sent = cluster.links.bytes(from: leader, to: far)
        simulation.start(far)
        try cluster.wait(seconds: 5) { simulation.snapshotReads > 0 }
        let snapshot = try #require(try simulation.replica(leader).sender.transfers.first).snapshot
        let bytes = Double(snapshot.size) * Double(SlowCluster.scale)
        let time = try cluster.milliseconds {
            try cluster.wait(seconds: 60) { simulation.nodes[far].replica?.snapshotPosition == snapshot.position }
        }
        // Its time on the wire, or 2.5 MB per round trip.
        #expect(time < max(1.1 * bytes / 125 / Double(megabits), bytes / 2.5e6 * Double(roundTrip)))
        #expect(bytes > 15e6 && Double(cluster.links.bytes(from: leader, to: far) - sent) < 1.1 * bytes)
    }

    @Test(.slow, arguments: [(100, 100, 600, 4), (60, 10, 20, 1000)] as [(UInt64, Int, Int, Int)])
    func heapsAreFetchedOnceAndManyAtATime(roundTrip: UInt64, megabits: Int, count: Int, kilobytes: Int) throws {
        let cluster = try SlowCluster(roundTrip: 0)
        let (simulation, (leader, followers)) = (cluster.simulation, try cluster.simulation.roles())
        let far = followers[0]
        simulation.kill(far)
        for number in 0..<count {
            let name = Array("heap-\(number)".utf8)
            let bytes = name + Array(repeating: 0, count: kilobytes * 1000 / SlowCluster.scale)
            _ = try simulation.ask(
                .contents(.store(bytes, .contents(.put(heap: name, Manifest(), .none)), key: nil)), at: leader)
        }
        let near = [leader, followers[1]]
        for place in near {
            cluster.links.set(
                LinkSettings(roundTripMilliseconds: roundTrip, megabitsPerSecond: megabits), between: place, and: far)
        }
        func received() -> Int { near.reduce(0) { $0 + cluster.links.bytes(from: $1, to: far) } }
        func missing() -> UInt64 { simulation.nodes[far].replica?.chunks.status.missing ?? 0 }
        simulation.start(far)
        try cluster.wait(seconds: 10) { simulation.nodes[far].replica?.stateMachine.contents.heapCount == count }
        let (before, lacking) = (received(), missing())
        let time = try cluster.milliseconds { try cluster.wait(seconds: 60) { missing() == 0 } }
        simulation.run(forMilliseconds: 3_000)
        #expect(lacking > 0)
        #expect(time < 1_500 + max(Double(count * kilobytes * 9 / megabits), Double(count / 32) * Double(roundTrip)))
        #expect(received() - before < count * kilobytes * 1150)
    }
}
