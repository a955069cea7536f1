import Links
import PeerProtocol
import Raft
import ReplicaTypes
import StateMachine

// The time that a lease has left. Only the leader knows it, so other nodes ask there.
extension Replica {
    func askLeaseTime(of token: UInt64, for request: ClientRequest.ID, now: Instant) {
        if raft.isLeader { return answer(.leaseTime(leases.milliseconds(leftOf: token, now: now)), to: request) }
        guard let leader = raft.leader, let address = address(of: leader.instance) else {
            return answer(.failed(.unavailable(reason: unavailability(now: now))), to: request)
        }
        let question = PeerRequest(header: raft.header(for: leader.instance), body: .leaseTime(token))
        effects.append(.send(question, to: address, .read, .leaseTime(request)))
    }

    func tellLeaseTime(of lease: UInt64, to header: PeerHeader, token: UInt64, now: Instant) {
        reply(
            raft.isLeader ? .leaseTime(leases.milliseconds(leftOf: lease, now: now)) : .readIndex(.notLeader),
            to: header, token: token)
    }
}
