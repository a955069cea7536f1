import HTTP
import Reactor
import Transport

/// Follows the leader and the members during a load, by asking the nodes every half second.
final class ClusterMonitor {
    private let nodes: NodeClients
    private var clients: [Endpoint: HTTPClient] = [:]
    /// The first endpoint at which each node has responded.
    private var firstEndpoints: [String: Endpoint] = [:]
    private var timer: Timer?
    private var leader: (term: UInt64, id: String)?
    private(set) var leaderChanges = 0
    /// The status of the member that has reported the highest commit index.
    private var newest: NodeStatus?

    init(_ nodes: NodeClients) { self.nodes = nodes }

    /// A standalone node lists no members, but is one.
    var memberIDs: [String] { newest.map { Set($0.memberAddresses.map(\.id) + [$0.nodeID]).sorted() } ?? [] }

    /// Those of the present members that have responded.
    var endpoints: [Endpoint] { memberIDs.compactMap { firstEndpoints[$0] } }

    /// Takes the members' statuses, and asks those that have responded from now on.
    func follow(_ members: [FoundMember]) {
        for member in members {
            guard let status = member.status else { continue }
            note(status)
            if firstEndpoints[status.nodeID] == nil { firstEndpoints[status.nodeID] = member.endpoint }
            if clients[member.endpoint] == nil { clients[member.endpoint] = nodes.client(at: member.endpoint) }
        }
    }

    func start() {
        timer = Timer(on: nodes.loop) { [unowned self] in ask() }
        timer?.start(afterMilliseconds: 0, repeatingMilliseconds: 500)
    }

    func stop() {
        timer?.close()
        for client in clients.values { client.close() }
    }

    /// Asks each node that is not being asked already.
    func ask() {
        for client in clients.values where client.outstanding == 0 {
            client.send(HTTPClientRequest(.get, "/raft/status"), timeoutMilliseconds: 2_000) { [weak self] answer in
                if let status = NodeStatus(answer) { self?.note(status) }
            }
        }
    }

    private func note(_ status: NodeStatus) {
        guard !status.isRemoved, status.cluster == newest?.cluster ?? status.cluster else { return }
        if status.number("commit_index") >= newest?.number("commit_index") ?? 0 { newest = status }
        let term = status.number("term")
        guard let id = status.leaderID, term > leader?.term ?? 0 else { return }
        if let leader, leader.id != id { leaderChanges += 1 }
        leader = (term, id)
    }
}
