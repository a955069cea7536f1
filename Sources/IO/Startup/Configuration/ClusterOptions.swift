import Bytes
public import HTTP
public import PeerProtocol
import Raft
public import Reactor

/// The options of cluster mode: the cluster port and the other members.
public struct ClusterOptions: Sendable, Equatable {
    public let listenAddress: SocketAddress
    /// The address that other members use for this node.
    public let advertiseAddress: HostPort
    /// False for the default `{node-id}:{cluster-port}`; an address in the peers' lists then takes precedence.
    public let isAdvertiseAddressExplicit: Bool
    /// The other members in `--peers`, with distinct addresses and ids, without this node.
    public let peers: [PeerSpecification]
    /// The member to ask to join its cluster. Only used if the data directory is empty.
    public let join: JoinOptions?

    /// - Returns: nil without `--cluster-port`.
    /// - Throws: for an invalid port, host, advertised address or peer, even without `--cluster-port`.
    init?(_ settings: Settings, nodeID: String) throws(StartFailure) {
        let port = try settings.port(.clusterPort, lowest: 1)
        let explicit = try settings.address(.advertiseAddress)
        let listed = try PeerList(settings, nodeID: nodeID)
        let joinsAsLearner = try settings.isOn(.joinAsLearner)
        let target = try settings.address(.join)
        let advertised = explicit ?? listed.ownAddress
        let host = (advertised ?? listed.loopbackEntry(port: port))?.host ?? nodeID
        // No other machine can use a loopback address. A host name does not count, since it may resolve differently there.
        let listenAddress = try settings.listenAddress(
            .clusterHost, fallback: Host.isLoopback(host) ? Host.canonical(host) : "0.0.0.0", port: port ?? 0)
        guard let port else { return nil }
        self.listenAddress = listenAddress
        advertiseAddress = advertised ?? HostPort(host: nodeID, port: port)
        isAdvertiseAddressExplicit = explicit != nil
        peers = try listed.others(than: advertiseAddress)
        join = target.map { JoinOptions(target: $0, asLearner: joinsAsLearner) }
    }

    /// Checks `--join`. It may name this node if there are peers, so that all nodes can have the same command line.
    /// - Throws: if `--join` names this node and there are no peers.
    func checkJoin(_ settings: Settings) throws(StartFailure) {
        guard let join, let setting = settings[.join], peers.isEmpty else { return }
        guard join.target.canonical != advertiseAddress.canonical else {
            throw setting.refusal("is this node's own address: give the address of a member of the cluster")
        }
    }
}

/// `--join` and `--join-as-learner`.
public struct JoinOptions: Sendable, Equatable {
    public let target: HostPort
    public let asLearner: Bool
}

/// The value of `--peers`. It may include this node, so that all nodes can have the same list.
struct PeerList {
    private let setting: Setting?
    /// The other entries, with their addresses in canonical form.
    private var peers: [(address: HostPort, peer: PeerSpecification)] = []
    /// The address of this node's own entry; nil if no entry has its id.
    private(set) var ownAddress: HostPort?

    init(_ settings: Settings, nodeID: String) throws(StartFailure) {
        setting = settings[.peers]
        for element in try settings.list(.peers) {
            try add(element, nodeID: nodeID)
        }
        guard peers.count < Configuration.maximumMembers else {
            throw refusal("lists \(peers.count) peers: a cluster has at most \(Configuration.maximumMembers) members")
        }
    }

    private mutating func add(_ element: String, nodeID: String) throws(StartFailure) {
        let name = Printable.text(element)
        guard let (id, address) = MemberOptions.peer(element) else {
            throw refusal("lists \(name), which is not a valid peer: give id@host:port or host:port")
        }
        if let id {
            guard NodeName.isValid(id) else {
                throw refusal("lists \(name), whose id is invalid: an id must have \(NodeName.rule)")
            }
            guard id != nodeID || ownAddress == nil, !peers.contains(where: { $0.peer.nodeID == id }) else {
                throw refusal("lists the id \(id) twice: give each member its own --node-id")
            }
        }
        guard address.canonical != ownAddress?.canonical, !peers.contains(where: { $0.address == address.canonical })
        else {
            throw refusal("lists the address \(address) twice: list each member once")
        }
        guard id != nodeID else { return ownAddress = address }
        peers.append((address.canonical, PeerSpecification(nodeID: id, address: address.description)))
    }

    /// The nameless entry with a loopback address and this node's port, by which the members will know this node.
    func loopbackEntry(port: UInt16?) -> HostPort? {
        peers.first { $0.peer.nodeID == nil && $0.address.port == port && Host.isLoopback($0.address.host) }?.address
    }

    /// The entries of the other nodes.
    /// - Throws: if the list contradicts `advertised`, this node's address.
    func others(than advertised: HostPort) throws(StartFailure) -> [PeerSpecification] {
        if let ownAddress, ownAddress.canonical != advertised.canonical {
            throw refusal(
                "lists this node at \(ownAddress), but --advertise-addr says \(advertised): correct one of them")
        }
        if let id = peers.first(where: { $0.address == advertised.canonical })?.peer.nodeID {
            throw refusal("lists \(id) at \(advertised), which is this node's own address: give the address of \(id)")
        }
        return peers.filter { $0.address != advertised.canonical }.map(\.peer)
    }

    private func refusal(_ reason: String) -> StartFailure {
        guard let setting else { invariantFailure("an empty list that is refused: \(reason)") }
        return setting.refusal(reason)
    }
}

extension Host {
    /// True for `localhost` and for a loopback IP address.
    public static func isLoopback(_ host: String) -> Bool {
        canonical(host) == "localhost" || SocketAddress(ip: host, port: 0)?.isLoopback == true
    }
}

extension HostPort {
    /// The canonical form, for comparisons: a name in lower case, an IP address in its shortest form.
    var canonical: HostPort {
        if let address = SocketAddress(ip: host, port: port) { return HostPort(host: address.ip, port: port) }
        return HostPort(host: Host.canonical(host), port: port)
    }
}
