import Diagnostics
import Links
import PeerProtocol
import Raft
import Replica
import Simulation
import Testing
import Tiers

@Suite struct PlacementTests {
    /// A cluster whose leader has become 80 ms away from the other two. Leadership moves after 3 s, and stays for 20 s.
    private func distantLeader(isEnabled: Bool = true) throws -> (cluster: SlowCluster, far: Int, near: [Int]) {
        let cluster = try SlowCluster(
            change: {
                $0.replica.placement.isEnabled = isEnabled
                $0.replica.placement.patienceMilliseconds = 3_000
                $0.replica.placement.holdMilliseconds = 20_000
            }, wire: { _ in })
        let (far, near) = try cluster.simulation.roles()
        for place in near { cluster.links.set(LinkSettings(roundTripMilliseconds: 80), between: far, and: place) }
        return (cluster, far, near)
    }

    @Test(.slow, arguments: [true, false]) func aDistantLeaderMovesOnce(isEnabled: Bool) throws {
        let (cluster, far, _) = try distantLeader(isEnabled: isEnabled)
        let elections = cluster.simulation.elections
        let writes = Repeating(cluster.simulation, at: far, pause: 50) { .put("key", "\($0)") }
        cluster.simulation.run(forMilliseconds: 50_000)
        #expect((cluster.simulation.leader?.place != far) == isEnabled)
        #expect(cluster.simulation.elections == elections + (isEnabled ? 1 : 0) && writes.failures.isEmpty)
    }

    @Test(.slow, arguments: [true, false]) func distanceNeverUndoesAnOperatorsChoice(wasLeader: Bool) throws {
        let (cluster, far, near) = try distantLeader()
        let simulation = cluster.simulation
        if !wasLeader { try cluster.wait(seconds: 20) { near.contains(simulation.leader?.place ?? far) } }
        simulation.run(forMilliseconds: 1_000)
        try simulation.change(.transfer(to: simulation.nodes[far].nodeID), at: near[0])
        simulation.run(forMilliseconds: 50_000)
        #expect(simulation.leader?.place == far)
    }

    @Test(.slow) func votersThatKeepRestartingGetNoLeadership() throws {
        let (cluster, far, near) = try distantLeader()
        for _ in 0..<10 {
            for place in near {
                cluster.simulation.run(forMilliseconds: 1_000)
                cluster.simulation.kill(place)
                cluster.simulation.start(place)
            }
        }
        #expect(cluster.simulation.leader?.place == far)
    }

    /// The queues of the leader's links are ten times the round trip between the followers.
    @Test(.slow) func loadMovesNoLeader() throws {
        let cluster = try SlowCluster(
            change: { $0.replica.placement.patienceMilliseconds = 3_000 },
            wire: { $0.setAll(LinkSettings(roundTripMilliseconds: 1, megabitsPerSecond: 20)) })
        let (simulation, elections) = (cluster.simulation, cluster.simulation.elections)
        let leader = try simulation.roles().leader
        let load = Repeating(simulation, at: leader, clients: 4) { _ in SlowCluster.put("key", kilobytes: 1000) }
        simulation.run(forMilliseconds: 20_000)
        let peers = try simulation.replica(leader).status(now: simulation.now).peers
        for peer in peers { #expect(peer.isSaturated && peer.roundTripMicroseconds ?? .max < 5_000, "\(peer)") }
        load.stop()
        simulation.run(forMilliseconds: 10_000)
        #expect(simulation.elections == elections)
        #expect(try !simulation.replica(leader).status(now: simulation.now).peers.contains(where: \.isSaturated))
    }

    @Test(.slow, arguments: 1...4 as ClosedRange<UInt64>) func thePauseBetweenMovesSurvivesElections(seed: UInt64)
        throws
    {
        let cluster = try WatchedCluster(nodes: 3, seed: seed) { $0.nodes[0].leaderPriority = 10 }
        let simulation = cluster.simulation
        for _ in 0..<3 {
            simulation.network.isolate(0)
            simulation.run(forMilliseconds: 2_000)
            simulation.network.heal()
            simulation.run(forMilliseconds: 7_000)
        }
        #expect(simulation.reports.count { $0.contains("higher --leader-priority") } == 1, "\(simulation.troubles)")
    }

    // MARK: The rules

    private static func condition(priority: UInt32 = 0, milliseconds: UInt32 = 1, canLead: Bool = true)
        -> MemberCondition
    {
        var condition = MemberCondition()
        condition.priority = priority
        condition.quorumRoundTripMicroseconds = milliseconds * 1000
        condition.canLead = canLead
        return condition
    }

    /// The moves of a leader in term 2 that looks once a second, as `second:target`. The others are members 2 and 3.
    private func moves(
        _ own: MemberCondition, after transfer: Ping.Handover = .none, needsSpace: Bool = false, seconds: UInt64 = 100,
        others: (UInt64) -> [MemberCondition]
    ) -> [String] {
        var placement = Placement(PlacementSettings())
        placement.noteTransfer(transfer, from: 1, now: .zero)
        return (0...seconds).compactMap { second in
            let voters = zip(2..., others(second)).map { Placement.Voter(number: $0, condition: $1, isReady: true) }
            let now = Instant.zero.advanced(byMilliseconds: second * 1000)
            return placement.takeMove(of: own, needsSpace: needsSpace, in: 2, to: voters, quorum: 2, now: now)
                .map { "\(second):\($0.target)" }
        }
    }

    @Test func priorityOutranksDistanceAndSpaceOutranksPriority() {
        let (near, preferred) = (Self.condition(), Self.condition(priority: 1, milliseconds: 80))
        #expect(moves(Self.condition(milliseconds: 80)) { _ in [near, preferred] } == ["30:3"])
        #expect(moves(preferred) { _ in [near, near] }.isEmpty)
        #expect(moves(near) { _ in [near, Self.condition(priority: 9, canLead: false)] }.isEmpty)
    }

    @Test(arguments: [(9, 0, false), (80, 41, false), (80, 40, true), (11, 1, true)] as [(UInt32, UInt32, Bool)])
    func onlyAClearGainCounts(own: UInt32, other: UInt32, doesMove: Bool) {
        #expect(
            moves(Self.condition(milliseconds: own)) { _ in [Self.condition(milliseconds: other)] }.isEmpty != doesMove)
    }

