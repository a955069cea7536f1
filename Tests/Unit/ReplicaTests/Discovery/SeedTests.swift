import Members
import PeerProtocol
import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// A cluster whose nodes were not all started with the same flags: some list the members, others only know whom to join.
@Suite struct SeedTests {
    /// The first of `count` nodes lists all of the first `listed`, itself too; the others join it.
    private func seeded(count: Int = 3, listed: Int = 3, named: Bool = true, seed: UInt64) -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = count
        let simulation = Simulation(settings, seed: seed)
        simulation.nodes[0].peers = simulation.nodes[1..<listed].map {
            PeerSpecification(nodeID: named ? $0.nodeID : nil, address: $0.address)
        }
        for node in simulation.nodes.dropFirst() {
            node.joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
            node.peers = []
        }
        return simulation
    }

    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>)
    func aSeedAndThoseWhoJoinItFormACluster(seed: UInt64) throws {
        let simulation = seeded(named: seed % 2 == 0, seed: seed)
        // In any order, and some later than others.
        for turn in 0..<3 as Range<UInt64> {
            simulation.after(milliseconds: turn * 50 * (seed % 5)) { $0.start(Int((turn + seed) % 3)) }
        }
        try simulation.awaitVoters(["n1", "n2", "n3"])
        try simulation.converge()
        try simulation.put("key", "value", at: 2)
    }

    /// It may die before its log holds anything: it was a founder, and its vote may be needed.
    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>)
    func whoJoinedASeedCountsAfterACrash(seed: UInt64) throws {
        let simulation = seeded(seed: seed)
        simulation.startAll()
        try #require(simulation.run(withinMilliseconds: 10_000) { simulation.leader != nil }, "\(simulation.troubles)")
        simulation.run(forMicroseconds: seed * 100)
        for place in 0...2 { simulation.crash(place) }
        simulation.startAll()
        try #require(simulation.run(withinMilliseconds: 10_000) { simulation.leader != nil }, "\(simulation.troubles)")
        try simulation.put("key", "value", at: 0)
    }

    /// Having agreed to found a cluster is not membership: the other founders may never come back.
    @Test func aFounderKeepsJoiningUntilTheClusterExists() throws {
        let simulation = seeded(count: 5, listed: 5, seed: 11)
        simulation.startAll()
        let joining = try (1..<5).map(simulation.replica)
        var (sawFounder, hasStopped) = (false, false)
        let isFormed = simulation.run(withinMilliseconds: 10_000) {
            for replica in joining where !replica.raft.isFormed {
                sawFounder = sawFounder || replica.raft.configuration.isMember(replica.identity.instance)
                hasStopped = hasStopped || !replica.discovery.isJoining
            }
            return simulation.hasConverged
        }
        #expect(isFormed && sawFounder && !hasStopped, "\(simulation.troubles)")
    }

    @Test(.slow) func whoIsNotListedWaitsForTheCluster() throws {
        let simulation = seeded(count: 4, listed: 3, seed: 7)
        simulation.start(0)
        simulation.start(3)
        simulation.run(forMilliseconds: 5000)
        #expect(simulation.leader == nil, "\(simulation.troubles)")
        let reports = simulation.reports.filter { $0.contains("without n4, which will join once it exists") }
        #expect(reports.count == 1, "\(simulation.reports)")
        for place in 1...2 { simulation.start(place) }
        try simulation.awaitVoters(["n1", "n2", "n3", "n4"])
    }

    @Test func aLearnerDoesNotHelpToForm() throws {
        let simulation = seeded(seed: 8)
        simulation.nodes[1].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: true)
        for place in 0...1 { simulation.start(place) }
        simulation.run(forMilliseconds: 5000)
        #expect(simulation.leader == nil, "\(simulation.troubles)")
    }

    // MARK: Both flags

    /// Every node lists all, and may join the first or the second.
    private func doubly(seed: UInt64) -> Simulation {
        let simulation = Simulation(SimulationSettings(), seed: seed)
        for node in simulation.nodes {
            let others = simulation.nodes.filter { $0.place != node.place }
            node.peers = others.map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
            // One command line for all: the first is told to join itself.
            node.joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        }
        return simulation
    }

    @Test(.slow) func withBothFlagsAClusterFormsOnlyWhenEverybodyIsEmpty() throws {
        let simulation = doubly(seed: 9)
        for place in 0...1 { simulation.start(place) }
        simulation.run(forMilliseconds: 5000)
        #expect(simulation.leader == nil, "the third may hold the data")
        simulation.start(2)
        try simulation.awaitVoters(["n1", "n2", "n3"])
        try simulation.converge()
    }

    @Test(arguments: [false, true])
    func withBothFlagsAClusterIsJoined(isTargetGone: Bool) throws {
        var settings = SimulationSettings()
        settings.founders = 1
        let simulation = try Simulation.formed(settings, seed: 10)
        let node = simulation.nodes[1]
        node.peers = [0, 2].map { PeerSpecification(nodeID: nil, address: simulation.nodes[$0].address) }
        // Whom it shall join may be gone: another that it lists is in the cluster, too.
        node.joinSettings = JoinSettings(target: simulation.nodes[isTargetGone ? 2 : 0].address, asLearner: false)
        simulation.start(1)
        try simulation.awaitVoters(["n1", "n2"])
    }
}
