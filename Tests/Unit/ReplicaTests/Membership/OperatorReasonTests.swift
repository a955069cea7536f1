import Bytes
import Diagnostics
import Formation
import Links
import PeerProtocol
import Raft
import Simulation
import StateMachine
import Testing
import Tiers

@testable import Replica

/// What an operator is told when something does not work.
@Suite struct OperatorReasonTests {
    private func reports(_ effects: [Effect]) -> [String] {
        effects.compactMap { if case .report(let report) = $0 { report.message } else { nil } }
    }

    /// The others go on sending to where it was: nothing there tells why. So it tells them at once if its operator said where it is.
    @Test(arguments: [true, false])
    func aNodeThatWasMovedTellsTheOthers(isExplicit: Bool) throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        try simulation.put("key", "value", at: leader)
        simulation.run(forMilliseconds: 500)
        let node = simulation.nodes[followers[0]]
        let (identity, cluster) = (try simulation.replica(node.place).identity, simulation.committed.clusterID)
        simulation.kill(node.place)
        let formation = Formation(
            identity: identity, address: "elsewhere:7000", isAddressExplicit: isExplicit, peers: [])
        let settings = simulation.settings.replica
        let start = try ReplicaStart.recover(
            identity: identity, formation: formation, cluster: cluster, image: node.disk, settings: settings.log)
        let moved = Replica(start, settings: settings, boot: 99, seed: 1, now: simulation.now)
        let told = moved.flush(now: simulation.now, wallClock: 0).compactMap { effect in
            if case .send(let request, let address, .control, .search) = effect, case .hello(let hello) = request.body {
                hello.address == "elsewhere:7000" ? address : nil
            } else {
                nil
            }
        }
        #expect(Set(told).isSuperset(of: simulation.nodes.map(\.address)) == isExplicit, "\(told)")
        let reason = moved.status(now: simulation.now).reason
        #expect(reason.contains("expect this node at \(node.address), but it is at elsewhere:7000") == isExplicit)
    }

    @Test(.slow) func aTimeoutAtAFollowerBlamesNoHealthyMember() throws {
        let simulation = try Simulation.formed()
        simulation.run(forMilliseconds: 5000)
        let (leader, followers) = try simulation.roles()
        for place in followers {
            let reason = try simulation.replica(place).unavailability(now: simulation.now)
            #expect(reason.hasSuffix("; \(simulation.nodes[leader].nodeID) reachable"), "\(reason)")
            #expect(!reason.contains("unreachable"), "\(reason)")
        }
    }

    @Test func messagesOfManyOtherClustersDoNotFillTheLog() throws {
        let simulation = try Simulation.formed()
        let replica = try #require(simulation.leader?.replica)
        var random = SeededRandom(seed: 1)
        func told(after milliseconds: UInt64, _ cluster: ClusterID) -> Int {
            let now = simulation.now.advanced(byMilliseconds: milliseconds)
            let header = PeerHeader(
                clusterID: cluster, sender: Identity(nodeID: "x", instance: random.nextID()),
                recipient: replica.identity.instance, term: 1)
            replica.receive(.peerRequest(PeerRequest(header: header, body: .readIndex), token: 1), now: now)
            return reports(replica.flush(now: now, wallClock: 0)).count { $0.contains("which belongs to cluster") }
        }
        let (one, other): (ClusterID, ClusterID) = (random.nextID(), random.nextID())
        #expect(told(after: 0, one) == 1)
        #expect(told(after: 10, other) == 0)
        #expect(told(after: 70_000, one) == 0, "it was told of already")
        #expect(told(after: 70_010, other) == 1)
        #expect(told(after: 70_020, one) == 0)
    }

    /// Whoever asks at a follower hears the leader's reason: the follower only knows that it has waited.
    @Test(.slow) func theLeadersReasonComesFirst() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        // Nodes wait longer for what operators ask than the operators do.
        simulation.network.settings.timeoutMicroseconds = 15_000_000
        simulation.network.losesRequest = { request, _, _ in
            guard case .appendEntries(let append) = request.body else { return false }
            return append.entries.contains { $0.kind == .configuration }
        }
        let name = simulation.nodes[followers[1]].nodeID
        let refusal = try simulation.refusal(of: .leave(nodeID: name), at: followers[0])
        #expect(refusal.code == .timeout, "\(refusal)")
        #expect(refusal.message.contains("the outcome is unknown"), "\(refusal)")
        #expect(try simulation.roles().leader == leader)
    }

    /// And when the leader keeps silent, it is named.
    @Test(.slow) func aLeaderThatDoesNotAnswerIsNamed() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        simulation.network.losesRequest = { request, _, _ in
            switch request.body {
            case .appendEntries, .administer: true
            default: false
            }
        }
        let name = simulation.nodes[followers[1]].nodeID
        let refusal = try simulation.refusal(of: .leave(nodeID: name), at: followers[0])
        #expect(refusal.code == .timeout, "\(refusal)")
        #expect(refusal.message.contains("\(simulation.nodes[leader].nodeID)"), "\(refusal)")
    }
}
