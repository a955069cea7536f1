import Testing

@testable import Raft

/// The proof that the next majority is alive, before the voters change.
@Suite struct QuorumProofTests {
    private func removing(_ number: Member.Number, from peer: Peer) throws -> Configuration {
        try peer.raft.configuration.removing(nodeID: "n\(number)")
    }

    @Test("Right after one of three has died, the other is not taken out: nothing changes, and the silent one is named")
    func refuses() throws {
        var peer = settledLeader()
        // Member 2 has just died, and nobody has noticed.
        let ready = peer.step(.reconfigure(try removing(3, from: peer)))
        #expect(ready.entries.map(\.kind) == [.noop])
        #expect(peer.acknowledge(2, by: 3).reconfiguration == nil)
        #expect(peer.raft.commitIndex == 2, "the cluster goes on meanwhile")
        peer.wait(500)
        let verdict = peer.answer(.heartbeat(HeartbeatResponse(round: 1, isAccepted: true)), by: 3, term: 1)
        #expect(verdict.reconfiguration == .unproven(silent: [EngineCluster.member(2)]))
        #expect(verdict.entries.isEmpty)
        #expect(peer.raft.configuration.members.count == 3)
        #expect(peer.raft.isLeader && peer.raft.canReconfigure)
    }

    @Test("The dead one is taken out as soon as those that remain have confirmed")
    func removesTheDead() throws {
        var peer = settledLeader()
        peer.step(.reconfigure(try removing(2, from: peer)))
        let ready = peer.acknowledge(2, by: 3)
        #expect(ready.reconfiguration == .appended(LogPosition(index: 3, term: 1)))
        #expect(peer.raft.configuration.members.map(\.number) == [1, 3])
    }

    @Test("What was durable before the request proves nothing")
    func oldAnswers() throws {
        var peer = settledLeader()
        peer.step(.propose([Array("x".utf8)]))
        for member in [2, 3] as [Member.Number] { peer.acknowledge(2, by: member) }
        peer.step(.reconfigure(try removing(3, from: peer)))
        #expect(peer.acknowledge(2, by: 2).reconfiguration == nil)
        #expect(peer.acknowledge(3, by: 2).reconfiguration != nil)
    }

    @Test("A leader that leaves does not prove anything for those that stay")
    func leaderDoesNotCount() throws {
        var peer = settledLeader(size: 4)
        peer.step(.reconfigure(try removing(1, from: peer)))
        #expect(peer.acknowledge(2, by: 2).reconfiguration == nil)
        #expect(peer.acknowledge(2, by: 4).reconfiguration != nil)
    }

    @Test("A learner must confirm its own promotion, whoever else has")
    func learner() throws {
        var peer = settledLeader()
        let newcomer = EngineNode.identity(4)
        let wider = try peer.raft.configuration.adding(
            nodeID: newcomer.nodeID, address: "n4:1", instance: newcomer.instance, asLearner: false)
        peer.step(.reconfigure(try #require(wider)))
        for member in [2, 3, 4] as [Member.Number] { peer.acknowledge(2, by: member) }
        peer.wait(100)
        #expect(peer.step(.tick).entries.map(\.kind) == [.noop])
        for member in [2, 3] as [Member.Number] { #expect(peer.acknowledge(3, by: member).reconfiguration == nil) }
        #expect(peer.acknowledge(3, by: 4).reconfiguration != nil)
        #expect(peer.raft.configuration[4]?.isLearner == false)
    }

    @Test("A transfer ends the proof, and so does the end of the leadership")
    func ends() throws {
        var peer = settledLeader()
        peer.step(.reconfigure(try removing(3, from: peer)))
        peer.step(.transfer(to: 2))
        #expect(!peer.raft.isProvingQuorum)

        var deposed = settledLeader()
        deposed.step(.reconfigure(try removing(3, from: deposed)))
        deposed.append(after: LogPosition(index: 1, term: 1), term: 2)
        #expect(!deposed.raft.isProvingQuorum)
    }
}
