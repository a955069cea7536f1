import Compaction
import Links
import Raft
import Simulation
import StateMachine
import Testing

@testable import Replica

@Suite struct SnapshotTransferTests {
    /// A follower whose disk hangs still answers, that it has no more than before. It must not be sent the same chunk without a pause.
    @Test func whoTakesNothingIsNotSentTheSameAgainAtOnce() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        let replica = try simulation.replica(leader)
        let follower = try simulation.replica(followers[0]).identity
        let member = try #require(replica.raft.configuration.member(of: follower.instance))
        let stored = Snapshots.Stored(
            position: LogPosition(index: replica.raft.commitIndex, term: replica.raft.currentTerm), path: "data/none",
            size: 300, checksum: 1)
        #expect(!replica.isCompactionUrgent)
        _ = replica.snapshotTransfers.begin(stored, to: member.number, now: simulation.now)
        #expect(replica.isCompactionUrgent)
        var number: UInt64 { replica.snapshotTransfers.all[0].number }
        let header = PeerHeader(
            clusterID: replica.raft.clusterID, sender: follower, recipient: replica.identity.instance,
            term: replica.raft.currentTerm)
        func answer(_ offset: UInt64) {
            replica.receiveSnapshotAnswer(
                .received(offset: offset), header: header, member: member.number, transfer: number, now: simulation.now)
        }
        func send(_ offset: UInt64, count: Int) {
            let read = SnapshotRead(
                path: stored.path, offset: offset, count: count, member: member.number, transfer: number)
            replica.snapshotRead(read, [UInt8](repeating: 0, count: count), now: simulation.now)
        }
        answer(0)
        #expect(replica.snapshotTransfers.all[0].isReading, "the question is answered: the first chunk is due")
        send(0, count: 100)
        answer(0)
        let pause = simulation.now.advanced(byMilliseconds: replica.settings.raft.heartbeatIntervalMilliseconds)
        #expect(replica.snapshotTransfers.all[0].pauseEnd == pause && !replica.snapshotTransfers.all[0].isReading)
        replica.driveSnapshotTransfers(now: pause)
        #expect(
            replica.snapshotTransfers.all[0].pauseEnd == .never && replica.snapshotTransfers.all[0].chunkEnds.isEmpty)
        answer(0)
        #expect(replica.snapshotTransfers.all[0].isReading)
        send(0, count: 100)
        answer(100)
        #expect(replica.snapshotTransfers.all[0].isReading, "what is taken is followed at once")
    }

    @Test("A partly received snapshot suspends pacing only until the node has caught up from the log")
    func abandonedTransfer() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        let replica = try simulation.replica(followers[0])
        let position = LogPosition(index: replica.stateMachine.lastApplied + 3, term: replica.raft.currentTerm)
        replica.receiver.key = SnapshotReceiver.Key(position: position, size: 300, checksum: 1)
        replica.receiver.hasFile = true
        #expect(replica.isCompactionUrgent)
        for number in 0..<3 { try simulation.put("key-\(number)", "value", at: leader) }
        try simulation.wait { replica.stateMachine.lastApplied >= position.index }
        #expect(replica.receiver.hasFile && !replica.isCompactionUrgent)
    }

    /// Its term is the new leader's by then, and may not be durable.
    @Test func aDeposedLeaderSendsNoChunk() throws {
        let simulation = try Simulation.formed()
        let replica = try simulation.replica(try simulation.roles().followers[0])
        let member = try #require(replica.raft.configuration.members.first { $0.instance != replica.identity.instance })
        let stored = Snapshots.Stored(
            position: LogPosition(index: 1, term: 1), path: "data/none", size: 300, checksum: 1)
        replica.snapshots.replaceNewest(by: stored)
        replica.startSnapshotTransfers(to: [member.number], now: simulation.now)
        #expect(replica.snapshotTransfers.all.count == 1)
        #expect(!replica.effects.contains { if case .send(_, _, .bulk, _) = $0 { true } else { false } })
    }
}
