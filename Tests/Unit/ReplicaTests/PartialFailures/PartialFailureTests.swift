import Glibc
import Raft
import Simulation
import Testing
import Tiers

/// A sound and connected majority serves within 15 s, whatever is wrong with the other nodes.
@Suite struct PartialFailureTests {
    enum Victim: CaseIterable { case leader, follower, preferredLeader }

    private static let seed = getenv("RAFTD_TEST_SEED").flatMap { UInt64(String(cString: $0)) }

    private func check(_ fault: PartialFault, _ victim: Victim, flaps: Bool, nodes: Int, seed: UInt64) throws {
        let cluster = try WatchedCluster(nodes: nodes, seed: seed) {
            if victim == .preferredLeader { $0.nodes[0].leaderPriority = 10 }
        }
        let (leader, followers) = try cluster.simulation.roles()
        try cluster.require(victim != .preferredLeader || leader == 0, "the preferred node does not lead")
        let place = victim == .follower ? followers[0] : leader
        // Each end of a cut link belongs to a connected majority.
        let broken = fault == .cutLink ? [] : [place]
        let before = cluster.simulation.elections
        cluster.watch(0..<nodes)
        for seconds: UInt64 in flaps ? [2, 9, 5, 7] : [25] {
            fault.hit([place], peer: followers[1], of: cluster.simulation, forMilliseconds: seconds * 1_000)
            try cluster.run(seconds: seconds + (flaps ? 2 + seed % 5 : 0), broken: broken)
        }
        try cluster.checkRecovery()
        let elections = cluster.simulation.elections - before
        let limit = victim == .follower ? 0 : flaps ? 4 : victim == .preferredLeader ? 3 : 2
        try cluster.require(elections <= limit, "\(elections) elections, with \(nodes) nodes and flaps: \(flaps)")
    }

    @Test(.slow, arguments: PartialFault.allCases)
    func theOthersServeWithoutAHalfBrokenLeader(fault: PartialFault) throws {
        try check(fault, .leader, flaps: false, nodes: 3, seed: 1)
    }

    @Test(.extended, arguments: PartialFault.allCases, Victim.allCases)
    func theWholeMatrix(fault: PartialFault, victim: Victim) throws {
        let seed = Self.seed ?? .random(in: 0..<1_000_000)
        for nodes in [3, 5] {
            for flaps in [false, true] { try check(fault, victim, flaps: flaps, nodes: nodes, seed: seed) }
        }
    }

    @Test(.slow, arguments: [PartialFault.largePackets, .hungDisk, .noDescriptors, .stalledLog])
    func aFaultThatAllNodesShareCausesNoElection(fault: PartialFault) throws {
        let cluster = try WatchedCluster(nodes: 3, seed: 3)
        let before = cluster.simulation.elections
        cluster.watch(0..<3)
        fault.hit([0, 1, 2], peer: 0, of: cluster.simulation, forMilliseconds: 21_000)
        try cluster.run(seconds: 21, broken: [0, 1, 2])
        try cluster.checkRecovery()
        try cluster.require(cluster.simulation.elections == before, "an election")
    }

    @Test(.slow) func threeOfFiveServeBesideTwoBrokenNodes() throws {
        let cluster = try WatchedCluster(nodes: 5, seed: 4)
        let (leader, followers) = try cluster.simulation.roles()
        let before = cluster.simulation.elections
        // The leader's commits never stall, since the large writes do not reach it.
        cluster.watch([followers[3]])
        PartialFault.largePackets.hit([leader, followers[0]], peer: 0, of: cluster.simulation, forMilliseconds: 20_000)
        try cluster.run(seconds: 20, broken: [])
        try cluster.require(cluster.simulation.elections == before + 1, "not one election")
    }

    @Test(.slow, arguments: [PartialFault.largeSent, .largeReceived, .newIncoming, .newOutgoing, .outgoing, .cutLink])
    func anIdleClusterReportsAHalfBrokenFollower(fault: PartialFault) throws {
        let cluster = try WatchedCluster(nodes: 3, seed: 6)
        let followers = try cluster.simulation.roles().followers
        fault.hit([followers[0]], peer: followers[1], of: cluster.simulation, forMilliseconds: 20_000)
        cluster.simulation.run(forMilliseconds: WatchedCluster.promiseMilliseconds)
        let name = cluster.simulation.nodes[followers[0]].nodeID
        try cluster.require(cluster.verdicts.allSatisfy { $0.contains(name) }, "\(name) is not named")
    }

    /// The followers of the first leader may not even be able to announce their releases.
    @Test(.slow, arguments: 0..<3) func aFirewallFromTheStartDoesNotStopTheOthers(place: Int) throws {
        let cluster = try WatchedCluster(nodes: 3, seed: 9) { simulation in
            simulation.after(milliseconds: 250) {
                PartialFault.incoming.hit([place], peer: 0, of: $0, forMilliseconds: 60_000)
            }
        }
        cluster.watch(0..<3)
        try cluster.run(seconds: 17, broken: [place])
        try cluster.require(cluster.verdicts[(place + 1) % 3].contains("although it is running"), "no diagnosis")
    }
}
