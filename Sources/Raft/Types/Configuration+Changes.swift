/// The reason why the members cannot be changed as asked. The description is for the operator.
public enum MembershipError: Error, Sendable, Equatable, CustomStringConvertible {
    case addressTaken(address: String, by: String)
    /// The id belongs to a member with another data directory.
    case boundToAnother(nodeID: String)
    /// The data directory belongs to a member with another id.
    case instanceTaken(by: String)
    case notFound(nodeID: String)
    case lastVoter(nodeID: String)
    case tooMany

    public var description: String {
        switch self {
        case .addressTaken(let address, let name):
            "\(address) is the address of \(name). Remove that member first (raftctl leave \(name)), or use another address"
        case .boundToAnother(let nodeID):
            """
            \(nodeID) is a member with another data directory. If two nodes have that name, give the new one a unique \
            --node-id; if the member's directory is lost, run raftctl replace \(nodeID)
            """
        case .instanceTaken(let name):
            """
            this data directory belongs to the member \(name). Start the node with --node-id \(name), or remove \
            \(name) first (raftctl leave \(name))
            """
        case .notFound(let nodeID): "there is no member \(nodeID)"
        case .lastVoter(let nodeID): "\(nodeID) is the only voter and cannot be removed"
        case .tooMany: "a cluster has at most \(Configuration.maximumMembers) members"
        }
    }
}

// The changes that one entry of the log may make: each adds, removes or alters one member, so that any majority before it shares a
// voter with any majority after it (thesis 4.1).
extension Configuration {
    /// This configuration with the node as a member, or `nil` if nothing changes.
    ///
    /// A new member begins as a learner, to be promoted unless `asLearner` (thesis 4.2.1). A known member gets the new address, is bound if
    /// it was not yet, and, if it is a learner, is to be promoted unless `asLearner`. No voter becomes a learner.
    public func adding(
        nodeID: String, address: String, instance: InstanceID, asLearner: Bool
    ) throws(MembershipError) -> Configuration? {
        let place = members.firstIndex { $0.nodeID == nodeID } ?? placeOfNameless(at: address)
        if let holder = member(of: instance), holder.number != place.map({ members[$0].number }) {
            throw .instanceTaken(by: holder.name)
        }
        if let holder = members.first(where: { $0.address == address }),
            holder.number != place.map({ members[$0].number })
        {
            throw .addressTaken(address: address, by: holder.name)
        }
        guard let place else { return try appending(nodeID, address, instance, asLearner: asLearner) }
        guard members[place].instance == nil || members[place].instance == instance else {
            throw .boundToAnother(nodeID: nodeID)
        }
        var changed = self
        changed.members[place].nodeID = nodeID
        changed.members[place].address = address
        changed.members[place].instance = instance
        if members[place].isLearner, !asLearner { changed.members[place].isToBePromoted = true }
        return changed == self ? nil : changed
    }

    /// A member that was listed by its address only, and that nobody has heard yet.
    private func placeOfNameless(at address: String) -> Int? {
        members.firstIndex { $0.nodeID == nil && $0.instance == nil && $0.address == address }
    }

    private func appending(
        _ nodeID: String, _ address: String, _ instance: InstanceID, asLearner: Bool
    ) throws(MembershipError) -> Configuration {
        guard members.count < Configuration.maximumMembers, nextNumber < .max else { throw .tooMany }
        var changed = self
        changed.members.append(
            Member(
                number: nextNumber, nodeID: nodeID, address: address, instance: instance, isLearner: true,
                isToBePromoted: !asLearner))
        changed.nextNumber += 1
        return changed
    }

    /// This configuration without the member of that id, or of that address if its id is not known yet.
    public func removing(nodeID: String) throws(MembershipError) -> Configuration {
        guard let member = member(calledBy: nodeID) else { throw .notFound(nodeID: nodeID) }
        if !member.isLearner, voters.count == 1 { throw .lastVoter(nodeID: nodeID) }
        var changed = self
        changed.members.removeAll { $0.number == member.number }
        return changed
    }

    /// This configuration with the member replaced by an unbound learner of the same id and address, for a node with a new disk. The
    /// learner is to be promoted if the member had a vote or was to get one.
    public func vacating(nodeID: String) throws(MembershipError) -> Configuration {
        guard let member = member(calledBy: nodeID) else { throw .notFound(nodeID: nodeID) }
        guard nextNumber < .max else { throw .tooMany }
        var changed = try removing(nodeID: nodeID)
        changed.members.append(
            Member(
                number: nextNumber, nodeID: member.nodeID, address: member.address, instance: nil, isLearner: true,
                isToBePromoted: !member.isLearner || member.isToBePromoted))
        changed.nextNumber += 1
        return changed
    }

    /// This configuration with new addresses, or `nil` if nothing changes. No member gets an address that another one keeps.
    /// - Parameter addresses: the new address of each instance that has moved
    public func moving(_ addresses: [InstanceID: String]) -> Configuration? {
        var moved = self
        for place in members.indices {
            if let address = members[place].instance.flatMap({ addresses[$0] }) {
                moved.members[place].address = address
            }
        }
        // A member whose new address another member has keeps the old one, which may be another's new address in turn.
        while let place = moved.members.indices.first(where: { place in
            moved.members[place].address != members[place].address
                && moved.members.count { $0.address == moved.members[place].address } > 1
        }) {
            moved.members[place].address = members[place].address
        }
        return moved == self ? nil : moved
    }

    /// This configuration with the learner `number` as a voter, or `nil` when it is no bound learner.
    public func promoting(_ number: Member.Number) -> Configuration? {
        guard let place = members.firstIndex(where: { $0.number == number }), members[place].isLearner,
            members[place].instance != nil
        else { return nil }
        var changed = self
        changed.members[place].isLearner = false
        changed.members[place].isToBePromoted = false
        return changed
    }

    /// True if one entry may lead from this configuration to `next`: the same cluster, at most one voter more or less, no number used
    /// twice, and no member bound to another instance.
    func mayBecome(_ next: Configuration) -> Bool {
        let old = Set(voters.map(\.number))
        let new = Set(next.voters.map(\.number))
        return next.clusterID == clusterID && !new.isEmpty && old.symmetricDifference(new).count <= 1
            && next.nextNumber >= nextNumber
            && next.members.allSatisfy { member in
                guard let known = self[member.number] else { return member.number >= nextNumber }
                return known.instance == nil || known.instance == member.instance
            }
    }
}
