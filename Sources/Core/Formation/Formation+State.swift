public import PeerProtocol
public import Raft

extension Formation {
    /// The state of an empty node that forms or finds a cluster.
    public enum State: Sendable, Equatable {
        /// This number of peers has not answered so far. This node continues to ask, and neither votes nor starts an election.
        case gathering(awaited: Int)
        /// All members are known to be empty and to have the same list: this node votes and starts elections with this
        /// configuration, which has no cluster id yet.
        case ready(Configuration)
        /// A cluster exists, and this node is one of its members. It starts no election, and votes only if the cluster knows this very
        /// instance; otherwise its leader binds it first.
        case awaitingLeader(mayVote: Bool)
        /// No cluster, for the present or for good: see ``Reason/isFatal``.
        case refused(Reason)

        public var isReady: Bool { if case .ready = self { true } else { false } }
    }

    /// Two empty nodes that were started with different members.
    public struct Disagreement: Sendable, Equatable {
        public let peer: PeerSpecification
        /// This node and its peers.
        public let mine: [PeerSpecification]
        /// The other node and its peers.
        public let theirs: [PeerSpecification]
    }

    /// An existing cluster, as one of its members described it.
    public struct Cluster: Sendable, Equatable, CustomStringConvertible {
        public let id: ClusterID
        public let peer: PeerSpecification

        public init(id: ClusterID, peer: PeerSpecification) {
            self.id = id
            self.peer = peer
        }

        public var description: String { "the cluster \(id) of \(peer)" }
    }

    /// The reason why a node does not form or enter a cluster. The description is for the operator, and names the remedy.
    public enum Reason: Sendable, Equatable, CustomStringConvertible {
        case differentMembers(Disagreement)
        /// An empty peer lists no members, as when it waits to join a cluster.
        case listsNobody(PeerSpecification)
        /// A member of a cluster knows this node's id with another instance: this node's data directory was wiped.
        case wiped(nodeID: String, Cluster)
        /// A member of a cluster does not know this node.
        case stranger(nodeID: String, Cluster)
        /// This node has belonged to a cluster, and finds none.
        case formerMember(_ record: String)
        /// A listed address reached this very process, although the entry is another member's or this node has another entry.
        case listsItself(address: String)
        /// A listed address reached another node of this node's name.
        case nameTaken(nodeID: String, address: String)

        /// The remedy for empty nodes that wait for a cluster.
        public static let lostClusterAdvice: String = """
            If a member still has the data, start it. If none has, restore a backup, or form a new cluster: stop all \
            nodes, empty their data directories, and start them with the same --peers
            """

        /// True if the start has failed, whatever other nodes do.
        public var isFatal: Bool {
            switch self {
            case .differentMembers, .listsNobody, .wiped, .stranger, .formerMember: false
            case .listsItself, .nameTaken: true
            }
        }

        public var description: String {
            switch self {
            case .differentMembers(let disagreement):
                """
                cannot form a cluster with \(disagreement.peer), which was started with different members: this node \
                has \(Self.text(disagreement.mine)); that node has \(Self.text(disagreement.theirs)). Restart the \
                misconfigured node with the correct --peers
                """
            case .listsNobody(let peer):
                "\(peer) is empty, and waits for an existing cluster or has no --peers. \(Self.lostClusterAdvice)"
            case .wiped(let nodeID, let cluster):
                """
                the cluster \(cluster.id) knows \(nodeID) with another data directory: this one was wiped or \
                replaced. The node waits until you run raftctl replace \(nodeID) against any other node, or \
                until a leader with --replace-after does so
                """
            case .stranger(let nodeID, let cluster):
                """
                \(cluster) already exists, and \(nodeID) is not one of its members. If it was a member under another \
                name, remove that member first (raftctl leave, against any other node)
                """
            case .formerMember(let record):
                """
                \(record) shows an earlier membership, but the data directory is empty and no peer offers the data. \
                Mount the data volumes and restart, or see "Missing data volumes" in docs/operations/security.md
                """
            case .listsItself(let address):
                "\(address) in --peers is this node itself: give the address of the intended member, or remove the entry"
            case .nameTaken(let nodeID, let address):
                "the node at \(address) has the same ID as this one, \(nodeID). Give this node a unique --node-id"
            }
        }

        private static func text(_ members: [PeerSpecification]) -> String {
            members.map(\.description).joined(separator: ", ")
        }
    }
}
