import Bytes
import Chunks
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

/// Clusters that replace lost disks after 10 s, and remove read replicas after 20 s.
@Suite struct HealingTests {
    private static func cluster(
        _ founders: Int = 3, of nodes: Int? = nil, seed: UInt64 = 1,
        change: (inout SimulationSettings) -> Void = { _ in }
    ) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = nodes ?? founders
        settings.founders = founders
        settings.replica.contents.inlineBytes = 0
        settings.replica.healing.replacementMilliseconds = 10_000
        settings.replica.healing.learnerExpiryMilliseconds = 20_000
        change(&settings)
        let simulation = try Simulation.formed(settings, seed: seed)
        simulation.run(forMilliseconds: 3_000)
        try simulation.put("key", "value", at: 0)
        return simulation
    }

    private static func withReadReplica() throws -> Simulation {
        let simulation = try cluster(of: 4)
        simulation.nodes[3].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: true)
        simulation.start(3)
        try simulation.wait { simulation.isReady(3) }
        simulation.run(forMilliseconds: 2_000)
        return simulation
    }

    // MARK: Empty disks

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func eachDiskIsReplacedInTurn(seed: UInt64) throws {
        let simulation = try Self.cluster(seed: seed)
        let writer = Writer(simulation)
        for place in [try simulation.roles().leader, 0, 1, 2] {
            simulation.emptyDisk(of: place)
            simulation.run(forMilliseconds: 4_500)
            let problems = try simulation.problems(at: (place + 1) % 3)
            #expect(problems.hasPrefix("n\(place + 1) has an empty disk; will be replaced in 6 s."), "\(problems)")
            simulation.run(forMilliseconds: 5_000)
            #expect(!simulation.isVoter(place) && simulation.committed.voters.count == 3)
            try simulation.wait { simulation.isVoter(place) }
        }
        writer.stop()
        try simulation.converge()
        try writer.check(at: 0)
        #expect(simulation.reports.count { $0.contains("replaced the lost disk") } == 4)
        #expect(simulation.reports.count { $0.contains("will be replaced in") } == 4)
        #expect(try simulation.removedDisks(at: 0).count == 4)
    }

    @Test(.slow) func withoutTheSettingTheStatusNamesTheCommand() throws {
        let simulation = try Self.cluster { $0.replica.healing = HealingSettings() }
        simulation.emptyDisk(of: 0)
        simulation.run(forMilliseconds: 120_000)
        #expect(try simulation.problems(at: 1).hasPrefix("n1 has an empty disk. Writes continue"))
        #expect(simulation.reports.contains { $0.contains("run raftctl replace n1, or set --replace-after") })
        #expect(!simulation.isVoter(0) && simulation.committed.voters.count == 3)
    }

    /// consul 5922 and 8118.
    @Test(.slow, arguments: [false, true]) func votersAreNeverRemovedForSilence(hasShownAnEmptyDisk: Bool) throws {
        let simulation = try Self.cluster(5)
        let members = simulation.committed
        if hasShownAnEmptyDisk {
            simulation.emptyDisk(of: 0)
            simulation.run(forMilliseconds: 8_000)
        }
        for place in 0...1 { simulation.crash(place) }
        simulation.run(forMilliseconds: 120_000)
        #expect(simulation.committed == members)
    }

    /// raft-autopilot 55, redpanda 13132.
    @Test(.slow) func twoOfFiveDisksAreReplacedOneAtATime() throws {
        let simulation = try Self.cluster(5)
        for place in 0...1 { simulation.emptyDisk(of: place) }
        var fewest = 5
        try simulation.wait {
            if simulation.leader != nil { fewest = min(fewest, simulation.committed.voters.count) }
            return simulation.isVoter(0) && simulation.isVoter(1)
        }
        #expect(fewest == 4 && simulation.committed.members.count == 5)
    }

    @Test(.slow) func theSecondDiskWaitsUntilTheFirstVotes() throws {
        let simulation = try Self.cluster(5)
        for place in 0...1 { simulation.emptyDisk(of: place) }
        try simulation.wait { simulation.committed.voters.count == 4 }
        simulation.network.losesRequest = { request, _, recipient in
            if case .appendEntries = request.body { recipient == 0 } else { false }
        }
        simulation.run(forMilliseconds: 30_000)
        #expect(try simulation.problems(at: 2).contains("n2 has an empty disk, and cannot be replaced yet: n1 must"))
        simulation.network.losesRequest = nil
        try simulation.wait { simulation.isVoter(0) && simulation.isVoter(1) }
    }

    @Test(.slow) func aDeadJoinerDoesNotBlockHealing() throws {
        let simulation = try Self.cluster(5)
        for place in 0...1 { simulation.emptyDisk(of: place) }
        try simulation.wait { simulation.committed.voters.count == 4 }
        simulation.crash(0)
        simulation.run(forMilliseconds: 20_000)
        #expect(simulation.isVoter(1), "\(simulation.troubles)")
        simulation.start(0)
        try simulation.wait { simulation.isVoter(0) }
    }

    @Test(.slow) func aWipedMemberRejectsRequestsAtOnce() throws {
        let simulation = try Self.cluster()
        simulation.emptyDisk(of: 0)
        simulation.run(forMilliseconds: 2_000)
        let requests = [.put("key", "new"), .get("key")].map { simulation.submit($0, to: 0) }
        simulation.run(forMilliseconds: 1)
        for id in requests { #expect("\(simulation.answers[id] as Any)".contains("raftctl replace n1")) }
    }

    @Test(.slow, arguments: 0..<3) func aMachineAtANewAddressIsNamedWithTheCommandThatAdmitsIt(place: Int) throws {
        let simulation = try Self.cluster()
        let (node, other) = (simulation.nodes[place], (place + 1) % 3)
        node.address = "elsewhere:7000"
        node.isAddressExplicit = true
        simulation.emptyDisk(of: place)
        simulation.run(forMilliseconds: 30_000)
        #expect(try simulation.problems(at: other).contains("with its ID is waiting at elsewhere:7000"))
        try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: other)
        try simulation.wait { simulation.isVoter(place) }
    }

    @Test(.slow) func aMajorityOfEmptyDisksNeedsAnOperator() throws {
        let simulation = try Self.cluster { $0.replica.healing.joinsPeers = true }
        simulation.crash(2)
        for place in 0...1 { simulation.loseDisk(of: place) }
        for place in 0...1 { simulation.start(place) }
        simulation.run(forMilliseconds: 10_000)
        simulation.start(2)
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.leader == nil)
        #expect(try simulation.problems(at: 2).hasPrefix("n1 and n2 have empty disks, and nothing is replaced"))
    }

    @Test(.slow) func aLeaderChangeDoesNotRestartTheDelay() throws {
        let simulation = try Self.cluster()
        let (leader, followers) = try simulation.roles()
        simulation.emptyDisk(of: followers[0])
        simulation.run(forMilliseconds: 7_000)
        try simulation.change(.transfer(to: simulation.nodes[followers[1]].nodeID), at: leader)
        simulation.run(forMilliseconds: 8_000)
        #expect(simulation.isVoter(followers[0]))
    }

    @Test(.slow) func aDiskThatIsWipedAgainAndAgainWaitsUntilItStays() throws {
        let simulation = try Self.cluster()
        let members = simulation.committed
        for _ in 0..<5 {
            simulation.emptyDisk(of: 0)
            simulation.run(forMilliseconds: 8_000)
        }
        #expect(simulation.committed == members)
        // Once more, between its admission and its promotion.
        try simulation.wait {
            simulation.nodes[0].replica.map { simulation.committed.isMember($0.identity.instance) } == true
        }
        simulation.emptyDisk(of: 0)
        try simulation.wait { simulation.isVoter(0) }
        #expect(try simulation.get("key", at: 0) == "value")
    }

    /// An empty node has the member's name and address, and the member runs elsewhere.
    @Test(.slow) func aDiskThatIsStillHeardIsNotReplaced() throws {
        let simulation = try Self.cluster(of: 4)
        let (member, twin) = (simulation.nodes[try simulation.roles().followers[0]], simulation.nodes[3])
        let members = simulation.committed
        (twin.nodeID, twin.address, member.address) = (member.nodeID, member.address, "elsewhere:7000")
        twin.joinSettings = JoinSettings(target: try #require(simulation.leader).address, asLearner: false)
        simulation.start(3)
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.committed == members)
    }

    @Test(.slow) func theLastCopyOfAHeapIsNeverGivenUp() throws {
        let simulation = try Self.cluster()
        let put = Operation.contents(.put(heap: [97], Manifest(), .none))
        let answer = try simulation.ask(.contents(.store([1, 2, 3], put, key: nil)), at: 0)
        #expect("\(answer)".contains("written"))
        try simulation.awaitEqualContents()
        let members = simulation.committed
        simulation.crash(0)
        for place in 1...2 {
            simulation.crash(place)
            simulation.spoil(simulation.nodes[place].disk.chunks, at: place, byRot: false)
        }
        simulation.wipe(0)
        simulation.startAll()
        simulation.run(forMilliseconds: 60_000)
        #expect(try simulation.problems(at: 1).contains("cannot be replaced yet: no majority of the voters is healthy"))
        #expect(simulation.committed == members && simulation.violation == nil)
    }

    /// rqlite 1293: each machine gets the address of the next one, and the last has lost its disk.
    @Test(.slow) func membersThatHaveExchangedAddressesMakeRoomForAnEmptyOne() throws {
        let simulation = try Self.cluster()
        let addresses = simulation.nodes.map(\.address)
        for node in simulation.nodes {
            simulation.crash(node.place)
            (node.address, node.isAddressExplicit) = (addresses[(node.place + 1) % 3], true)
            node.peers = addresses.filter { $0 != node.address }.map { PeerSpecification(nodeID: nil, address: $0) }
        }
        simulation.wipe(2)
        simulation.startAll()
        try simulation.wait { simulation.isReady(0) && simulation.isReady(1) }
        try simulation.change(.replace(nodeID: "n3", instance: .none), at: 0)
        try simulation.wait { simulation.isVoter(2) }
        #expect(simulation.committed.members.map(\.address) == simulation.nodes.map(\.address))
    }

    // MARK: Disks that return

    /// The volume was merely not mounted.
    @Test(.slow, arguments: [0, 70_000] as [UInt64]) func aReplacedDiskIsRejectedAndLeftIntact(pause: UInt64) throws {
        let simulation = try Self.cluster(of: 4)
        let (old, new) = (simulation.nodes[0], simulation.nodes[3])
        simulation.run(forMilliseconds: 500)
        simulation.crash(0)
        old.hasLostDisk = true
        (new.nodeID, new.address, old.address) = (old.nodeID, old.address, "unmounted:7000")
        new.joinSettings = JoinSettings(target: simulation.nodes[1].address, asLearner: false)
        simulation.start(3)
        try simulation.wait { simulation.isVoter(3) }
        simulation.run(forMilliseconds: pause)
        simulation.crash(3)
        (old.address, new.address) = (new.address, old.address)
        let members = simulation.committed
        simulation.start(0)
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.reason(0).contains("was removed from cluster"))
        #expect(try simulation.problems(at: 1).hasPrefix("n1 is running on a disk that was replaced"))
        #expect(try simulation.ask(.get("key", .stale), at: 0).isUnavailable)
        #expect(try simulation.replica(0).stateMachine.get(Array("key".utf8)) != nil)
        #expect(simulation.committed == members)
    }

    // MARK: Leaving and joining

    /// KAFKA-19850.
    @Test(.slow, arguments: [3_000, 9_900, 10_050, 10_400, 11_000] as [UInt64]) func aLeaveWins(after delay: UInt64)
        throws
    {
        let simulation = try Self.cluster(4) {
            $0.replica.healing.joinsPeers = true
            $0.replica.snapshotEntries = 5
        }
        simulation.emptyDisk(of: 3)
        simulation.run(forMilliseconds: delay)
        try simulation.change(.leave(nodeID: "n4"), at: 0)
        simulation.run(forMilliseconds: 20_000)
        for place in 0...3 { simulation.restart(place) }
        simulation.run(forMilliseconds: 30_000)
        #expect(simulation.committed.members.map(\.name) == ["n1", "n2", "n3"])
    }

    @Test(.slow, arguments: [false, true]) func newNodesJoinTheirPeers(startsTogether: Bool) throws {
        var settings = SimulationSettings()
        (settings.nodes, settings.founders) = (5, 3)
        settings.replica.healing.joinsPeers = true
        let simulation = Simulation(settings, seed: 1)
        simulation.startAll()
        if !startsTogether { simulation.run(forMilliseconds: 5_000) }
        for node in simulation.nodes.suffix(2) {
            node.peers = simulation.nodes.prefix(3).map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) }
            simulation.start(node.place)
        }
        try simulation.awaitVoters(["n1", "n2", "n3", "n4", "n5"])
    }

    // MARK: Read replicas

    @Test(.slow) func aDeadReadReplicaExpiresAndThenServesNothing() throws {
        let simulation = try Self.withReadReplica()
        simulation.crash(3)
        simulation.run(forMilliseconds: 15_000)
        #expect(try simulation.problems(at: 0).hasPrefix("the read replica n4 is unreachable; will be removed in"))
        try simulation.wait { simulation.committed.members.count == 3 }
        simulation.run(forMilliseconds: 70_000)
        #expect(simulation.reports.count { $0.contains("removed the read replica n4 automatically") } == 1)
        simulation.restart(0)
        #expect(try simulation.removedDisks(at: 0) == ["n4"])

        simulation.start(3)
        try simulation.wait { simulation.reason(3).contains("was removed") }
        #expect(try simulation.ask(.get("key", .stale), at: 3).isUnavailable)
        try simulation.change(.join(simulation.nodes[3], asLearner: true), at: 1)
        try simulation.wait { simulation.isReady(3) }
        #expect(try simulation.removedDisks(at: 3).isEmpty)
    }

    /// vault 16919: it responds to nothing but the request for its report.
    @Test(.slow) func aReadReplicaThatIsLoadingIsNotDead() throws {
        let simulation = try Self.withReadReplica()
        simulation.network.losesRequest = { _, sender, recipient in sender == 3 || recipient == 3 }
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.committed.members.count == 4)
    }

    @Test(.slow) func aLearnerThatIsToBePromotedNeverExpires() throws {
        let simulation = try Self.withReadReplica()
        simulation.crash(3)
        try simulation.change(.join(simulation.nodes[3]), at: 0)
        simulation.run(forMilliseconds: 60_000)
        #expect(simulation.committed.members.count == 4)
    }

    @Test(.slow) func aWipedReadReplicaStaysOne() throws {
        let simulation = try Self.withReadReplica()
        simulation.emptyDisk(of: 3)
        try simulation.wait { simulation.isReady(3) }
        simulation.run(forMilliseconds: 30_000)
        #expect(simulation.committed.members.count == 4 && simulation.committed.voters.count == 3)
    }
}

extension Simulation {
    fileprivate func emptyDisk(of place: Int) {
        loseDisk(of: place)
        start(place)
    }

    fileprivate func isVoter(_ place: Int) -> Bool {
        nodes[place].replica.map { committed.isVoter($0.identity.instance) } ?? false
    }

    fileprivate func removedDisks(at place: Int) throws -> [String] {
        let status = try replica(place).status(now: now)
        return status.removedDisks.outside(status.configuration).map(\.identity.nodeID)
    }
}
