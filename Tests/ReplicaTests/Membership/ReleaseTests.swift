import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// Programs of other releases: an entry that one of them misreads makes another state there, and nobody notices.
@Suite struct ReleaseTests {
    private static let token = Operation.token(
        .create(
            name: [0x74], AccessToken.Secret(id: 1, digest: [UInt8](repeating: 7, count: 32)), .everything,
            expiresAt: nil, by: []))

    /// The payload of an entry of an operation that no release has yet.
    private static let unknown = Command.payload(timestamp: 1, commandBytes: [2, 0, 0, 200, 1, 2, 3])

    // MARK: Older programs

    /// An upgraded node whose `FORMAT` an older program could still use.
    @Test(.slow) func nothingNewIsLoggedBeforeEveryDirectoryRefusesOlderPrograms() throws {
        var settings = SimulationSettings()
        let simulation = try Simulation.formed(settings)
        simulation.run(forMilliseconds: 2000)
        for node in simulation.nodes { simulation.kill(node.place) }
        for node in simulation.nodes {
            let format = try FormatFile.decode(
                try #require(try ReplacedFile.contents(of: FormatFile.path, in: node.disk)))
            let old = FormatFile(nodeID: format.nodeID, instance: format.instance, clusterID: format.clusterID)
            node.disk.perform(old.operations())
            // One that cannot write its `FORMAT` at first.
            node.hasNoSpace = node.place == 1
            simulation.start(node.place)
        }
        let ask = { try simulation.ask(.write(Self.token), at: 0) }
        simulation.run(forMilliseconds: 6000)
        let states = try simulation.nodes.map { try simulation.replica($0.place) }
        #expect(states[1].storage.diskFormat == .v2)
        #expect(states[0].stateMachine.memberAttributes.contains { $0.version == "0.12" })
        #expect(try ask().isUnavailable)
        #expect(states.allSatisfy { !$0.mayTimeFall })
        simulation.nodes[1].hasNoSpace = false
        let isUpgraded = { states.allSatisfy { $0.isUpgraded && $0.storage.diskFormat == .newest } }
        try #require(simulation.run(withinMilliseconds: 20_000, until: isUpgraded), "\(simulation.troubles)")
        guard case .outcome(.token(.created)) = try ask() else { throw Violation("\(simulation.troubles)") }
        #expect(
            states.allSatisfy { state in
                state.stateMachine.memberAttributes.allSatisfy { $0.version == Version.current }
            })
    }

    @Test(.slow, arguments: [false, true])
    func anOlderProgramIsRefusedAtTheJoin(asLearner: Bool) throws {
        let simulation = try Simulation.founded(by: 3, of: 4)
        simulation.run(forMilliseconds: 2000)
        let node = simulation.nodes[3]
        node.version = "0.2.9"
        node.joinSettings = JoinSettings(target: "nowhere:1", asLearner: false)
        simulation.start(3)
        let refusal = try simulation.refusal(of: .join(node, asLearner: asLearner), at: 1)
        #expect(
            refusal.code == .conflict && refusal.message.contains("0.2.9") && refusal.message.contains("0.7"),
            "\(refusal)")
        #expect(simulation.committed.members.count == 3)
        simulation.kill(3)
        node.version = Version.current
        simulation.start(3)
        try simulation.change(.join(node, asLearner: asLearner), at: 1)
    }

    /// The place of a lost disk is no way around.
    @Test func anOlderProgramGetsNoEmptyPlace() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        let node = simulation.nodes[followers[0]]
        simulation.kill(node.place)
        try simulation.change(.replace(nodeID: node.nodeID, instance: .none), at: leader)
        simulation.wipe(node.place)
        node.version = "0.1.0"
        simulation.start(node.place)
        let isTold = {
            (try? simulation.replica(leader))?.troubles.contains { $0.message.contains("runs raftd 0.1.0") } ?? false
        }
        try #require(simulation.run(withinMilliseconds: 10_000, until: isTold), "\(simulation.troubles)")
        #expect(simulation.committed.member(named: node.nodeID)?.instance == nil)
        simulation.kill(node.place)
        node.version = Version.current
        simulation.start(node.place)
        let isBound = { simulation.committed.member(named: node.nodeID)?.instance != nil }
        #expect(simulation.run(withinMilliseconds: 10_000, until: isBound), "\(simulation.troubles)")
    }

    // MARK: Later releases

    @Test func whatALaterReleaseForwardsDoesNotGetIntoTheLog() throws {
        let simulation = try Simulation.founded(by: 3, of: 3)
        simulation.run(forMilliseconds: 2000)
        let (leader, followers) = try simulation.roles()
        try simulation.replica(followers[0]).announce(clientAddress: nil, version: "99.0.0", maxValueSize: 1)
        let isKnown = { (try? simulation.replica(leader))?.isUniform == false }
        try #require(simulation.run(withinMilliseconds: 5000, until: isKnown), "\(simulation.troubles)")
        let replica = try simulation.replica(leader)
        let last = replica.raft.log.lastIndex
        let header = try simulation.replica(followers[0]).raft.header(for: replica.identity.instance)
        let propose = Propose(commands: [[2, 0, 0, 200, 1, 2, 3]])
        replica.receive(
            .peerRequest(PeerRequest(header: header, body: .propose(propose)), token: 1), now: simulation.now)
        let answers = replica.flush(now: simulation.now, wallClock: 0).compactMap { effect -> ProposeResponse? in
            if case .reply(let response, token: 1) = effect, case .propose(let answer) = response.body {
                answer
            } else {
                nil
            }
        }
        guard case .unavailable(let reason)? = answers.first?.results.first else { throw Violation("\(answers)") }
        #expect(reason.contains("upgrade it"), "\(reason)")
        #expect(replica.raft.log.lastIndex == last)
    }

    /// Whoever passed it over would serve another state than the rest.
    @Test func aNodeStopsAtAnEntryOfALaterRelease() throws {
        let simulation = try Simulation.formed()
        let replica = try simulation.replica(simulation.roles().leader)
        let next = replica.stateMachine.lastApplied + 1
        replica.apply([LogEntry(term: 1, index: next, kind: .command, payload: Self.unknown)], now: simulation.now)
        let stops = replica.flush(now: simulation.now, wallClock: 0).compactMap { effect -> String? in
            if case .stop(let message) = effect { message } else { nil }
        }
        #expect(stops.count == 1 && stops[0].contains("later release"), "\(stops)")
    }

    @Test func anEntryOfALaterReleaseIsToldFromOneThatIsMalformed() {
        var machine = StateMachine()
        machine.apply(LogEntry(term: 1, index: 1, kind: .command, payload: [1, 2, 3]))
        #expect(machine.unknownEntry == nil)
        machine.apply(LogEntry(term: 1, index: 2, kind: .command, payload: Self.unknown))
        #expect(machine.unknownEntry?.description.contains("later release") == true)
    }
}
