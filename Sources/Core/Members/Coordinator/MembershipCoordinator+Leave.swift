import Diagnostics
import Links
import PeerProtocol
import Raft

// Leaves and replacements, each by one entry of the log.
//
// A replacement removes a lost disk, and keeps the member's slot for an empty node with the same ID. That node starts
// with its usual command line, and is bound to the slot at the first contact. The lost disk's votes and
// acknowledgements no longer count, so it must no longer respond.
extension MembershipCoordinator {
    /// Decides a leave, or the last step of a replacement.
    /// - Parameter keepsSlot: true if an empty node with the same ID is to take the member's slot.
    func remove(_ name: String, keepsSlot: Bool = false, _ view: View) {
        if let mismatch = current?.request.mismatch(in: view.members, isCurrent: true) {
            return endChange(.refused(mismatch), view)
        }
        do throws(MembershipError) {
            let next = try keepsSlot ? view.members.vacating(nodeID: name) : view.members.removing(nodeID: name)
            guard areCopiesSafe(without: name, in: next, view) else { return }
            report(
                .info,
                """
                removing \(keepsSlot ? "the lost disk of " : "")\(name) once the remaining members confirm that they \
                are a majority
                """)
            reconfigure(to: next)
        } catch .notFound {
            refuseUnknown(name, view)
        } catch .lastVoter where !keepsSlot && view.members.members.contains(where: \.isToBePromoted) {
            awaitPromotion(beforeRemoving: name, view)
        } catch {
            refuseChange(.conflict, error.description, view)
        }
    }

    /// The only voter can leave once a new member votes. The request waits for that while such a member responds.
    private func awaitPromotion(beforeRemoving name: String, _ view: View) {
        let successors = view.members.members.filter(\.isToBePromoted)
        let isCatchingUp = successors.contains { $0.instance != nil && !view.raft.isSilent($0.number, now: view.now) }
        let latest = view.now.advanced(byMilliseconds: Self.responseMarginMilliseconds)
        if isCatchingUp, let deadline = current?.deadline, latest < deadline {
            current?.step = .pausing(until: view.now.advanced(byMilliseconds: Enrollment.pauseMilliseconds))
            return
        }
        let names = successors.map(\.name).joined(separator: " or ")
        let remedy = isCatchingUp ? "retry later" : "check that it is running and reachable, and retry"
        refuseChange(.conflict, "\(name) is the only voter until \(names) has caught up: \(remedy)", view)
    }

    private func refuseUnknown(_ name: String, _ view: View) {
        let names = view.members.members.map(\.name).joined(separator: ", ")
        refuseChange(.notFound, "there is no member \(name); the members are \(names)", view)
    }

    /// Sends a hello to the member's address. The disk is lost if there is no response, or one from another instance.
    /// - Parameter instance: the disk that the operator meant; `.none` for a slot that was already vacant.
    func beginReplacement(of name: String, _ instance: InstanceID, _ view: View) {
        guard let member = view.members.member(calledBy: name) else { return refuseUnknown(name, view) }
        guard let disk = member.instance else { return endChange(.done, view) }
        guard disk == instance else {
            return refuseChange(
                .unavailable, "the disk of \(name) has already been replaced: if the new one is lost too, retry", view)
        }
        guard disk != view.identity.instance else { return refuseLiveDisk(of: name, view) }
        dial(view.addresses.address(of: member))
    }

    func refuseLiveDisk(of name: String, _ view: View) {
        let message = """
            \(name) is responding, so its disk is not lost. If another node with that name is waiting, give it a unique \
            --node-id. To replace \(name), stop it first; to remove it, run raftctl leave \(name)
            """
        refuseChange(.conflict, message, view)
    }
}
