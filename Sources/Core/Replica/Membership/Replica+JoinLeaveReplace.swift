import Diagnostics
import Members
import PeerProtocol
import Raft
import StateMachine

// The changes of membership that a leader carries out for operators, each by one entry of the log.

extension Replica {
    // MARK: Join

    /// Asks the node at the address for its identity: a new member must be reached there, and be the one that was meant.
    func dial(_ nodeID: String, at address: String, asLearner: Bool) {
        if nodeID == identity.nodeID, raft.configuration.member(of: identity.instance)?.address == address {
            membership.current?.step = .dialled(identity)
            return
        }
        let leader = PeerSpecification(nodeID: identity.nodeID, address: memberAddress)
        membership.current?.enrollment = Enrollment(
            nodeID: nodeID, address: address, asLearner: asLearner, leader: leader)
        dial(address)
    }

    func dial(_ address: String) { send(discovery.hello(to: address), .dial(membership.beginDial())) }

    func dialAnswered(_ number: UInt64, _ response: PeerResponse, now: Instant) {
        guard let change = membership.current, change.step == .dialling(number) else { return }
        if let step = membership.current?.enrollment?.answered(response, members: raft.configuration) {
            return enroll(step, now: now)
        }
        if case .replace(let name, response.header.sender.instance, _) = change.request {
            return refuseChange(.conflict, Replica.isAlive(name), now: now)
        }
        releaseChecks.forget(response.header.sender.instance)
        membership.current?.step = .dialled(response.header.sender)
    }

    func dialFailed(_ number: UInt64, _ failure: SendFailure, now: Instant) {
        guard membership.current?.step == .dialling(number) else { return }
        if let step = membership.current?.enrollment?.failed(failure.reason, members: raft.configuration) {
            return enroll(step, now: now)
        }
        membership.current?.step = .dialled(nil)
    }

    func add(_ identity: Identity, at address: String, asLearner: Bool, now: Instant) {
        do throws(MembershipError) {
            let next = try raft.configuration.adding(
                nodeID: identity.nodeID, address: address, instance: identity.instance, asLearner: asLearner)
            guard let next else { return endChange(.done, now: now) }
            report(.info, "adding \(identity) at \(address) as a member, at index \(raft.log.lastIndex + 1)")
            reconfigure(to: next, now: now)
        } catch {
            refuseChange(.conflict, error.description, now: now)
        }
    }

    // MARK: Leave

    /// - Parameter keepsPlace: true if an empty node of the same id is to take the place
    func remove(_ name: String, keepsPlace: Bool = false, now: Instant) {
        if let mismatch = membership.current?.request.mismatch(in: raft.configuration, isCurrent: true) {
            return endChange(.refused(mismatch), now: now)
        }
        do throws(MembershipError) {
            let old = raft.configuration
            let next = try keepsPlace ? old.vacating(nodeID: name) : old.removing(nodeID: name)
            guard areCopiesSafe(without: name, in: next, now: now) else { return }
            report(
                .info,
                """
                removing \(keepsPlace ? "the lost disk of " : "")\(name) once the remaining members confirm that they \
                are a majority
                """)
            reconfigure(to: next, now: now)
        } catch .notFound {
            refuseUnknown(name, now: now)
        } catch .lastVoter where !keepsPlace && raft.configuration.members.contains(where: \.isToBePromoted) {
            awaitPromotion(beforeRemoving: name, now: now)
        } catch {
            refuseChange(.conflict, error.description, now: now)
        }
    }

    /// The only voter can leave once a new member votes. The request waits for that while such a member responds.
    private func awaitPromotion(beforeRemoving name: String, now: Instant) {
        let successors = raft.configuration.members.filter(\.isToBePromoted)
        let isCatchingUp = successors.contains { $0.instance != nil && !raft.isSilent($0.number, now: now) }
        let latest = now.advanced(byMilliseconds: PendingAdminRequests.answerMarginMilliseconds)
        if isCatchingUp, let deadline = membership.current?.deadline, latest < deadline {
            membership.current?.step = .pausing(until: now.advanced(byMilliseconds: Enrollment.pauseMilliseconds))
            return
        }
        let names = successors.map(\.name).joined(separator: " or ")
        let remedy = isCatchingUp ? "retry later" : "check that it is running and reachable, and retry"
        refuseChange(.conflict, "\(name) is the only voter until \(names) has caught up: \(remedy)", now: now)
    }

    func refuseUnknown(_ name: String, now: Instant) {
        let names = raft.configuration.members.map(\.name).joined(separator: ", ")
        refuseChange(.notFound, "there is no member \(name); the members are \(names)", now: now)
    }

    // MARK: Replace

    // A member whose disk is lost: one entry removes the disk and keeps the place for an empty node of the same id. That node starts with the
    // command it always had, and is bound at first contact. The promises of the lost disk count no more, so it must not answer any more.

    /// Asks at the member's address whether the disk is lost: it is if nobody answers, or another instance does.
    /// - Parameter instance: the disk that the operator meant; `.none` for a place that was empty already
    func beginReplacement(of name: String, _ instance: InstanceID, now: Instant) {
        guard let member = raft.configuration.member(calledBy: name) else { return refuseUnknown(name, now: now) }
        guard let disk = member.instance else { return endChange(.done, now: now) }
        guard disk == instance else {
            return refuseChange(
                .unavailable,
                "the disk of \(name) has already been replaced: if the new one is lost too, retry",
                now: now)
        }
        guard disk != identity.instance else { return refuseChange(.conflict, Replica.isAlive(name), now: now) }
        dial(address(of: member))
    }

    private static func isAlive(_ name: String) -> String {
        """
        \(name) is responding, so its disk is not lost. If another node with that name is waiting, give it a unique \
        --node-id. To replace \(name), stop it first; to remove it, run raftctl leave \(name)
        """
    }
}
