import HTTP
import Reactor
import Transport

/// Counts leader changes, by asking the nodes every half second.
final class LeaderMonitor {
    private let nodes: NodeClients
    private let clients: [HTTPClient]
    private var timer: Timer?
    private var leader: (term: UInt64, id: String)?
    private var changes = 0

    init(_ nodes: NodeClients, addresses: [Endpoint]) {
        self.nodes = nodes
        clients = addresses.map { nodes.client(at: $0) }
    }

    func start() {
        let timer = Timer(on: nodes.loop) { [unowned self] in ask() }
        timer.start(afterMilliseconds: 0, repeatingMilliseconds: 500)
        self.timer = timer
    }

    /// Stops, and returns the number of leader changes.
    func stop() -> Int {
        timer?.close()
        for client in clients { client.close() }
        return changes
    }

    private func ask() {
        for client in clients where client.outstanding == 0 {
            client.send(HTTPClientRequest(.get, "/raft/status"), timeoutMilliseconds: 2_000) { [weak self] answer in
                self?.note(answer)
            }
        }
    }

    private func note(_ answer: Result<HTTPClientResponse, HTTPClientError>) {
        guard let status = NodeStatus(answer), let id = status.leaderID else { return }
        let term = status.number("term")
        guard term > leader?.term ?? 0 else { return }
        if let leader, leader.id != id { changes += 1 }
        leader = (term, id)
    }
}
