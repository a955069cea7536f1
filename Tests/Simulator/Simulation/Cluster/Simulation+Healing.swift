import Raft
import Replica
import StateMachine

/// The automatic removals that the checks have seen. Never iterated.
struct ObservedHealing {
    /// The instances that were permanent learners in a committed configuration.
    var readReplicas: Set<InstanceID> = []
    var removed: Set<InstanceID> = []
}

extension Simulation {
    /// A leader may remove only a disk that is lost, or that of a read replica.
    func checkRemovedDisks(of replica: Replica) {
        guard !settings.hasSeveralClusters else { return }
        for disk in replica.stateMachine.removedDisks.outside(.none).map(\.identity) {
            guard observedHealing.removed.insert(disk.instance).inserted else { continue }
            if lostDisks[disk.instance] != nil
                || nodes.contains(where: { $0.hasLostDisk && $0.instance == disk.instance })
            {
                counters.add(.diskReplaced)
            } else if observedHealing.readReplicas.contains(disk.instance) {
                counters.add(.learnerExpired)
            } else {
                fail(Violation("a leader has decided to remove the intact disk of the voter \(disk)"))
            }
        }
    }
}
