import Diagnostics
import Raft

/// The findings of a node whose cluster has never had another member about its listed peers (decision 0061).
struct PeerSurvey {
    /// A reason not to serve.
    struct Conflict {
        let kind: Trouble.Separation
        let nodeID: String
        let address: String
        let cluster: ClusterID
        /// True if that cluster is known to have data or further members.
        var hasData = false
        var expiry = Instant.never

        var peer: String { "\(nodeID) at \(address)" }
    }

    /// The end of ``Standing/checking``. It is earlier than the timeout of the requests that wait for it.
    let checkDeadline: Instant
    /// A conflict outlasts an election or a quick restart in the other cluster.
    private let conflictMilliseconds: UInt64
    /// The cluster that this node would form if its directory were new.
    private(set) var formation: Formation
    /// The last response of each empty peer, by its index in `--peers`.
    private var founders: [(index: Int, sender: Identity, response: HelloResponse)] = []
    /// At most one for each address.
    private(set) var conflicts: [Conflict] = []
    /// The addresses with a query in flight. Never iterated.
    var pending: Set<String> = []
    /// The addresses of nodes that cannot read the query. Never iterated.
    var olderReleases: Set<String> = []
    /// True once a peer may have a cluster, or be about to form one. The check then waits for its messages.
    var awaitsDeadline = false
    /// The cluster that has found this node in a member's place since its last heartbeat.
    var claimant = ClusterID.none
    /// The lone nodes that list this one, the latest last.
    private(set) var askers: [InstanceID] = []

    init(_ formation: Formation, electionMilliseconds: UInt64, now: Instant) {
        self.formation = formation
        // The comparison of lists must not wait for a peer that is down.
        for index in formation.peers.indices { self.formation.unreachable(index: index) }
        checkDeadline = now.advanced(byMilliseconds: 2 * electionMilliseconds)
        conflictMilliseconds = max(10_000, 5 * electionMilliseconds)
    }

    func isCheckComplete(now: Instant) -> Bool { now >= checkDeadline || pending.isEmpty && !awaitsDeadline }

    /// Returns false if that node has asked before.
    mutating func noteAsker(_ instance: InstanceID) -> Bool {
        guard !askers.contains(instance) else { return false }
        askers = askers.suffix(Configuration.maximumMembers) + [instance]
        return true
    }

    mutating func confirm(_ conflict: Conflict, now: Instant) {
        let place = conflicts.firstIndex { $0.address == conflict.address } ?? conflicts.count
        if place == conflicts.count { conflicts.append(conflict) }
        // Only heartbeats may show the membership, and its remedy must not alternate with another.
        guard conflict.kind == .member || conflicts[place].kind != .member else { return }
        conflicts[place] = conflict
        conflicts[place].expiry = now.advanced(byMilliseconds: conflictMilliseconds)
    }

    /// Ends the conflict with a cluster that is no longer at the address.
    mutating func note(_ cluster: ClusterID, at address: String) {
        conflicts.removeAll { $0.address == address && $0.cluster != cluster }
    }

    /// Ends an expired conflict. Call it before confirming another at that address, so that there is no gap.
    mutating func expire(at address: String, now: Instant) {
        conflicts.removeAll { $0.address == address && $0.expiry <= now }
    }

    /// True if enough empty nodes would form a cluster with the same members, and no listed node has a real one.
    func hasFounders(now: Instant) -> Bool {
        guard pending.isEmpty || now >= checkDeadline, !conflicts.contains(where: \.hasData),
            case .ready(let configuration) = formation.state
        else { return false }
        return configuration.members.count > 1
    }

    mutating func noteFounder(_ founder: Affiliation, _ sender: Identity, at address: String) {
        guard let index = formation.peers.firstIndex(where: { $0.address == address }) else { return }
        // This node's own comparison of the lists decides.
        let response = HelloResponse(
            address: founder.address, isAddressExplicit: founder.isAddressExplicit, peers: founder.peers,
            standing: .empty(isSameMembers: true))
        founders = [(index, sender, response)] + founders.filter { $0.index != index }
        // Each response names another entry of the list, which may make the earlier ones match.
        for (index, sender, response) in founders {
            formation.received(response, from: sender, clusterID: .none, index: index)
        }
    }
}
