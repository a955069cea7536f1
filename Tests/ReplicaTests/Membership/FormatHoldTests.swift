import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// `--max-format`: no directory and no log gets a newer format while a member holds it back.
@Suite struct FormatHoldTests {
    private typealias Format = FormatFile.LogContents

    /// A cluster whose founders hold `format`, with one more machine that can join.
    private func cluster(of founders: Int, heldAt format: Format) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = founders + 1
        settings.founders = founders
        settings.publishesAttributes = true
        let simulation = Simulation(settings, seed: 1)
        for node in simulation.nodes.prefix(founders) { node.maxFormat = format }
        simulation.nodes[founders].joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        simulation.startAll()
        simulation.run(forMilliseconds: 5000)
        return simulation
    }

    /// Restarts a node, and lets the cluster react.
    private func restart(_ place: Int, in simulation: Simulation, maxFormat: Format = .newest) {
        simulation.kill(place)
        simulation.nodes[place].maxFormat = maxFormat
        simulation.start(place)
        simulation.run(forMilliseconds: 5000)
    }

    private func directoryFormat(of node: SimulatedNode) throws -> Format {
        try FormatFile.decode(try #require(try ReplacedFile.contents(of: FormatFile.path, in: node.disk))).logContents
    }

    /// Expects the format in the directory and the state of every running node.
    private func expect(_ format: Format, in simulation: Simulation, _ location: SourceLocation = #_sourceLocation)
        throws
    {
        #expect(simulation.violation == nil, sourceLocation: location)
        for node in simulation.nodes where node.replica != nil {
            #expect(try directoryFormat(of: node) == format, "\(node.nodeID)", sourceLocation: location)
            #expect(node.replica?.stateMachine.logContents == format, "\(node.nodeID)", sourceLocation: location)
        }
    }

    @Test(.slow, arguments: [FormatFile.LogContents.backups, .format8])
    func oneMemberHoldsTheFormatForAll(format: FormatFile.LogContents) throws {
        let simulation: Simulation = try cluster(of: 3, heldAt: format)
        for place in 0..<2 {
            restart(place, in: simulation)
            try expect(format, in: simulation)
        }
        let status: ReplicaStatus = try simulation.replica(0).status(now: simulation.now)
        #expect(status.heldFormat == nil && status.upgradeNeed == nil)
        #expect(status.formatHold?.contains("held at \(format.rawValue) by --max-format") == true)
        #expect(status.formatHold?.contains("on \(simulation.nodes[2].nodeID).") == true)
        #expect(simulation.nodes.allSatisfy { $0.replica?.troubles.isEmpty ?? true })

        simulation.kill(2)
        restart(0, in: simulation)
        try expect(format, in: simulation)

        restart(2, in: simulation)
        try expect(.newest, in: simulation)
        #expect(try simulation.replica(0).status(now: simulation.now).formatHold == nil)
    }

    @Test(.slow) func aRequestThatNeedsANewerFormatNamesTheSetting() throws {
        let simulation: Simulation = try cluster(of: 3, heldAt: .upgrades)
        restart(0, in: simulation)
        try expect(.upgrades, in: simulation)
        for place in 0..<3 {
            let answer: Answer = try simulation.ask(.write(.expireSessions), at: place)
            #expect(answer.isUnavailable)
            #expect("\(answer)".contains("needs disk format 7, but the disk format is held at 6 by --max-format"))
        }
        for place in 1..<3 { restart(place, in: simulation, maxFormat: .backups) }
        try expect(.backups, in: simulation)
        #expect(try !simulation.ask(.write(.expireSessions), at: 0).isUnavailable)
        #expect(try !simulation.replica(0).mayLog(format: .format8))
    }

    /// The new node replays the time when the founder was alone.
    @Test(.slow, arguments: [1, 3], [FormatFile.LogContents.backups, .format8])
    func aNodeWithoutTheSettingJoinsInTheHeldFormat(founders: Int, format: FormatFile.LogContents) throws {
        let simulation: Simulation = try cluster(of: founders, heldAt: format)
        simulation.start(founders)
        simulation.run(forMilliseconds: 10_000)
        try #require(simulation.committed.members.count == founders + 1)
        try expect(format, in: simulation)
    }

    @Test(.slow, arguments: [FormatFile.LogContents.backups, .format8])
    func aPreviousReleaseCanJoinAHeldCluster(format: FormatFile.LogContents) throws {
        let simulation: Simulation = try cluster(of: 3, heldAt: format)
        let node: SimulatedNode = simulation.nodes[3]
        node.version = format.firstRelease.description
        node.joinSettings = JoinSettings(target: "nowhere:1", asLearner: false)
        simulation.start(3)
        try simulation.change(.join(node, asLearner: false), at: 1)
    }

    @Test(.slow) func theSettingDoesNotLowerTheFormatOfACluster() throws {
        let simulation: Simulation = try cluster(of: 3, heldAt: .newest)
        simulation.nodes[3].maxFormat = .backups
        simulation.start(3)
        restart(0, in: simulation, maxFormat: .backups)
        try #require(simulation.committed.members.count == 4)
        try expect(.newest, in: simulation)
        let replica: Replica = try simulation.replica(1)
        #expect(replica.stateMachine.memberAttributes.allSatisfy { $0.version == Version.current })
    }

    @Test func aLoneNodeKeepsItsFormatUntilTheSettingIsRemoved() throws {
        let simulation: Simulation = try cluster(of: 1, heldAt: .backups)
        let node: SimulatedNode = simulation.nodes[0]
        restart(0, in: simulation, maxFormat: .backups)
        #expect(try directoryFormat(of: node) == .backups)
        restart(0, in: simulation)
        #expect(try directoryFormat(of: node) == .newest)
        restart(0, in: simulation, maxFormat: .backups)
        #expect(try directoryFormat(of: node) == .newest)
        #expect(node.replica?.heldFormat == nil)
    }
}
