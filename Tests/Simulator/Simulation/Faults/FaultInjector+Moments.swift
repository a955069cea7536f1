import Raft
import Replica

// Faults that wait for the moment at which they hurt.

extension FaultInjector {
    // MARK: A disk that forgets

    /// Ends all other trouble, has the disk of a follower forget what it syncs in the next while, and lets nothing else happen until the
    /// node is level again: more than one forgetful disk with its leader alive is not promised to be harmless.
    func forget(at place: Int, after milliseconds: UInt64) {
        simulation.endFaults()
        simulation.startAll()
        isForgetting = true
        poll(withinMilliseconds: 3_000, until: { [self] in isCalm(around: place) }) { [self] in
            let image = simulation.nodes[place].disk.newestSegment
            simulation.after(milliseconds: milliseconds) { [self] _ in lose(since: image, at: place) }
        }
    }

    /// True if a leader is heard by all, and the node follows it, with the log that it has.
    private func isCalm(around place: Int) -> Bool {
        guard let leader = simulation.leader?.replica?.raft, leader.canReconfigure,
            let raft = simulation.nodes[place].replica?.raft, operators.mayLoseDisk(of: place)
        else { return false }
        let isFollowed = simulation.nodes.allSatisfy { node in
            node.replica?.raft.leader == leader.identity
                || leader.configuration.members.allSatisfy { $0.instance != node.instance }
        }
        return !raft.isLeader && isFollowed && raft.log.lastIndex + 20 > leader.log.lastIndex
    }

    private func lose(since image: SimulatedDisk.Segment?, at place: Int) {
        let node = simulation.nodes[place]
        guard !isStopped, let image, isCalm(around: place), let leader = simulation.leader?.replica?.raft else {
            return isForgetting = false
        }
        let held = node.durableLog
        simulation.crash(place)
        guard node.disk.restore(image) else {
            simulation.start(place)
            return isForgetting = false
        }
        note(.forgetfulDisk(place), "\(Fault.forgetfulDisk(place))")
        node.forgottenLog = held
        simulation.spoil(node.disk.chunks.filter { !image.chunks.contains($0) }, at: place, byRot: false)
        simulation.start(place)
        let committed = leader.commitIndex
        // Acknowledgements of all that it held may still be on their way.
        poll(
            withinMilliseconds: 10_000,
            until: { node.durableLog.end >= held.end && node.replica?.raft.commitIndex ?? 0 >= committed },
            then: { [self] in
                node.forgottenLog = nil
                isForgetting = false
            })
    }

    /// Does something once a condition holds; forgets about it, and lets other faults happen again, when it does not come to that.
    private func poll(withinMilliseconds limit: UInt64, until isDue: @escaping () -> Bool, then: @escaping () -> Void) {
        if isDue() { return then() }
        guard limit > 0 else { return isForgetting = false }
        simulation.after(milliseconds: 10) { [self] _ in
            poll(withinMilliseconds: limit - 10, until: isDue, then: then)
        }
    }

    // MARK: A death between proof and commit

    /// Cuts the power of the node that waits for a change of the voters.
    func votersChanged() {
        guard let (place, milliseconds) = crashAtVoterChange, simulation.nodes[place].isRunning else { return }
        crashAtVoterChange = nil
        note(.deathInChange(place), "\(Fault.deathInChange(place))")
        simulation.crash(place)
        simulation.after(milliseconds: milliseconds) { [self] _ in start(place) }
    }
}
