public import PeerProtocol
public import Raft

// The conclusions of a forming node from the answers of its peers.

extension Formation {
    // MARK: What is known

    /// `peers` with the ids that their addresses have told.
    var knownPeers: [PeerSpecification] {
        peers.indices.map { index in
            // An id that is found elsewhere too tells nobody apart.
            let told = contacts[index].identity?.nodeID
            let learned = told.flatMap { isNameElsewhere($0, than: index) ? nil : $0 }
            return PeerSpecification(nodeID: peers[index].nodeID ?? learned, address: peers[index].address)
        }
    }

    /// Everybody but this node, with ids where given or learned.
    public var otherMembers: [PeerSpecification] {
        zip(peers.indices, knownPeers).compactMap { $0 == ownEntry ? nil : $1 }
    }

    var ownList: MemberList {
        MemberList(
            identity: identity, address: address, isAddressExplicit: isAddressExplicit, others: knownPeers,
            listedAddress: listedAddress, ownEntry: ownEntry)
    }

    /// The indexes of the peers that have not responded that they are empty and have the same list.
    public var awaited: [Int] { peers.indices.filter { $0 != ownEntry && contacts[$0].standing != .agreed } }

    /// True if the peer at this address is empty, and has the same list.
    public func agrees(at address: String) -> Bool {
        zip(peers, contacts).contains { $0.address == address && $1.standing == .agreed }
    }

    // MARK: The verdict

    /// The present state. It may change with every answer: a peer that turns out to belong to a cluster ends ``State/ready(_:)``.
    public var state: State {
        if let mistake { return .refused(mistake) }
        if let state = stateAmongFormed { return state }
        if let record = membershipRecord, contacts.allSatisfy(\.wasTried) { return .refused(.formerMember(record)) }
        if awaited.isEmpty, membershipRecord == nil { return .ready(provisionalConfiguration) }
        return disagreement.map(State.refused) ?? .gathering(awaited: awaited.count)
    }

    /// The existing cluster, if a peer belongs to one.
    public var cluster: Cluster? { formed.first?.cluster }

    /// True if a peer belongs to this cluster.
    public func hasPeer(in cluster: ClusterID) -> Bool { formed.contains { $0.cluster.id == cluster } }

    /// The peers that belong to a cluster, and this node's membership there.
    private var formed: [(membership: HelloResponse.Membership, cluster: Cluster)] {
        zip(knownPeers, contacts).compactMap { peer, contact in
            guard case .formed(let membership, let clusterID) = contact.standing else { return nil }
            return (membership, Cluster(id: clusterID, peer: peer))
        }
    }

    /// Members that may vote for this node, or hold a cluster that it must not split, decide over what the others say: a
    /// formed peer may be behind and not know of this node yet.
    var stateAmongFormed: State? {
        let formed = formed
        if formed.contains(where: { $0.membership == .bound }) { return .awaitingLeader(mayVote: true) }
        if formed.contains(where: { $0.membership == .unbound }) { return .awaitingLeader(mayVote: false) }
        if let found = formed.first(where: { $0.membership == .boundToAnother }) {
            return .refused(.wiped(nodeID: identity.nodeID, found.cluster))
        }
        if let found = formed.first { return .refused(.stranger(nodeID: identity.nodeID, found.cluster)) }
        return nil
    }

    /// The objection to the first empty peer whose members are not this node's.
    private var disagreement: Reason? {
        for (peer, contact) in zip(knownPeers, contacts) {
            guard case .disagreed(let theirs) = contact.standing else { continue }
            guard theirs.count > 1 else { return .listsNobody(peer) }
            return .differentMembers(Disagreement(peer: peer, mine: ownList.everybody, theirs: theirs))
        }
        return nil
    }

    /// The configuration for the first election, which the first leader's entry replaces. Numbers follow the sorted names as the list was
    /// written, so they are the same in every configuration that this node provides. Another node's may differ where lists are nameless,
    /// which does no harm: only the first leader's configuration ever leaves its node.
    var provisionalConfiguration: Configuration {
        let ownAddress = isAddressExplicit ? address : listedAddress ?? address
        var taken = Set(peers.map(\.address) + [ownAddress])
        var members: [(key: String, member: Member)] = [
            (
                identity.nodeID,
                Member(number: 0, nodeID: identity.nodeID, address: ownAddress, instance: identity.instance)
            )
        ]
        for (place, (peer, contact)) in zip(peers, contacts).enumerated() where place != ownEntry {
            let isMet = contact.standing == .agreed
            let met = isMet ? contact.identity : nil
            var address = peer.address
            // An address that somebody else bears as well is a slip of one operator; the listed one was dialled.
            if isMet, let explicit = contact.explicitAddress, taken.insert(explicit).inserted { address = explicit }
            let member = Member(
                number: 0, nodeID: peer.nodeID ?? met?.nodeID, address: address, instance: met?.instance)
            members.append((peer.nodeID ?? peer.address, member))
        }
        let numbered = members.sorted { $0.key < $1.key }.enumerated().map { place, entry in
            Member(
                number: Member.Number(place + 1), nodeID: entry.member.nodeID, address: entry.member.address,
                instance: entry.member.instance)
        }
        return Configuration(clusterID: .none, members: numbered)
    }
}
