import Diagnostics
import Members
import PeerProtocol
import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// Members that come back at other addresses are found again, by the disks that they have.
@Suite struct MovingTests {
    /// All nodes stop; each comes back with `addresses`, and with `--peers` that say so.
    private func move(_ simulation: Simulation, to addresses: [String], isExplicit: Bool) {
        for node in simulation.nodes { simulation.kill(node.place) }
        for (node, address) in zip(simulation.nodes, addresses) {
            node.address = address
            node.isAddressExplicit = isExplicit
            node.peers = addresses.filter { $0 != address }.map { PeerSpecification(nodeID: nil, address: $0) }
        }
        for node in simulation.nodes { simulation.start(node.place) }
    }

    /// As after a restart of all containers: nobody is where the log says. The last of them swap theirs.
    @Test(
        .slow,
        arguments: [
            (["a:1", "b:1", "c:1"], true), (["a:1", "b:1", "c:1"], false), (["n2:7000", "n3:7000", "n1:7000"], true),
            (["n2:7000", "n1:7000", "n3:7000"], false),
        ])
    func allMoveAtOnce(addresses: [String], isExplicit: Bool) throws {
        for seed in 1...5 as ClosedRange<UInt64> {
            let simulation = try Simulation.formed(seed: seed)
            try simulation.put("key", "value", at: 0)
            move(simulation, to: addresses, isExplicit: isExplicit)
            let isWritten = { simulation.committed.members.map(\.address) == addresses }
            try #require(
                simulation.run(withinMilliseconds: 10_000, until: isWritten),
                "\(simulation.committed.members); \(simulation.troubles); \(simulation.reports.suffix(20))")
            try simulation.converge()
            #expect(try simulation.get("key", at: 2) == "value")
            // It is written once, and then there is peace.
            let index = try simulation.replica(0).raft.configurationIndex
            simulation.run(forMilliseconds: 20_000)
            #expect(try simulation.replica(0).raft.configurationIndex == index)
        }
    }

    @Test func oneThatMovesTellsTheOthersItself() throws {
        let simulation = try Simulation.formed(seed: 6)
        let (leader, followers) = try simulation.roles()
        for (turn, place) in [followers[0], leader].enumerated() {
            let node = simulation.nodes[place]
            simulation.kill(place)
            node.address = "elsewhere\(turn):7000"
            node.isAddressExplicit = true
            simulation.start(place)
            try simulation.wait(withinMilliseconds: 10_000) {
                simulation.committed.member(named: node.nodeID)?.address == node.address
            }
            try simulation.put("key", "value", at: place)
        }
        try simulation.converge()
    }

    /// Places to look decide nothing: strangers there, and a member that is not at home, change nobody's address.
    @Test(.slow) func whoIsNotLookedForStays() throws {
        var settings = SimulationSettings()
        settings.nodes = 4
        settings.founders = 3
        let simulation = try Simulation.formed(settings, seed: 7)
        simulation.nodes[0].aliases = ["alias:1"]
        simulation.nodes[3].joinSettings = JoinSettings(target: "nowhere:1", asLearner: false)
        simulation.start(3)
        for node in simulation.nodes[0..<3] {
            simulation.kill(node.place)
            node.peers = ["alias:1", "n4:7000", "nowhere:1"].map { PeerSpecification(nodeID: nil, address: $0) }
        }
        for node in simulation.nodes[0..<2] { simulation.start(node.place) }
        try #require(simulation.run(withinMilliseconds: 5000) { simulation.leader != nil }, "\(simulation.troubles)")
        simulation.run(forMilliseconds: 20_000)
        #expect(simulation.committed.members.map(\.address) == ["n1:7000", "n2:7000", "n3:7000"])
        #expect(!simulation.reports.contains { $0.contains("copies of one data directory") }, "\(simulation.reports)")
    }

    /// Three members, and a fourth machine with a copy of one's disk.
    private func cloned(seed: UInt64, ofLeader: Bool = false) throws -> (Simulation, original: Int) {
        var settings = SimulationSettings()
        settings.nodes = 4
        settings.founders = 3
        let simulation = Simulation(settings, seed: seed)
        for node in simulation.nodes { node.isAddressExplicit = true }
        simulation.startAll()
        try #require(simulation.run(withinMilliseconds: 5000) { simulation.hasConverged }, "\(simulation.troubles)")
        let (leader, followers) = try simulation.roles()
        simulation.run(forMilliseconds: 1000)
        let original = ofLeader ? leader : followers[0]
        simulation.nodes[3].disk = simulation.nodes[original].disk
        return (simulation, original)
    }

    @Test(.slow, arguments: 1...10 as ClosedRange<UInt64>) func aCopyThatFindsItsOriginalStopsForGood(seed: UInt64)
        throws
    {
        let (simulation, original) = try cloned(seed: seed, ofLeader: seed % 2 == 0)
        simulation.start(3)
        try simulation.wait { !simulation.nodes[3].isRunning }
        #expect((0..<3).allSatisfy(simulation.isReady), "\(simulation.troubles)")
        simulation.kill(original)
        simulation.start(3)
        #expect(!simulation.nodes[3].isRunning)
        #expect(!simulation.committed.members.contains { $0.address == "n4:7000" })
    }

    @Test(.slow, arguments: ["n9", "n2"]) func anEmptyNodeAtAMembersAddressIsNotThatMember(name: String) throws {
        let simulation = try Simulation.formed()
        simulation.loseDisk(of: 1)
        simulation.nodes[1].nodeID = name
        simulation.nodes[1].peers = []
        simulation.nodes[1].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        simulation.start(1)
        simulation.run(forMilliseconds: 3_000)
        simulation.crash(2)
        simulation.run(forMilliseconds: 3_000)
        for _ in 0..<100 {
            simulation.run(forMilliseconds: 100)
            #expect(simulation.reason(0).contains("n2 unreachable"), "\(simulation.reason(0))")
        }
    }

    /// A copy that cannot reach its original does not know what it is.
    @Test(.slow) func aCopiedDiskIsTold() throws {
        let (simulation, original) = try cloned(seed: 8)
        let leader = try simulation.roles().leader
        simulation.separate([3], from: [original])
        simulation.start(3)
        let isTold = { simulation.reports.contains { $0.contains("on copies of one data directory") } }
        #expect(simulation.run(withinMilliseconds: 10_000, until: isTold), "\(simulation.reports.suffix(20))")
        #expect(simulation.committed.member(named: simulation.nodes[original].nodeID)?.address != "n4:7000")
        #expect(try simulation.roles().leader == leader)
        // It stays a trouble for as long as the copy runs, and is forgotten then.
        let isCritical = {
            simulation.nodes[0..<3].contains {
                $0.replica?.troubles.contains {
                    $0.severity == .critical && $0.message.contains("two nodes are running")
                }
                    == true
            }
        }
        for _ in 0..<12 {
            simulation.run(forMilliseconds: 5000)
            #expect(isCritical())
        }
        simulation.kill(3)
        simulation.run(forMilliseconds: 45_000)
        #expect(!isCritical())
    }
}
