import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing

struct CommitNoticeTests {
    @Test("A follower that serves reads applies an append without waiting for a regular heartbeat")
    func promptCommit() throws {
        let simulation = try Simulation.formed()
        let (leader, followers) = try simulation.roles()
        _ = try simulation.get("key", at: followers[0])
        let step = SessionEntry(inputHeap: nil, outputHeap: [0x68], outputFS: nil, code: [])
        for _ in 0..<5 {
            _ = try simulation.ask(
                .write(.session(SessionCommand([0x61], .append(step, expecting: .anything)))), at: leader)
            simulation.run(forMilliseconds: 5)
            #expect(
                try simulation.replica(followers[0]).stateMachine.lastApplied
                    == simulation.replica(leader).raft.commitIndex)
        }
    }
}
