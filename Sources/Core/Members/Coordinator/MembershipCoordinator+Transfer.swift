import Diagnostics
import PeerProtocol
public import Raft

// Leadership transfers that an operator has requested.
extension MembershipCoordinator {
    func beginTransfer(to name: String, _ view: View) {
        guard let member = view.members.member(calledBy: name) else {
            let voters = view.members.voters.map(\.name).joined(separator: ", ")
            return refuseChange(.conflict, "there is no member \(name); the voters are \(voters)", view)
        }
        guard member.instance != view.identity.instance else { return outputs.append(.transfer(to: member)) }
        guard !member.isLearner else {
            return refuseChange(
                .conflict, "\(name) is a learner, and only a voter can lead. Join it as a voter first", view)
        }
        if let instance = member.instance, view.raft.corrupt.contains(instance) {
            return refuseChange(.conflict, "the state of \(name) differs from the majority's: it cannot lead", view)
        }
        outputs.append(.transfer(to: member))
    }

    /// - Parameter obstacle: the reason why the member cannot lead now; `nil` if the transfer has begun, or if the
    ///   member is this node.
    public func transferAttempted(to member: Member, obstacle: String?, _ view: View) {
        guard case .transfer(let name)? = current?.request else { return }
        if let obstacle { return refuseChange(.unavailable, "\(name) cannot lead now: \(obstacle)", view) }
        if member.instance == view.identity.instance { return endChange(.done, view) }
        report(.info, "transferring leadership to \(name)")
        current?.step = .transferring(member, view.raft.currentTerm)
    }

    func settleTransfer(to target: Member, in term: Term, _ view: View) {
        guard let leader = view.raft.leader else { return }
        if leader.instance == target.instance { return endChange(.done, view) }
        if view.raft.currentTerm == term, view.raft.isLeader, view.raft.transferTarget == target.number { return }
        // A target that has received TimeoutNow may have led meanwhile, or may still start its election.
        guard view.raft.handoverTerm < term else {
            let reason = "\(target.name) was told to take over, but \(leader) is the leader"
            return refuseChange(.timeout, "the outcome is unknown: \(reason). It is safe to retry", view)
        }
        refuseChange(.unavailable, "\(target.name) did not take over: \(leader) is the leader. Try again", view)
    }
}
