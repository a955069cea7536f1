import Compaction
import Links
import PeerProtocol
import Raft
import StateMachine
import Testing

@testable import Replica
@testable import Simulation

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
        let header = PeerHeader(
            clusterID: replica.raft.clusterID, sender: follower, recipient: replica.identity.instance,
            term: replica.raft.currentTerm)
        func view(at now: Instant) -> SnapshotSender.View {
            SnapshotSender.View(isLeader: true, members: replica.raft.configuration, now: now)
        }
        var sender = SnapshotSender(replica.settings)
        /// The read that follows the response, if there is one.
        func answer(_ offset: UInt64) -> SnapshotRead? {
            _ = sender.takeOutputs()
            let number = sender.transfers[0].number
            sender.received(.received(offset: offset), header: header, transfer: number, view(at: simulation.now))
            guard case .read(let read)? = sender.takeOutputs().first else { return nil }
            return read
        }
        let bytes = [UInt8](repeating: 0, count: 100)

        sender.begin(stored, to: member.number, view(at: simulation.now))
        sender.chunkRead(try #require(answer(0), "the first chunk is due"), bytes, view(at: simulation.now))
        #expect(answer(0) == nil)
        let pause = simulation.now.advanced(byMilliseconds: replica.settings.raft.heartbeatIntervalMilliseconds)
        #expect(sender.deadline == pause)
        sender.tick(view(at: pause))
        guard case .send(let question, _, _)? = sender.takeOutputs().first else { throw Violation("no question") }
        #expect(question.bytes.isEmpty && question.offset == 0 && sender.deadline > pause)
        sender.chunkRead(try #require(answer(0)), bytes, view(at: pause))
        let next = try #require(sender.takeOutputs().last)
        guard case .read(let read) = next else { throw Violation("the next chunk is not read ahead") }
        sender.chunkRead(read, bytes, view(at: pause))
        #expect(answer(100) == nil && sender.deadline > pause, "an accepted chunk causes no pause")

        #expect(!replica.isCompactionUrgent)
        replica.sender = sender
        #expect(replica.isCompactionUrgent)
    }

    @Test("A partly received snapshot suspends pacing only until the node has caught up from the log")
    func abandonedTransfer() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        let replica = try simulation.replica(followers[0])
        let position = LogPosition(index: replica.stateMachine.lastApplied + 3, term: replica.raft.currentTerm)
        try simulation.sendFirstChunk([0], of: position, to: followers[0])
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
        #expect(replica.sender.transfers.count == 1)
        #expect(!replica.effects.contains { if case .send(_, _, .bulk, _) = $0 { true } else { false } })
    }
}

extension Simulation {
    /// Puts the beginning of a snapshot on a follower's disk, as if its leader had sent it.
    func sendFirstChunk(_ bytes: [UInt8], of position: LogPosition, to follower: Int) throws {
        let replica = try replica(follower)
        let header = try self.replica(roles().leader).raft.header(for: replica.identity.instance)
        let chunk = InstallSnapshot(position: position, size: 300, checksum: 1, offset: 0, bytes: bytes)
        let request = SnapshotReceiver.Request(chunk: chunk, header: header, token: 0)
        replica.receiver.receive(request, replica.raft, hasSpace: true)
        replica.receiver.jobDone()
        for case .disk(let operations) in replica.receiver.takeOutputs() { nodes[follower].disk.perform(operations) }
        try #require(replica.receiver.offset == UInt64(bytes.count))
    }
}

extension Replica {
    func refuseSnapshot(_ reason: String) {
        receiver.fail(reason, lacksSpace: false, lastApplied: stateMachine.lastApplied)
    }
}
