import API
import Bytes
import Diagnostics
import Raft
import Replica
import Simulation
import Testing

extension Simulation {
    func loseDisk(of place: Int) {
        crash(place)
        wipe(place)
    }

    func restart(_ place: Int) {
        crash(place)
        start(place)
    }

    func separate(_ some: [Int], from others: [Int]) {
        for one in some {
            for other in others {
                network.cut(from: one, to: other)
                network.cut(from: other, to: one)
            }
        }
    }

    func health(at place: Int) throws -> ClusterHealth {
        func state(_ replica: Replica) -> NodeState {
            NodeState(
                status: replica.status(now: now), clientAddress: nil, isStopping: false, diskTrouble: nil,
                compactionTrouble: nil, comparison: replica.comparisonStatus, figures: NodeFigures())
        }
        let own = state(try replica(place))
        let reports = own.status.peers.map { peer in
            nodes.first { $0.address == peer.address }?.replica.map { replica in
                let other = state(replica)
                return NodeDocuments(other, reportsOfPeers: other.status.peers.map { _ in nil }).report
            }
        }
        return ClusterHealth(own, answers: reports)
    }

    /// The messages of `/v1/cluster` at a node.
    func problems(at place: Int) throws -> String {
        let troubles = try health(at: place).document.object?["troubles"]?.array ?? []
        return troubles.compactMap { $0.object?["message"]?.string }.joined(separator: " ")
    }
}
