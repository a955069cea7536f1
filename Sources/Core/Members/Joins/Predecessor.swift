import DataFiles
public import PeerProtocol
public import Raft

/// A member of a larger cluster whose directory lies unused beside this node's. If it had this node's address, then
/// this node is that member under another `--node-id`, and its clients expect that cluster's data.
public struct Predecessor: Sendable, Equatable {
    public let nodeID: String
    public let address: String
    /// The other members that it knew, except those whose addresses now lead to nodes outside that cluster.
    public private(set) var peers: [PeerSpecification]
    private let cluster: ClusterID
    /// True once a member has listed it. Its removal then no longer frees this node, which is about to be added.
    private(set) var isConfirmed = false
    /// True once its address has led to this node.
    private var isHere = false

    /// `nil` unless the directory is that of such a member.
    public init?(in directory: some DirectoryImage) {
        // discarded: another node's unreadable files must not stop this one
        let format = try? ReplacedFile.contents(of: FormatFile.path, in: directory).map(FormatFile.decode)
        // discarded: the same
        let members = try? ReplacedFile.contents(of: PeersFile.path, in: directory).map(PeersFile.decode)
        guard let format, let members, format.clusterID != .none, members.count > 1,
            members.allSatisfy({ (1...Member.maximumAddressSize).contains($0.address.utf8.count) }),
            let own = members.first(where: { $0.name == format.nodeID })
        else { return nil }
        nodeID = own.name
        address = own.address
        peers = members.filter { $0 != own }.map { PeerSpecification(nodeID: $0.name, address: $0.address) }
        cluster = format.clusterID
    }

    /// The addresses that get a hello. Its own shows whether that is another name of this node's.
    func addressesToAsk(from own: String) -> [String] {
        (address == own || isHere ? [] : [address]) + (isConfirmed ? [] : peers.map(\.address))
    }

    /// Takes the result of such a hello. Returns false if this node is not in a member's place.
    mutating func take(_ response: PeerResponse?, from asked: String, own: InstanceID) -> Bool {
        guard asked != address else {
            isHere = isHere || response?.header.sender.instance == own
            return isHere
        }
        guard let response, !isConfirmed else { return true }
        guard response.header.clusterID == cluster, case .hello(let hello) = response.body else {
            peers.removeAll { $0.address == asked }
            return !peers.isEmpty
        }
        isConfirmed = hello.peers.contains(PeerSpecification(nodeID: nodeID, address: address))
        return isConfirmed
    }
}
