import Bytes
public import PeerProtocol
public import Raft

/// Forms a new cluster from empty nodes that were started with `--peers`. The value holds one node's view: it takes the peers' responses
/// and answers their hellos. Its owner repeats the hellos to the peers until this node's log has an entry.
///
/// A cluster forms once every listed member is known to be empty and to have the same list, since a silent one may have data. A peer counts
/// only by its response to a hello that this node sent to a listed address. So every instance that counts is reached by its listed address,
/// and one process behind two addresses counts once. A hello from another node tells only its list, and this node's address in it.
///
/// One list may serve all nodes: the entry whose address reaches this very process is this node's own, and is no peer.
public struct Formation: Sendable {
    public let identity: Identity
    /// This node's own advertised address, and whether the operator chose it.
    public let address: String
    public let isAddressExplicit: Bool
    /// `--peers`. An index into it names a peer to all methods.
    public let peers: [PeerSpecification]
    /// The file that records an earlier membership. With one, this node may join a cluster, but helps to form none.
    public var membershipRecord: String?

    /// The present knowledge of each peer, by its index in `peers`.
    var contacts: [Contact]
    /// The entry of `peers` that is this node itself, as soon as that is known.
    var ownEntry: Int?
    /// The address under which peers list this node, as soon as one has told.
    public internal(set) var listedAddress: String?
    var mistake: Reason?

    /// - Parameters:
    ///   - address: what `--advertise-addr` says, or its default `{node-id}:{cluster-port}`
    ///   - peers: ids and addresses distinct, none of them this node's own: the command line is checked before
    public init(identity: Identity, address: String, isAddressExplicit: Bool, peers: [PeerSpecification]) {
        self.identity = identity
        self.address = address
        self.isAddressExplicit = isAddressExplicit
        self.peers = peers
        contacts = Array(repeating: Contact(), count: peers.count)
        invariant(
            Formation.areDistinct(identity, address, peers),
            "an id or address twice among \(identity)@\(address) and its peers \(peers)")
    }

