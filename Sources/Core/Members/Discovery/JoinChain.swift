import Bytes
import PeerProtocol
import Raft

/// Follows `--join` from one waiting node to the next, to find nodes that wait for each other.
///
/// If some nodes of such a cycle have an empty cluster from an earlier start, exactly one of them adds the others.
struct JoinChain {
    /// The nodes that have responded in the walk under way; `nil` between two walks.
    private var path: [PeerHeader]?
    /// True if, by the last walk, this node's empty cluster is the one that stays.
    private(set) var isFounder = false
    /// The remedy if the last walk found a cycle without any cluster.
    private(set) var advice: String?

    /// Returns false if no walk begins.
    /// - Parameter first: of a response from this node's own target; `nil` if that does not respond.
    mutating func begin(at first: PeerHeader?) -> Bool {
        guard path == nil else { return false }
        guard first != nil else {
            self = JoinChain()
            return false
        }
        path = []
        return true
    }

    /// Takes the result of a ``PeerProtocol/JoinCheck/target``. Returns the address to ask next; `nil` ends the walk.
    mutating func take(_ result: Discovery.QueryResult, own: Identity) -> String? {
        guard let visited = path else { invariantFailure("a result outside a walk") }
        var ended = JoinChain()
        switch result {
        case .failure, .starting: break
        case .response(let response):
            guard case .joinCheck(let next?) = response.body, next.utf8.count <= Member.maximumAddressSize,
                visited.count < Configuration.maximumMembers
            else { break }
            let node = response.header
            let repeated = visited.firstIndex { $0.sender == node.sender }
            guard node.sender == own || repeated != nil else {
                path?.append(node)
                return next
            }
            ended.conclude(repeated.map { Array(visited[$0...]) } ?? visited + [node], own: own)
        }
        self = ended
        return nil
    }

    private mutating func conclude(_ cycle: [PeerHeader], own: Identity) {
        let founder = cycle.filter { $0.clusterID != .none }.map(\.sender).min { $0.nodeID < $1.nodeID }
        isFounder = founder == own
        guard founder == nil else { return }
        advice = """
            \(cycle.map(\.sender.nodeID).sorted().joined(separator: ", ")) wait to join each other, and none has a \
            cluster. To found one, restart one of them without --join; otherwise give --join a member's address
            """
    }
}
