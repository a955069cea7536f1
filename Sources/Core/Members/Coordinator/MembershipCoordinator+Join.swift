import Diagnostics
import Links
import PeerProtocol
public import Raft

// Joins. `Enrollment` decides the exchange with the new node, and one entry of the log then adds it.
extension MembershipCoordinator {
    /// Asks the node at the address for its identity: a new member must be reachable there, and have the given ID.
    func beginJoin(of nodeID: String, at address: String, asLearner: Bool, _ view: View) {
        if nodeID == view.identity.nodeID, view.members.member(of: view.identity.instance)?.address == address {
            current?.step = .dialled(view.identity)
            return
        }
        let leader = PeerSpecification(nodeID: view.identity.nodeID, address: ownAddress(view))
        current?.enrollment = Enrollment(nodeID: nodeID, address: address, asLearner: asLearner, leader: leader)
        dial(address)
    }

    func dial(_ address: String) { outputs.append(.hello(discovery.hello(to: address), .dial(beginDial()))) }

    /// Makes the current change wait for a response, and returns the number of the request.
    private func beginDial() -> UInt64 {
        lastDial += 1
        current?.step = .dialling(lastDial)
        return lastDial
    }

    func dialAnswered(_ number: UInt64, _ response: PeerResponse, _ view: View) {
        guard let change = current, change.step == .dialling(number) else { return }
        if let step = current?.enrollment?.answered(response, members: view.members) { return enroll(step, view) }
        if case .replace(let name, response.header.sender.instance, _) = change.request {
            return refuseLiveDisk(of: name, view)
        }
        releases.forget(response.header.sender.instance)
        current?.step = .dialled(response.header.sender)
    }

    func dialFailed(_ number: UInt64, _ failure: SendFailure, _ view: View) {
        guard current?.step == .dialling(number) else { return }
        if let step = current?.enrollment?.failed(failure.reason, members: view.members) { return enroll(step, view) }
        current?.step = .dialled(nil)
    }

    private func enroll(_ step: Enrollment.Step, _ view: View) {
        guard let address = current?.enrollment?.address else { return }
        switch step {
        case .pause: current?.step = .pausing(until: view.now.advanced(byMilliseconds: Enrollment.pauseMilliseconds))
        case .check(let check, let node):
            outputs.append(.send(.joinCheck(check), to: node, at: address, .dial(beginDial())))
        case .invite(let node):
            discovery.noteInvitationSent()
            let invitation = Invitation(address: ownAddress(view), recipientTerm: node.term, isMember: false)
            outputs.append(.send(.invite(invitation), to: node.sender.instance, at: address, .invite(beginDial())))
        case .add(let node):
            releases.forget(node.instance)
            current?.step = .dialled(node)
        case .reject(let code, let message): refuseChange(code, message, view)
        }
    }

    func add(_ identity: Identity, at address: String, asLearner: Bool, _ view: View) {
        do throws(MembershipError) {
            let next = try view.members.adding(
                nodeID: identity.nodeID, address: address, instance: identity.instance, asLearner: asLearner)
            guard let next else { return endChange(.done, view) }
            report(.info, "adding \(identity) at \(address) as a member, at index \(view.raft.log.lastIndex + 1)")
            reconfigure(to: next)
        } catch {
            refuseChange(.conflict, error.description, view)
        }
    }

    /// Notifies a node that has a member's ID and address, but a cluster of its own.
    /// - Parameter unconfirmed: the other voters that do not confirm this node's membership; empty on a leader.
    public func remind(_ node: PeerHeader, at member: Member, unconfirmed: [Member], _ view: View) {
        guard view.raft.isFormed, !discovery.standing.isWithdrawn else { return }
        let requests = reminders.requests(
            for: node, at: member, of: view.members, address: ownAddress(view), unconfirmed: unconfirmed,
            healer.sightings, now: view.now)
        for request in requests {
            outputs.append(.send(request, to: node.sender.instance, at: view.addresses.address(of: member), nil))
        }
    }

    /// Records that this process has known a leader, which ``Reminders`` requires.
    @inline(__always)
    public func noteLeader() { reminders.hasHadLeader = true }
}
