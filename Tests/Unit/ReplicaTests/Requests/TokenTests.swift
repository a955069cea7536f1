import Members
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing
import Tiers

/// Changes of tokens while not all members know them.
@Suite struct TokenTests {
    private static let token = TokenCommand.create(
        name: [0x74], AccessToken.Secret(id: 1, digest: [UInt8](repeating: 7, count: 32)), .everything, expiresAt: nil,
        by: [])

    @Test func aJoiningNodeAdmitsNobodyBeforeItKnowsTheTokens() throws {
        var settings = SimulationSettings()
        (settings.nodes, settings.founders) = (2, 1)
        let simulation = try Simulation.formed(settings)
        simulation.nodes[1].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        simulation.start(1)
        #expect(try simulation.replica(1).tokenStanding(now: simulation.now) == .leaderless)
    }

    @Test(arguments: [1, 3])
    func tokensAreTakenEverywhere(nodes: Int) throws {
        let simulation = try Simulation.formed(nodes: nodes)
        for node in 0..<nodes {
            guard case .outcome(.token(let outcome)) = try simulation.ask(.write(.token(Self.token)), at: node) else {
                throw Violation("not created: \(simulation.troubles)")
            }
            switch outcome {
            case .created: #expect(node == 0)
            case .unchanged: #expect(node > 0)
            default: Issue.record("\(outcome)")
            }
        }
        let isClosed = { simulation.nodes.allSatisfy { $0.replica?.stateMachine.isClosed == true } }
        #expect(simulation.run(withinMilliseconds: 5000, until: isClosed), "\(simulation.troubles)")
    }

    /// A node that was cut off a moment ago must not go on for long as if nobody had made a token.
    @Test(.slow, arguments: 1...12 as ClosedRange<UInt64>)
    func nobodyJudgesByOldTokensOnceAChangeIsAcknowledged(seed: UInt64) throws {
        let simulation = try Simulation.formed(seed: seed)
        simulation.run(forMilliseconds: 2000)
        let followers = try simulation.roles().followers
        for node in simulation.nodes { _ = try simulation.get("key", at: node.place) }
        let isCut = seed.isMultiple(of: 2)
        if isCut { simulation.network.isolate(followers[0]) }
        let answer = try simulation.ask(.write(.token(Self.token)), at: followers[1])
        guard case .outcome(.token(.created)) = answer else { throw Violation("\(answer); \(simulation.troubles)") }
        for node in simulation.nodes {
            let replica = try simulation.replica(node.place)
            let standing = replica.tokenStanding(now: simulation.now)
            let isSafe = replica.stateMachine.isClosed || [.outdated, .lagging, .leaderless].contains(standing)
            #expect(isSafe, "\(node.nodeID) judges by old tokens; \(simulation.troubles)")
            #expect(isCut && node.place == followers[0] || replica.stateMachine.isClosed)
        }
    }
}
