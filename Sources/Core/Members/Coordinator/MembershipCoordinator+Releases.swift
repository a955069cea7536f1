public import Diagnostics
import Links
import PeerProtocol
public import Raft
import StateMachine

/// The releases of the nodes that are to become members. Nothing else keeps out a binary that cannot read the log.
struct ReleaseChecks {
    /// The release of each instance that was asked, or `nil` until it responds, and the time at which it is asked
    /// again. Never iterated.
    var known: [InstanceID: (release: Release?, until: Instant)] = [:]
    /// The vacant slots whose nodes are too old to take them. Never iterated.
    var refused: [Member.Number: Trouble] = [:]

    /// The node may run another binary by now.
    mutating func forget(_ instance: InstanceID) { known[instance] = nil }
}

extension MembershipCoordinator {
    enum ReleaseVerdict {
        case admitted
        case refused(Trouble)
        /// The node was asked for its release.
        case pending
    }

    /// Decides whether a node can read this cluster's log. Members can: they were checked when they joined.
    func releaseVerdict(on node: Identity, at address: String, _ view: View) -> ReleaseVerdict {
        guard !view.members.isMember(node.instance) else { return .admitted }
        let check = releases.known[node.instance]
        if let release = check?.release, release >= view.requiredRelease { return .admitted }
        guard let check, view.now < check.until else {
            releases.known[node.instance] = (nil, view.now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
            outputs.append(.askRelease(of: node.instance, at: address))
            return .pending
        }
        guard let release = check.release else { return .pending }
        return .refused(
            .tooOld(node.nodeID, at: address, release: release.description, needed: view.requiredRelease.description))
    }

    /// - Parameter version: `nil` if the node did not respond.
    public func releaseReported(_ version: String?, by instance: InstanceID, _ view: View) {
        if version != nil, let member = view.members.member(of: instance) {
            healer.noteProcess(of: member.number, now: view.now)
        }
        if let release = version.flatMap(Release.init) {
            releases.known[instance] = (release, view.now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
        }
        guard case .checking(let node)? = current?.step, node.instance == instance else { return }
        guard releases.known[instance]?.release != nil else {
            return refuseChange(
                .unavailable, "\(node) does not report its release (GET /raft/report): is it raftd? Try again", view)
        }
        current?.step = .dialled(node)
    }

    /// True if the node that has responded at the address of a member without a disk may be bound to that member.
    public func mayBind(_ member: Member, to node: Identity, _ view: View) -> Bool {
        switch releaseVerdict(on: node, at: view.addresses.address(of: member), view) {
        case .admitted: return true
        case .pending: return false
        case .refused(let trouble):
            if releases.refused[member.number] != trouble { report(.error, "\(trouble)") }
            releases.refused[member.number] = trouble
            return false
        }
    }

    /// The nodes that are too old for the vacant slots at which they wait.
    public func outdatedNodes(in configuration: Configuration) -> [Trouble] {
        configuration.members.filter { $0.instance == nil }.compactMap { releases.refused[$0.number] }
    }
}
