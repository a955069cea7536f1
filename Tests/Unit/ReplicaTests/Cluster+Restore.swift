import Bytes
import DataFiles
import Raft
import Replica
import StateMachine

@testable import Simulation

extension Simulation {
    /// Replaces a node's directory as `raftctl restore` does.
    func restore(_ backup: StateMachine, at place: Int) {
        loseDisk(of: place)
        let node = nodes[place]
        let format = FormatFile(
            nodeID: node.nodeID, instance: random.nextID(), clusterID: random.nextID(), diskFormat: .newest)
        let member = Member(number: 1, nodeID: node.nodeID, address: node.address, instance: format.instance)
        let position = LogPosition(index: backup.lastApplied + 1_000, term: backup.position.term + 1)
        let configuration = Configuration(clusterID: format.clusterID, members: [member])
        var writer = SnapshotWriter(id: 1, backup.rebased(to: position, configuration: configuration))
        while let operations = writer.next() { node.disk.perform(operations) }
        var log = SegmentedLog(clusterID: format.clusterID, settings: settings.replica.log)
        node.disk.perform(log.reset(to: position, commitIndex: position.index))
        node.disk.perform(MetaFile.operations(for: HardState(currentTerm: position.term, votedFor: nil)))
        node.disk.perform(format.operations())
    }

    /// Replaces a node's directory as `raftd recover` does.
    func forceRecovery(of place: Int) throws {
        kill(place)
        restore(try readDirectory(of: nodes[place], try openDirectory(of: nodes[place])).stateOfWholeLog(), at: place)
    }
}
