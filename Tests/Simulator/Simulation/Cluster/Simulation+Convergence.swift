import Raft
import Replica
import ReplicaTypes
import StateMachine

// Liveness: the progress that a cluster must make once nothing fails any more.

extension Simulation {
    /// The nodes that the leader counts among the members; none while nobody leads.
    public var members: [SimulatedNode] {
        let members = leader?.replica?.raft.configuration.members ?? []
        return nodes.filter { node in members.contains { $0.address == node.address } }
    }

    /// False while the leader's configuration has an old address of a running member, which ``members`` then omits.
    var knowsAllAddresses: Bool {
        let configuration = leader?.replica?.raft.configuration
        return nodes.allSatisfy { node in
            guard node.isRunning, let member = node.instance.flatMap({ configuration?.member(of: $0) }) else {
                return true
            }
            return member.address == node.address
        }
    }

    /// True if all members run, follow one leader, have applied its whole log, and report no trouble with their disks.
    public var hasConverged: Bool {
        guard let leader, let replica = leader.replica else { return false }
        let last = replica.raft.log.lastIndex
        return members.allSatisfy { node in
            guard let other = node.replica else { return false }
            return other.stateMachine.lastApplied == last && other.raft.log.lastIndex == last
                && other.raft.leader == replica.identity && other.storageTrouble == nil && other.snapshotTrouble == nil
        }
    }

    /// Ends all faults, starts all nodes and lets the cluster come together; a write and a read at every member must succeed then, and
    /// all members must hold the same.
    public func converge(withinMilliseconds limit: UInt64 = 30_000, isIdle: () -> Bool = { true }) throws(Violation) {
        endFaults()
        startAll()
        try awaitConvergence(withinMilliseconds: limit, isIdle: isIdle)
        try checkProgress()
        try awaitConvergence(withinMilliseconds: limit, isIdle: isIdle)
        for node in members {
            guard let replica = node.replica else { continue }
            try compareState(node, replica)
            try compareResources(node, replica.stateMachine)
            try checkChunkStore(node, replica)
        }
    }

    func endFaults() {
        network.heal()
        network.settings = NetworkSettings()
        network.losesRequest = nil
        network.losesAnswer = nil
        for node in nodes {
            node.diskMicroseconds = nil
            node.hasNoSpace = false
            node.crashesAfterTurn = false
            node.failsNextSync = false
            resume(node.place)
            // Who was asked to end does so now, not while it is being asked for its last words.
            if node.endsWhenQuiet { kill(node.place) }
        }
    }

    private func awaitConvergence(withinMilliseconds limit: UInt64, isIdle: () -> Bool) throws(Violation) {
        let hasConverged = run(withinMilliseconds: limit) { isIdle() && self.hasConverged }
        if let violation { throw violation }
        guard hasConverged else {
            throw Violation("the cluster has not come together in \(limit) ms without faults: \(states)")
        }
    }

    /// Progress: every member takes a write and a linearizable read. Some are refused at first: leadership may be on its way to another,
    /// and a disk that was full is asked again after eight seconds at the latest.
    private func checkProgress() throws(Violation) {
        let places = members.map(\.place)
        for place in places {
            let key = Array("last words of n\(place + 1)".utf8)
            try retry(.write(.put(key: key, value: key, condition: .none)), at: place)
            try retry(.read(.get(key: key), .linearizable), at: place)
        }
    }

    private func retry(_ body: ClientRequest.Body, at place: Int) throws(Violation) {
        var last: Answer?
        for _ in 0..<60 {
            last = nil
            var isAnswered = false
            ask(body, at: place) { (last, isAnswered) = ($0, true) }
            let isInTime = run(withinMilliseconds: 10_000) { isAnswered }
            if let violation { throw violation }
            guard isInTime else { throw Violation("\(nodes[place].nodeID) does not answer \(body): \(states)") }
            switch last {
            case .outcome, .value: return
            default: run(forMilliseconds: 200)
            }
        }
        throw Violation(
            "without faults \(nodes[place].nodeID) answers \(body) with \(last.map { "\($0)" } ?? "nothing")")
    }

    /// The state of every node in one line, for messages.
    public var states: String {
        nodes.map { node in
            guard let raft = node.replica?.raft else {
                return
                    "\(node.nodeID) is \(node.hasLostDisk ? "out" : "down")\(node.stopMessage.map { " (\($0))" } ?? "")"
            }
            return
                "\(node.nodeID) \(raft.role) term \(raft.currentTerm) log \(raft.log.lastPosition) commit \(raft.commitIndex)"
        }.joined(separator: "; ")
    }
}
