import Bytes

/// Verifies members whose data cannot be read, by comparing their state hashes with those of members whose data was.
///
/// All members hash their state at the same entry, every 10 s (docs/internals/health.md#state-hashes). Equal hashes at
/// an entry after the last acknowledged write show that both have the same writes.
struct HashCheck {
    enum Outcome {
        case equal
        case left
        case failed(reason: String)
    }

    /// Allows for an election, which restarts the leader's timer, and for a member that skips a comparison by a snapshot.
    private static let patienceSeconds: UInt64 = 40

    let nodes: NodeClients
    let interruption: Interruption
    /// The members whose data has been compared with the acknowledged writes.
    let references: [AdvertisedAddress]
    /// The highest revision of an acknowledged write.
    let revision: UInt64
    /// Asks all members whether the one with this ID has left, since a reference may not know a new one yet.
    let hasLeft: (String) -> Bool

    /// - Returns: the outcome for each of `members`, in their order.
    func run(_ members: [AdvertisedAddress]) -> [Outcome] {
        guard !references.isEmpty else {
            return members.map { _ in .failed(reason: "there is no readable member to compare its state hash with") }
        }
        let deadline: UInt64 = Moment.after(seconds: Self.patienceSeconds)
        var outcomes: [Outcome?] = members.map { _ in nil }
        while outcomes.contains(where: { $0 == nil }) {
            let isLast: Bool = Moment.now >= deadline || interruption.isReceived
            let known: [NodeStatus] = references.compactMap { reference in
                if case .success(let status) = nodes.status(at: reference), !status.isRemoved { status } else { nil }
            }
            for place in members.indices where outcomes[place] == nil {
                outcomes[place] = outcome(of: members[place], comparedWith: known, isLast: isLast)
            }
            nodes.pause(milliseconds: 100)
        }
        return outcomes.compactMap(\.self)
    }

    /// - Returns: `nil` if a later attempt may decide, unless this one `isLast`.
    private func outcome(of member: AdvertisedAddress, comparedWith known: [NodeStatus], isLast: Bool) -> Outcome? {
        if !known.contains(where: { $0.hasMember(calledBy: member.id) }), hasLeft(member.id) { return .left }
        let status: NodeStatus
        switch nodes.status(at: member) {
        case .success(let found): status = found
        case .failure(let failure): return isLast ? .failed(reason: failure.message) : nil
        }
        if let own = status.stateHash, own.index >= revision,
            let other = known.first(where: { $0.stateHash?.index == own.index })
        {
            if other.stateHash?.hash == own.hash { return .equal }
            return .failed(reason: "its state hash at index \(own.index) differs from that of \(other.nodeID)")
        }
        guard known.allSatisfy({ $0.document["version"] == status.document["version"] }) else {
            return .failed(reason: "members compare their state hashes only while all run the same version")
        }
        let reason: String =
            "no comparison of state hashes has covered revision \(revision) within \(Self.patienceSeconds) s"
        return isLast ? .failed(reason: reason) : nil
    }
}

extension NodeStatus {
    /// The node's hash in the last comparison; `nil` if it has not applied that entry itself.
    fileprivate var stateHash: (index: UInt64, hash: String)? {
        guard let comparison = document["replica_hash"]?.object, let index = comparison["index"]?.uint64,
            let hash = comparison["hash"]?.string
        else { return nil }
        return (index, hash)
    }
}
