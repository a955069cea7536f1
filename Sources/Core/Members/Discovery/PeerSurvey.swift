import Formation
import PeerProtocol
import Raft

/// The queries of a node whose cluster has never had another member to its listed peers
/// (docs/internals/membership.md#clusters-of-one).
struct PeerSurvey {
    /// The end of ``Standing/checking``. It is earlier than the timeout of the requests that wait for it.
    let checkDeadline: Instant
    /// The cluster that this node would form if its directory were new.
    private(set) var formation: Formation
    /// The last response of each empty peer, by its index in `--peers`.
    private var founders: [(index: Int, sender: Identity, response: HelloResponse)] = []
    /// The addresses with a query in flight. Never iterated.
    var pending: Set<String> = []
    /// The addresses that have responded to the last query that they have no data. Never iterated.
    var empty: Set<String> = []
    /// The addresses whose cluster stores no data, although it may have members. Only for advice, and never iterated.
    var unused: Set<String> = []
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
    }

    func isCheckComplete(now: Instant) -> Bool { now >= checkDeadline || pending.isEmpty && !awaitsDeadline }

    /// Returns false if that node has asked before.
    mutating func noteAsker(_ instance: InstanceID) -> Bool {
        guard !askers.contains(instance) else { return false }
        askers = askers.suffix(Configuration.maximumMembers) + [instance]
        return true
    }

    /// The first address in `--peers` that is not known to be empty.
    var undecided: String? { formation.otherMembers.first { !empty.contains($0.address) }?.address }

    /// True if every peer is empty, and would form a cluster with the same members.
    var hasFounders: Bool {
        guard undecided == nil, case .ready(let configuration) = formation.state else { return false }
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
