import Bytes
import Diagnostics
import Members
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Members that lose their disks and form a cluster of their own.
@Suite struct SecondClusterTests {
    enum Flags: CaseIterable {
        case neither, joinCompanion, joinMember, allPeers, firstPeers, peersAndJoin
    }

    @Test(.slow, arguments: [1, 6, 28] as [UInt64]) func someWipedMinoritiesStop(seed: UInt64) throws { try wipe(seed) }

    @Test(.extended, arguments: 0..<72 as Range<UInt64>) func manyWipedMinoritiesStop(seed: UInt64) throws {
        try wipe(seed)
    }

    /// Nodes that were added to the first one, and a key.
    private static func cluster(_ count: Int, of machines: Int? = nil, seed: UInt64 = 1) throws -> Simulation {
        let simulation = try Simulation.loneNodes(machines ?? count, seed: seed)
        for place in 1..<count { try simulation.change(.join(simulation.nodes[place]), at: 0) }
        try simulation.awaitMembers(simulation.nodes.prefix(count).map(\.nodeID), at: count - 1)
        try simulation.put("key", "value", at: 0)
        simulation.run(forMilliseconds: 2_000)
        return simulation
    }

    /// Each 36 consecutive seeds give two of five nodes every pair of flags.
    private func wipe(_ seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let simulation = try Self.cluster(5, seed: seed)
        let places = Array(0..<5).shuffled(using: &random)
        // With the first three in --peers, two of them are a majority of their list.
        let wiped = seed / 36 % 2 == 0 ? Array([0, 1, 2].shuffled(using: &random).prefix(2)) : Array(places.prefix(2))
        let real = places.filter { !wiped.contains($0) }
        let flags = [Flags.allCases[Int(seed % 6)], Flags.allCases[Int(seed / 6 % 6)]]
        let scene = "seed \(seed), \(wiped) with \(flags)"
        simulation.separate(wiped, from: real)
        for place in wiped { simulation.loseDisk(of: place) }
        for (place, flag) in zip(wiped, flags) {
            let companion = simulation.nodes[wiped[0] + wiped[1] - place]
            Self.set(flag, of: simulation.nodes[place], companion, simulation.nodes[real[0]], simulation)
            simulation.start(place)
        }
        simulation.run(forMilliseconds: UInt64.random(in: 400...6_000, using: &random))
        let writes = wiped.map { simulation.submit(.put("own-\($0)", "value"), to: $0) }
        simulation.run(forMilliseconds: 300)

        // The real cluster reaches one of them, which is cut off from the other, and may have restarted.
        simulation.network.heal()
        simulation.network.isolate(wiped[1])
        if Bool.random(using: &random) { simulation.restart(wiped[0]) }
        simulation.run(forMilliseconds: 8_000)
        #expect(try !simulation.serves(wiped[0]), "\(scene)")
        let isCompanion = try simulation.clusterID(wiped[0]) == simulation.clusterID(wiped[1])
        simulation.network.heal()
        simulation.separate([wiped[1]], from: real)
        if Bool.random(using: &random) { simulation.restart(wiped[0]) }
        simulation.run(forMilliseconds: 3_000)
        if isCompanion, try simulation.clusterID(wiped[1]) != .none, simulation.isSuspended(wiped[0]) {
            #expect(try !simulation.serves(wiped[1]), "\(scene)")
        }
        simulation.network.heal()
        simulation.run(forMilliseconds: 8_000)
        for (place, write) in zip(wiped, writes) {
            #expect(try !simulation.serves(place), "\(scene)")
            guard case .outcome? = simulation.answers[write] else { continue }
            simulation.kill(place)
            #expect(try simulation.hasOnDisk("own-\(place)", at: place), "\(scene)")
        }
        for place in wiped {
            try simulation.rejoin(place, through: real[0])
        }
        try simulation.awaitMembers(simulation.nodes.map(\.nodeID), at: wiped[0])
        for place in places { #expect(try simulation.get("key", at: place) == "value", "\(scene)") }
    }

    private static func set(
        _ flags: Flags, of node: SimulatedNode, _ companion: SimulatedNode, _ member: SimulatedNode,
        _ simulation: Simulation
    ) {
        let listed = simulation.nodes.prefix(flags == .firstPeers ? 3 : 5).filter { $0 !== node }
        if [.allPeers, .firstPeers, .peersAndJoin].contains(flags) {
            node.peers = listed.map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
        }
        if [.joinCompanion, .joinMember, .peersAndJoin].contains(flags) {
            node.joinSettings = JoinSettings(
                target: (flags == .joinMember ? member : companion).address, asLearner: false)
        }
    }

    /// The first node founds a second cluster, and the last one joins it.
    private static func formSecondCluster(in simulation: Simulation, real: [Int]) throws {
        let last = simulation.nodes.count - 1
        simulation.separate([0, last], from: real)
        for place in [0, last] { simulation.loseDisk(of: place) }
        simulation.nodes[last].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        for place in [0, last] { simulation.start(place) }
        try simulation.awaitMembers(["n1", "n\(last + 1)"], at: last)
    }

    @Test(.slow) func aNewNodeThatHasJoinedTheSecondClusterStopsToo() throws {
        let simulation = try Self.cluster(3, of: 4)
        try Self.formSecondCluster(in: simulation, real: [1, 2])
        simulation.network.heal()
        try simulation.wait { simulation.isSuspended(0) && simulation.isSuspended(3) }
        #expect(try simulation.get("key", at: 1) == "value")
        for place in 0...1 { #expect(try simulation.problems(at: place).hasPrefix("n1 is in a second cluster")) }
    }

    /// The founder of the second cluster finds its companion's name in the real one.
    @Test(.slow) func theSecondClusterNeverStopsTheRealOne() throws {
        let simulation = try Self.cluster(5)
        try Self.formSecondCluster(in: simulation, real: [1, 2, 3])
        simulation.network.heal()
        simulation.separate([0], from: [1, 2, 3])
        try simulation.rejoin(4, through: 1)
        simulation.run(forMilliseconds: 20_000)
        #expect(!(1...4).contains(where: simulation.isSuspended))
        #expect(try simulation.get("key", at: 4) == "value")
    }

    /// The operator has moved a machine without removing it from the larger cluster.
    @Test(.slow) func aClusterThatAMemberHasMovedToIsLeftAlone() throws {
        let simulation = try Self.cluster(4, of: 5)
        try simulation.put("key", "other", at: 4)
        simulation.separate([3], from: [0, 1, 2])
        simulation.loseDisk(of: 3)
        simulation.nodes[3].joinSettings = JoinSettings(target: simulation.nodes[4].address, asLearner: false)
        simulation.start(3)
        try simulation.awaitMembers(["n4", "n5"], at: 3)
        simulation.network.heal()
        simulation.run(forMilliseconds: 20_000)
        #expect(try simulation.get("key", at: 3) == "other")
    }

    /// nomad 3837: an empty node of another cluster has got the name and address of a member that is down.
    @Test(.slow) func aNodeThatWaitsForAnotherClusterIsNoEmptyDisk() throws {
        let simulation = try Self.cluster(3, of: 5)
        simulation.nodes[4].nodeID = "n3"
        simulation.loseDisk(of: 4)
        simulation.start(4)
        try simulation.change(.join(simulation.nodes[4], asLearner: true), at: 3)
        simulation.crash(4)
        simulation.loseDisk(of: 2)
        simulation.nodes[2].joinSettings = JoinSettings(target: simulation.nodes[3].address, asLearner: true)
        simulation.start(2)
        simulation.run(forMilliseconds: 3_000)
        #expect(try simulation.problems(at: 0).contains("n3 is empty, and is joining or forming another cluster"))
    }

    @Test func onlyAClusterThatWasFormedOnEmptyDisksCanBeASecondOne() {
        var random = SeededRandom(seed: 1)
        let (own, id) = (random.nextID(), random.nextID())
        let claimed = (1...3).map { PeerSpecification(nodeID: "n\($0)", address: "n\($0):1") }
        func isSecond(_ id: ClusterID) -> Bool {
            Configuration(clusterID: id, members: [Member(number: 1, nodeID: "n1", address: "n1:1", instance: own)])
                .isSecondCluster(at: own, of: claimed)
        }
        #expect(isSecond(id.markedAsFounded) && !isSecond(id))
    }

    /// nats-server 2792: all nodes restart, and those with empty disks come first. They list only each other.
    @Test(.slow) func aMajorityOfEmptyDisksIsStoppedByTheOthers() throws {
        let count = 5
        let simulation = try Self.cluster(count)
        let wiped = 0...(count / 2)
        for node in simulation.nodes { simulation.crash(node.place) }
        for place in wiped {
            simulation.wipe(place)
            Self.set(.firstPeers, of: simulation.nodes[place], simulation.nodes[0], simulation.nodes[0], simulation)
            simulation.start(place)
        }
        try simulation.wait { wiped.allSatisfy(simulation.isReady) }
        for place in wiped.count..<count { simulation.start(place) }
        try simulation.wait { wiped.allSatisfy(simulation.isSuspended) }
        #expect(try simulation.hasOnDisk("key", at: wiped.count) && !simulation.isSuspended(wiped.count))
    }

    @Test(.slow, arguments: [3, 5]) func aMajorityOfEmptyDisksWaitsForItsListedPeers(count: Int) throws {
        let simulation = try Self.cluster(count)
        let wiped = 0...(count / 2)
        for node in simulation.nodes { simulation.crash(node.place) }
        for place in wiped {
            simulation.wipe(place)
            Self.set(.allPeers, of: simulation.nodes[place], simulation.nodes[0], simulation.nodes[0], simulation)
            simulation.start(place)
        }
        simulation.run(forMilliseconds: 20_000)
        for place in wiped { #expect(try !simulation.serves(place)) }
        simulation.start(count - 1)
        try simulation.wait { wiped.allSatisfy { simulation.reason($0).contains("raftctl replace") } }
    }

    enum Absence: CaseIterable { case down, downAndAlone, cutOff }

    @Test(.slow, arguments: Absence.allCases, [false, true])
    func aRemovedMemberLeavesAnUnrelatedNamesakeAlone(absence: Absence, hasData: Bool) throws {
        let simulation = try Self.cluster(3)
        if absence == .cutOff { simulation.network.isolate(2) } else { simulation.crash(2) }
        try simulation.change(.leave(nodeID: "n3"), at: 0)
        try simulation.change(.leave(nodeID: "n2"), at: 0)
        simulation.run(forMilliseconds: 61_000)
        simulation.loseDisk(of: 1)
        simulation.start(1)
        try simulation.wait { simulation.isReady(1) }
        if hasData { try simulation.put("key", "unrelated", at: 1) }
        let boot = simulation.nodes[1].boot
        if absence == .downAndAlone { simulation.crash(0) }
        simulation.network.heal()
        simulation.start(2)
        simulation.run(forMilliseconds: 30_000)
        #expect(simulation.isReady(1) && simulation.nodes[1].boot == boot)
        #expect(simulation.reason(2).contains("was removed") == (absence != .downAndAlone))
    }

    @Test(.slow) func theLastMemberStopsAWipedOneAfterTheOtherHasDied() throws {
        let simulation = try Self.cluster(3)
        simulation.crash(2)
        simulation.loseDisk(of: 1)
        simulation.run(forMilliseconds: 10_000)
        simulation.start(1)
        try simulation.wait { simulation.reason(1).contains("raftctl replace n2") }
    }

    @Test func joinOverridesTheInvitationOfAClusterThatIsGone() throws {
        let simulation = try Self.cluster(2, of: 3)
        try simulation.put("key", "recovered", at: 2)
        simulation.loseDisk(of: 0)
        simulation.start(0)
        try simulation.wait { simulation.reason(0).contains("raftctl replace n1") }
        simulation.crash(1)
        simulation.nodes[0].joinSettings = JoinSettings(target: simulation.nodes[2].address, asLearner: false)
        simulation.restart(0)
        try simulation.awaitMembers(["n1", "n3"], at: 0)
        #expect(try simulation.get("key", at: 0) == "recovered")
    }
}

extension Simulation {
    fileprivate func clusterID(_ place: Int) throws -> ClusterID { try replica(place).raft.clusterID }

    fileprivate func isSuspended(_ place: Int) -> Bool { reason(place).contains("is in a second cluster") }

    fileprivate func serves(_ place: Int) throws -> Bool {
        try isReady(place) || !ask(.get("key", .stale), at: place).isUnavailable
            || !ask(.put("late", "value"), at: place).isUnavailable
    }

    /// The operator's procedure.
    fileprivate func rejoin(_ place: Int, through member: Int) throws {
        loseDisk(of: place)
        nodes[place].peers = []
        nodes[place].joinSettings = JoinSettings(target: nodes[member].address, asLearner: false)
        try wait { isReady(member) }
        // The member must know the release of a node that has just joined.
        run(forMilliseconds: 300)
        try change(.replace(nodeID: nodes[place].nodeID, instance: .none), at: member)
        start(place)
        try wait { isReady(place) && nodes[place].replica?.status(now: now).isLearner == false }
    }

    /// True if the log of the node has the key, committed or not.
    fileprivate func hasOnDisk(_ key: String, at place: Int) throws -> Bool {
        start(place)
        let replica = try replica(place)
        var state = replica.stateMachine
        while let entry = replica.raft.log.entry(at: state.lastApplied + 1) { state.apply(entry) }
        return state.get(Array(key.utf8)) != nil
    }
}
