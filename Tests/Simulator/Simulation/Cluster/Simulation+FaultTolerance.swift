import Raft
import Replica

// A status that promises to tolerate N losses is checked against the simulated machines: after the loss of any N
// members, a majority must be left, and with it every acknowledged entry and chunk.

/// The checks' view of one node's promises.
struct ObservedTolerance {
    /// Its fault tolerance after its last turn as leader.
    var promised: Int = 0
    /// The reason why its promise is false, and the first and the last time that it was.
    var breach: (reason: String, since: Instant, last: Instant)?
}

extension Simulation {
    /// Checks a leader's promise as soon as it changes. A leader cannot know of a fault at once, so all voters count,
    /// with what they had before any fault.
    func checkCopies(promisedBy node: SimulatedNode, _ replica: Replica) {
        let promised: Int = replica.raft.isLeader ? replica.faultTolerance(now: node.clock.local(now)) : 0
        defer { node.observedTolerance.promised = promised }
        guard promised > 0, promised != node.observedTolerance.promised,
            replica.raft.configurationIndex >= lastConfiguration.index
        else { return }
        let disks: [SimulatedNode?] = replica.raft.configuration.voters.compactMap(\.instance).map { instance in
            nodes.first { $0.instance == instance }
        }
        guard let reason = dataAtRisk(on: disks, losing: promised) else { return }
        fail(Violation("\(node.nodeID) promises to tolerate \(promised) losses, but \(reason)"))
    }

    /// Checks a promise that any node shows. It has settled once the node has had time to notice that it is false.
    func checkSettledPromise(_ promised: Int, of node: SimulatedNode, _ replica: Replica) {
        guard promised > 0, let reason = breach(of: promised, replica.raft) else {
            return node.observedTolerance.breach = nil
        }
        var since: Instant = now
        if let earlier = node.observedTolerance.breach, earlier.reason == reason,
            now.milliseconds(since: earlier.last) <= 1_000
        {
            since = earlier.since
        }
        node.observedTolerance.breach = (reason, since, now)
        let elapsed: UInt64 = now.milliseconds(since: since)
        // A distant member is silent four round trips later.
        let distance: UInt64 = 4 * nodes.reduce(0) { max($0, $1.isRunning ? $1.roundTrip.milliseconds : 0) }
        guard elapsed >= 3 * settings.replica.raft.electionTimeoutMaxMilliseconds + 1_500 + distance else { return }
        fail(Violation("\(node.nodeID) has promised to tolerate \(promised) losses for \(elapsed) ms, but \(reason)"))
    }

    /// The reason why the cluster would not survive so many losses now; `nil` if it would.
    private func breach(of promised: Int, _ raft: Raft) -> String? {
        // A node without a leader has the promise from the reports of other members.
        let followed: SimulatedNode? = nodes.first { $0.instance != nil && $0.instance == raft.leader?.instance }
        guard let leader = followed ?? self.leader else { return "there is no leader" }
        let configuration: Configuration = leader.replica?.raft.configuration ?? raft.configuration
        let working: [SimulatedNode] = nodes.filter { node in
            // A throttled process is paused most of the time, but still answers every heartbeat.
            let hasJustRun =
                now.milliseconds(since: node.resumedAt) <= settings.replica.raft.heartbeatIntervalMilliseconds
            guard let replica = node.replica, !node.isPaused || hasJustRun else { return false }
            return configuration.voters.contains { $0.instance == node.instance }
                && replica.storageState != .full && replica.corruptionReason == nil
                && !network.isCut(from: node.place, to: leader.place)
                && !network.isCut(from: leader.place, to: node.place)
        }
        guard working.count - promised >= configuration.quorum else {
            return "only \(working.map(\.nodeID)) of \(configuration.voters.count) voters work"
        }
        return dataAtRisk(on: working, losing: promised)
    }

    /// Names acknowledged data that no more than `losses` of the disks hold. What a fault has secretly taken counts as
    /// held, and so does everything on a disk that is gone (`nil`).
    private func dataAtRisk(on disks: [SimulatedNode?], losing losses: Int) -> String? {
        let logs: Int = disks.count { node in
            node.map { max($0.durableLog.end, $0.forgottenLog?.end ?? 0) >= acknowledgedIndex } ?? true
        }
        if logs <= losses { return "only \(logs) voters have all acknowledged entries" }
        for id in observedPacks.current.subtracting(observedPacks.lost).union(model.contents.owed.keys).sorted() {
            let copies: Int = disks.count { node in
                node.map { $0.disk.holds(id) || $0.observedChunks.spoilt.contains(id) } ?? true
            }
            if copies <= losses { return "only \(copies) voters have chunk \(id)" }
        }
        return nil
    }
}