    /// The formation of a founder that had taken its list from another node before a restart: the entry that may found the cluster tells it.
    public func listing(_ configuration: Configuration) -> Formation {
        guard peers.isEmpty, configuration.isMember(identity.instance) else { return self }
        let others = configuration.members.filter { $0.instance != identity.instance }
        return Formation(
            identity: identity, address: address, isAddressExplicit: isAddressExplicit,
            peers: others.map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) })
    }

    /// The result of asking one listed address.
    struct Contact: Sendable {
        /// The node that answered last; kept while the address does not answer.
        var identity: Identity?
        /// The advertised address that it chose, if it chose one.
        var explicitAddress: String?
        var standing = Standing.unheard
        /// True once the address has answered or failed to.
        var wasTried = false
        /// True once it has responded for a cluster that has further members, or a place for this node.
        var hasSharedCluster = false
    }

    enum Standing: Sendable, Equatable {
        case unheard
        /// Empty, and with the same members for both sides.
        case agreed
        /// Empty, but one side does not see yet that the lists are the same, or does not see the difference: asked again,
        /// both know more names.
        case undecided
        /// Empty, with other members.
        case disagreed(theirs: [PeerSpecification])
        case formed(HelloResponse.Membership, in: ClusterID)
    }

    // MARK: Asking and answering

    /// The question to put to the peer `index`.
    public func hello(to index: Int) -> Hello {
        Hello(
            address: address, isAddressExplicit: isAddressExplicit, recipientAddress: peers[index].address,
            peers: otherMembers)
    }

    /// The answer of this node, which is empty itself, to `hello`. The node learns the address under which the sender lists it. It takes no
    /// identity from a question, so the sender counts only once it has answered itself.
    public mutating func answer(_ hello: Hello, from sender: Identity) -> HelloResponse {
        // A node without a list is to join and forms nothing, and this node's own question tells nothing new.
        guard !hello.peers.isEmpty, sender.instance != identity.instance else { return response(isSameMembers: false) }
        let theirs = MemberList(
            identity: sender, address: hello.address, isAddressExplicit: hello.isAddressExplicit, others: hello.peers)
        let dialed = hello.peers.firstIndex { $0.address == hello.recipientAddress }
        let matching = dialed.flatMap { ownList.matching(theirs, entryForTheOther: nil, entryForThis: .some($0)) }
        if matching != nil { learnListedAddress(hello.recipientAddress) }
        // Whoever knows a cluster forms no other one, though it has nothing of its log yet: the sender may have lost the disk that had it.
        return response(isSameMembers: matching != nil && cluster == nil && membershipRecord == nil)
    }

    private func response(isSameMembers: Bool) -> HelloResponse {
        HelloResponse(
            address: address, isAddressExplicit: isAddressExplicit, peers: otherMembers,
            standing: .empty(isSameMembers: isSameMembers))
    }

    /// Takes the answer of the peer `index` to its hello. What it says now replaces what it said before, except that a
    /// peer once seen in a cluster of several is never taken for empty again: that may still have its other disks.
    public mutating func received(
        _ response: HelloResponse, from sender: Identity, clusterID: ClusterID, index: Int
    ) {
        contacts[index].wasTried = true
        if sender.instance == identity.instance { return noteItself(at: index) }
        if sender.nodeID == identity.nodeID {
            return mistake = .nameTaken(nodeID: sender.nodeID, address: peers[index].address)
        }
        if ownEntry == index { ownEntry = nil }
        // One process under two listed addresses counts by the one that was heard first.
        let isHeardElsewhere = contacts.indices.contains {
            $0 != index && contacts[$0].identity?.instance == sender.instance
        }
        guard !isHeardElsewhere else { return }
        switch response.standing {
        case .formed(let membership):
            contacts[index].identity = sender
            contacts[index].standing = .formed(membership, in: clusterID)
            if membership != .stranger || !response.peers.isEmpty { contacts[index].hasSharedCluster = true }
        case .empty(let isSameMembers):
            if contacts[index].hasSharedCluster { return }
            contacts[index].identity = sender
            contacts[index].explicitAddress = response.isAddressExplicit ? response.address : nil
            contacts[index].standing = judge(response, from: sender, index: index, isSameToThem: isSameMembers)
        }
    }

    /// The peer `index` did not answer. Its earlier agreement counts on, since it will be asked for its vote anyhow; a
    /// list that differed is forgotten: it may come back with the right one.
    public mutating func unreachable(index: Int) {
        contacts[index].wasTried = true
        switch contacts[index].standing {
        case .disagreed, .undecided: contacts[index].standing = .unheard
        case .unheard, .agreed, .formed: break
        }
    }

    private mutating func learnListedAddress(_ listed: String) {
        // Never an address that belongs to a peer: two members with one address are no configuration.
        guard listedAddress == nil, !peers.contains(where: { $0.address == listed }) else { return }
        listedAddress = listed
    }

    /// The address reaches this very process. That is as it should be for one nameless entry; any other means somebody else.
    private mutating func noteItself(at index: Int) {
        guard peers[index].nodeID == nil, ownEntry ?? index == index else {
            return mistake = .listsItself(address: peers[index].address)
        }
        ownEntry = index
        listedAddress = listedAddress ?? peers[index].address
    }

    private mutating func judge(
        _ response: HelloResponse, from sender: Identity, index: Int, isSameToThem: Bool
    ) -> Standing {
        let theirs = MemberList(
            identity: sender, address: response.address, isAddressExplicit: response.isAddressExplicit,
            others: response.peers)
        // Two of one name are no configuration. They end their own start as soon as they meet.
        guard !isNameElsewhere(sender.nodeID, than: index) else { return .disagreed(theirs: theirs.everybody) }
        var mine = ownList
        mine.isExplored = zip(peers, contacts).allSatisfy { $0.nodeID != nil || $1.wasTried }
        let matching = mine.matching(theirs, entryForTheOther: index, entryForThis: nil)
        if let matching {
            learnListedAddress(response.peers[matching.entryForThis].address)
            // Not every node can reach itself from within: then the others tell.
            if let own = matching.ownEntry, contacts[own].identity == nil { noteItself(at: own) }
        }
        switch (matching != nil, isSameToThem) {
        case (true, true): return .agreed
        case (false, false): return .disagreed(theirs: theirs.everybody)
        case (true, false), (false, true): return .undecided
        }
    }

    func isNameElsewhere(_ nodeID: String, than index: Int) -> Bool {
        peers.indices.contains { other in
            other != index && (peers[other].nodeID == nodeID || contacts[other].identity?.nodeID == nodeID)
        }
    }
}

