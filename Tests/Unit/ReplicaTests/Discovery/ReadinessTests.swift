import DataFiles
import Diagnostics
import Links
import Members
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine
import Testing
import Tiers

@testable import Replica
@testable import Simulation

/// The results of clients' requests, for each reason why a node is not ready (docs/reference/cluster.md).
@Suite struct ReadinessTests {
    /// The raw value is part of the reason in `/readyz`.
    enum Reason: String, CaseIterable {
        case forming = "a new cluster forms only when"
        case joining = "to join its cluster"
        case replacing = "raftctl replace"
        case provisional = "serves nothing until it has joined"
        case renamed = "--node-id"
        case checking = "is asking its listed peers"
        case apart = "counts n3 as a member"
        case stray = "Each cluster accepts writes"
        case restarting = "is restarting"
        case removed = "was removed"
        case suspended = "suspended"
        case stopping = "shutting down"
        case leaderless = "no leader"
        case obstructed = "refused"
        case lostEntries = "has lost entries"
        case lagging = "is catching up"
        case justStarted = "does not know the commit index"
        case unpublished = "has not reported its release"
        case unpromoted = "membership: not a voter yet"
        case diskFull = "disk: "
        case uncompacted = "compaction: "
        case corrupt = "replica-hash: "

        /// The requests that may succeed. All others must fail.
        var served: Set<Request> {
            switch self {
            case .forming, .joining, .replacing, .provisional, .renamed, .checking, .apart, .restarting, .removed,
                .suspended, .stopping:
                []
            case .leaderless, .obstructed: [.staleRead]
            case .lostEntries, .lagging, .justStarted, .diskFull: [.staleRead, .write]
            case .stray, .unpublished, .unpromoted, .uncompacted: [.staleRead, .read, .write]
            case .corrupt: [.write]
            }
        }
    }

    enum Request { case staleRead, read, write }

    @Test(.slow, arguments: Reason.allCases) func aNodeThatIsNotReadyGivesNoWrongResult(reason: Reason) throws {
        let simulation = try Simulation.loneNodes(3)
        if ![.forming, .joining, .provisional, .restarting, .stray].contains(reason) {
            for place in 1...2 { try simulation.change(.join(simulation.nodes[place]), at: 0) }
            try simulation.awaitMembers(["n1", "n2", "n3"], at: 2)
        }
        try simulation.put("key", "value", at: 0)
        simulation.run(forMilliseconds: 500)
        try cause(reason, at: simulation.nodes[2], in: simulation)
        try simulation.wait {
            failures(of: simulation.nodes[2], at: simulation.now).contains { $0.contains(reason.rawValue) }
                && !simulation.nodes[2].isFlushScheduled
        }
        let ids = [.get("key", .stale), .get("key"), .put("new", "value")].map { simulation.submit($0, to: 2) }
        try simulation.wait { ids.allSatisfy { simulation.answers[$0] != nil } }
        let served = zip([Request.staleRead, .read, .write], ids).filter { _, id in
            if case .failed? = simulation.answers[id] { false } else { true }
        }
        #expect(Set(served.map(\.0)) == reason.served)
        // It has a cluster of its own.
        guard reason != .stray else { return }
        if reason.served.contains(.write) { #expect(try simulation.get("new", at: 0) == "value") }
        if case .value(let read)? = simulation.answers[ids[1]] { #expect(read?.value == Array("value".utf8)) }
    }

    /// A new check of `/readyz` needs a ``Reason``.
    @Test func theReasonsCoverEveryCheck() throws {
        let simulation = try Simulation.formed()
        let state = NodeState(status: try simulation.replica(0).status(now: simulation.now), clientAddress: nil)
        let uncovered = state.checks.map(\.name).filter { name in
            !Reason.allCases.contains { $0.rawValue.hasPrefix("\(name): ") }
        }
        // All reasons without a prefix belong to this one.
        #expect(uncovered == ["leader"])
    }

    /// The failed checks of `/readyz`.
    private func failures(of node: SimulatedNode, at now: Instant) -> [String] {
        guard let replica = node.replica else { return [] }
        let state = NodeState(
            status: replica.status(now: now), clientAddress: nil, diskTrouble: replica.storageTrouble,
            compactionTrouble: replica.snapshotTrouble, comparison: replica.comparisonStatus)
        return state.checks.compactMap { check in check.failure.map { "\(check.name): \($0)" } }
    }

    private func cause(_ reason: Reason, at node: SimulatedNode, in simulation: Simulation) throws {
        func loseEntries() {
            simulation.network.losesRequest = { request, _, recipient in
                if case .appendEntries = request.body { recipient == 2 } else { false }
            }
        }
        switch reason {
        case .forming, .joining, .provisional:
            if reason == .provisional { simulation.kill(2) } else { simulation.loseDisk(of: 2) }
            node.peers = reason == .forming ? [PeerSpecification(nodeID: nil, address: "absent:1")] : []
            if reason != .forming { node.joinSettings = JoinSettings(target: "absent:1", asLearner: false) }
        case .replacing:
            simulation.loseDisk(of: 2)
            node.peers = nil
        case .renamed:
            simulation.kill(2)
            simulation.rename(2, to: "db3")
        case .checking, .apart:
            try simulation.forceRecovery(of: 2)
            node.peers = nil
        case .stray:
            try simulation.put("own", "value", at: 2)
            simulation.kill(2)
            node.joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
        case .restarting:
            node.diskHangsUntil = simulation.now.advanced(byMilliseconds: 5_000)
            let request = Input.administer(.join(node), id: 1, arrival: simulation.now)
            simulation.deliver(request, to: 0, boot: simulation.nodes[0].boot)
        case .removed: try simulation.change(.leave(nodeID: "n3"), at: 0)
        case .suspended:
            simulation.kill(2)
            node.disk.perform(SuspensionFile.operations)
        case .stopping: node.replica?.prepareToStop(now: simulation.now)
        case .leaderless: for place in 0...1 { simulation.kill(place) }
        case .obstructed: for channel in [Channel.read, .propose] { simulation.network.refuse(channel, from: 2) }
        case .lostEntries:
            let older = (disk: node.disk, promises: node.promises)
            try simulation.put("other", "value", at: 2)
            simulation.run(forMilliseconds: 100)
            simulation.kill(2)
            (node.disk, node.promises) = older
            loseEntries()
        case .lagging:
            loseEntries()
            try simulation.put("other", "value", at: 0)
        case .justStarted:
            simulation.kill(2)
            simulation.network.losesRequest = { request, _, _ in request.body == .readIndex }
        case .diskFull:
            node.hasNoSpace = true
            for _ in 0..<300 { try simulation.put("other", String(repeating: "v", count: 500), at: 0) }
        case .uncompacted: node.replica?.refuseSnapshot("there is no space")
        case .corrupt: try simulation.corrupt(2)
        case .unpublished, .unpromoted:
            try simulation.change(.leave(nodeID: "n3"), at: 0)
            simulation.loseDisk(of: 2)
            node.joinSettings = JoinSettings(target: simulation.nodes[0].address, asLearner: false)
            guard reason == .unpublished else { break }
            simulation.network.losesRequest = { [unowned simulation] request, _, _ in
                if case .propose = request.body { !simulation.reason(2).contains(reason.rawValue) } else { false }
            }
        }
        simulation.start(2)
    }
}
