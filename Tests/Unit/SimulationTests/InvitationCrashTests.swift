import DataFiles
import PeerProtocol
import Raft
import Replica
import Testing
import Tiers

@testable import Simulation

/// Every crash point between a node's acceptance of an invitation and its start as an empty node.
@Suite struct InvitationCrashTests {
    @Test(.slow) func aCrashLeavesTheNodeAloneOrJoining() throws {
        var settings = SimulationSettings()
        settings.nodes = 2
        settings.hasSeveralClusters = true
        let simulation = Simulation(settings, seed: 1)
        for node in simulation.nodes { node.peers = [] }
        simulation.startAll()
        simulation.run(forMilliseconds: 2_000)
        let node = simulation.nodes[1]
        let alone = try #require(node.replica?.raft)
        let inviter = try #require(simulation.nodes[0].replica?.raft.clusterID)
        var disk = node.disk
        node.disk.recording = []
        simulation.administer(.join(nodeID: node.nodeID, address: node.address, asLearner: false), at: 0)
        try #require(simulation.run(withinMilliseconds: 5_000) { node.boot == 2 })

        let newcomer = FormatFile(nodeID: node.nodeID, instance: InstanceID(high: 1, low: 2), clusterID: .none)
        var outcomes: Set<ClusterID> = []
        for operation in try #require(node.disk.recording) {
            disk.perform(operation)
            for state in disk.crashStates(.everyByte) {
                let found = try DirectoryStart(
                    on: disk.crashed(in: state), newcomer: newcomer, settings: settings.replica.log)
                let place = Comment(rawValue: "after \(operation.summary): \(disk.describe(state))")
                outcomes.insert(found.format.clusterID)
                if found.format.instance == alone.identity.instance {
                    #expect(found.format.clusterID == alone.clusterID, place)
                    #expect(found.start.log.lastPosition == alone.log.lastPosition, place)
                    #expect(found.start.hardState == alone.hardState, place)
                } else {
                    #expect(found.format.formerClusterID == inviter && found.format.invitation != nil, place)
                    #expect(found.start.log.lastPosition == .zero && found.start.hardState == .initial, place)
                }
            }
        }
        #expect(outcomes == [alone.clusterID, .none])
    }
}