extension Formation {
    /// For a node with `--join` and no `--peers` whose target is still forming a cluster: it takes the target's list as its own.
    /// - Parameters:
    ///   - response: the target's response to a hello
    ///   - target: the address that reached it
    ///   - listed: the address under which others have asked this node, if they have
    /// - Returns: `nil` if this node is not in the list, or the members cannot be told apart
    public init?(
        adopting response: HelloResponse, of sender: Identity, at target: String, by identity: Identity,
        address: String, isAddressExplicit: Bool, listed: String?
    ) {
        let own =
            response.peers.firstIndex { $0.nodeID == identity.nodeID }
            ?? response.peers.firstIndex { $0.nodeID == nil && ($0.address == address || $0.address == listed) }
        guard let own, sender.nodeID != identity.nodeID else { return nil }
        let others = response.peers.indices.filter { $0 != own }.map { response.peers[$0] }.filter {
            $0.address != target && $0.nodeID != sender.nodeID
        }
        let peers = [PeerSpecification(nodeID: sender.nodeID, address: target)] + others
        guard Formation.areDistinct(identity, address, peers) else { return nil }
        self.init(identity: identity, address: address, isAddressExplicit: isAddressExplicit, peers: peers)
    }

    /// True if all ids and addresses are distinct, this node's included.
    static func areDistinct(_ identity: Identity, _ address: String, _ peers: [PeerSpecification]) -> Bool {
        let nodeIDs = [identity.nodeID] + peers.compactMap(\.nodeID)
        let addresses = [address] + peers.map(\.address)
        return Set(nodeIDs).count == nodeIDs.count && Set(addresses).count == addresses.count
    }

    /// The members known so far, to be shown before a cluster exists.
    public var listedMembers: Configuration { provisionalConfiguration }
}

extension Formation {
    /// The answer of a node that belongs to a cluster to an empty node's hello.
    /// - Parameters:
    ///   - identity: the answering node's own
    ///   - configuration: the one in force at the answering node; its cluster id goes into the header
    public static func answer(
        _ hello: Hello, from sender: Identity, by identity: Identity, in configuration: Configuration,
        address: String, isAddressExplicit: Bool
    ) -> HelloResponse {
        let others = configuration.members.filter { $0.instance != identity.instance }
        return HelloResponse(
            address: address, isAddressExplicit: isAddressExplicit,
            peers: others.map { PeerSpecification(nodeID: $0.nodeID, address: $0.address) },
            standing: .formed(membership(of: sender, hello, in: configuration)))
    }

    /// The answer of a node that is to join a cluster by `--join`: it is empty, lists nobody, and forms nothing.
    public static func answerJoinRequest(address: String, isAddressExplicit: Bool) -> HelloResponse {
        HelloResponse(
            address: address, isAddressExplicit: isAddressExplicit, peers: [], standing: .empty(isSameMembers: false))
    }

    /// The sender's relation to the cluster. It may be a nameless member that was not heard yet, whatever its address: then it is told to
    /// wait for the leader, which dials the member's address and finds out. Only a sender that cannot be a member is told so, since that
    /// ends its start.
    private static func membership(
        of sender: Identity, _ hello: Hello, in configuration: Configuration
    ) -> HelloResponse.Membership {
        if configuration.isMember(sender.instance) { return .bound }
        if let namesake = configuration.member(named: sender.nodeID) {
            return namesake.instance == nil ? .unbound : .boundToAnother
        }
        let nameless = configuration.members.filter { $0.nodeID == nil && $0.instance == nil }
        let isAtTheAddressOfAnother =
            hello.isAddressExplicit
            && configuration.members.contains { $0.nodeID != nil && $0.address == hello.address }
        return nameless.isEmpty || isAtTheAddressOfAnother ? .stranger : .unbound
    }
}