    /// The round trip of 300 ms was measured behind a queue. The first sample after it arrives `delay` seconds late.
    @Test(arguments: 1...4 as ClosedRange<UInt64>, [1, 80] as [UInt32])
    func aMoveAfterCongestionWaitsForANewSample(delay: UInt64, milliseconds: UInt32) {
        var placement = Placement(PlacementSettings())
        let voters = [Placement.Voter(number: 2, condition: Self.condition(), isReady: true)]
        let moves = (0...60 as ClosedRange<UInt64>).filter { second in
            var own = Self.condition(milliseconds: second <= 40 + delay ? 300 : milliseconds)
            own.isCongested = second <= 40
            let now = Instant.zero.advanced(byMilliseconds: second * 1000)
            return placement.takeMove(of: own, needsSpace: false, in: 2, to: voters, quorum: 2, now: now) != nil
        }
        #expect(moves == (milliseconds == 1 ? [] : [45]))
    }

    @Test func aVoterThatReachesNoMajorityIsNoSuccessor() {
        var cutOff = Self.condition(priority: 9)
        cutOff.quorumRoundTripMicroseconds = nil
        let voters = zip(2..., [cutOff, Self.condition()]).map {
            Placement.Voter(number: $0, condition: $1, isReady: true)
        }
        #expect(Placement.best(of: voters)?.number == 3 && Placement.best(of: voters.reversed())?.number == 3)
    }

    @Test func reachOutranksPriorityOnceItIsVerified() {
        var (preferred, wider) = (Self.condition(priority: 9), Self.condition())
        preferred.links.unreachedVoters = 1
        #expect(moves(preferred) { _ in [wider] }.isEmpty)
        #expect(moves(wider) { _ in [preferred] }.isEmpty)
        wider.links.unverifiedVoters = 0
        #expect(moves(preferred, after: .forPlacement, seconds: 15) { _ in [wider] } == ["4:2", "14:2"])
        #expect(moves(preferred) { [$0 % 4 == 0 ? Self.condition() : wider] }.isEmpty)
    }

    @Test func anAdvantageMustLast() {
        let far = Self.condition(milliseconds: 80)
        #expect(moves(far) { [$0 % 25 == 0 ? far : Self.condition()] }.isEmpty)
    }

    @Test(arguments: [Ping.Handover.byOperator, .forPlacement]) func aTransferHoldsForTenMinutes(
        transfer: Ping.Handover
    ) {
        let preferred = Self.condition(priority: 1)
        #expect(moves(Self.condition(), after: transfer, seconds: 1300) { _ in [preferred] } == ["600:2", "1200:2"])
    }

    @Test func aFullLeaderHandsOverAtOnceIfAMajorityHasSpace() {
        let (full, free) = (Self.condition(priority: 9, canLead: false), Self.condition())
        #expect(moves(full, after: .byOperator, needsSpace: true, seconds: 6) { _ in [free, free] } == ["0:2", "5:2"])
        #expect(moves(full, needsSpace: true) { _ in [full, free] }.isEmpty)
    }
}
