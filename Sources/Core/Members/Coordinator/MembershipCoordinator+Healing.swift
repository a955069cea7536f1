public import Diagnostics
import Links
public import PeerProtocol
public import Raft

// Passes this node's observations to the `Healer`, and executes its changes like an operator's.
extension MembershipCoordinator {
    /// Call it with every round of pings.
    /// - Parameter cluster: `nil` on a node that does not lead.
    public func heal(_ cluster: Healer.View?, _ view: View) {
        guard !discovery.standing.isWithdrawn, let cluster else { return healer.pause(in: view.members) }
        let mayChange = view.raft.canReconfigure && current == nil && queue.isEmpty
        for output in healer.step(cluster, mayChange: mayChange, now: view.now) {
            switch output {
            case .report(let report): outputs.append(.report(report))
            case .change(let request): beginHealing(request, view)
            case .probe(let member):
                guard let instance = member.instance else { break }
                outputs.append(.askRelease(of: instance, at: view.addresses.address(of: member)))
            }
        }
    }

    /// Records the disk before it is removed, so that no crash leaves a removal that purges do not know of.
    private func beginHealing(_ request: AdminRequest, _ view: View) {
        let deadline = view.now.advanced(byMilliseconds: Self.timeoutMilliseconds)
        current = MembershipChange(source: .healer, request: request, deadline: deadline)
        guard let name = request.leaver, let instance = view.members.member(calledBy: name)?.instance else { return }
        outputs.append(.recordRemoval(Identity(nodeID: name, instance: instance)))
    }

    /// True if the empty disk that led to an automatic replacement has responded to its hello. Silence proves nothing.
    func confirmsEmptyDisk(_ responder: Identity?, of name: String, _ view: View) -> Bool {
        guard let responder, let member = view.members.member(calledBy: name) else { return false }
        return healer.sightings[member.number, now: view.now]?.instance == responder.instance
    }

    // MARK: Observations

    /// The nodes that have lately responded in place of members.
    public var sightings: Sightings { healer.sightings }

    /// Records the node that has responded at a member's address.
    public func noteResponse(_ response: PeerResponse, at member: Member, of cluster: ClusterID, now: Instant) {
        healer.sightings.note(response, at: member, of: cluster, now: now)
    }

    public func noteHello(_ hello: Hello, _ header: PeerHeader, in configuration: Configuration, now: Instant) {
        healer.sightings.note(hello, header, in: configuration, now: now)
    }

    /// A ping has come from the member's own disk.
    public func noteAlive(_ member: Member) { healer.sightings.noteAlive(member.number) }

    /// The healer's finding about a member, and what it will do about it; `nil` if it has none.
    public func diagnosis(of member: Member, _ cluster: Healer.View, now: Instant) -> Trouble? {
        healer.diagnosis(of: member, cluster, now: now)
    }
}
