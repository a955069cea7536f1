import Links
import Members
import PeerProtocol
import Raft

// Executes the decisions of `Enrollment` and `Reminders`.
extension Replica {
    /// The address at which the members reach this node.
    public var memberAddress: String {
        raft.configuration.member(of: identity.instance).map(addressBook.address) ?? discovery.address
    }

    /// Takes the next step of the join under way.
    func enroll(_ step: Enrollment.Step, now: Instant) {
        guard let address = membership.current?.enrollment?.address else { return }
        switch step {
        case .pause:
            membership.current?.step = .pausing(until: now.advanced(byMilliseconds: Enrollment.pauseMilliseconds))
        case .check(let check, let node): send(.joinCheck(check), to: node, at: address, .dial(membership.beginDial()))
        case .invite(let node):
            discovery.noteInvitationSent()
            let invitation = Invitation(address: memberAddress, recipientTerm: node.term, isMember: false)
            send(.invite(invitation), to: node.sender.instance, at: address, .invite(membership.beginDial()))
        case .add(let node):
            releaseChecks.forget(node.instance)
            membership.current?.step = .dialled(node)
        case .reject(let code, let message): refuseChange(code, message, now: now)
        }
    }

    /// Notifies a node that has a member's ID and address, but a cluster of its own.
    func remindIfMember(_ member: Member, _ node: PeerHeader, now: Instant) {
        guard raft.isFormed, !discovery.standing.isWithdrawn else { return }
        let unconfirmed = raft.configuration.voters.filter {
            !raft.isLeader && $0.instance != identity.instance && links[$0.instance]?.condition(now: now) == nil
        }
        let requests = membership.reminders.requests(
            for: node, at: member, of: raft.configuration, address: memberAddress, unconfirmed: unconfirmed,
            membership.healer.sightings, now: now)
        for request in requests { send(request, to: node.sender.instance, at: address(of: member), .reminder) }
    }
}
