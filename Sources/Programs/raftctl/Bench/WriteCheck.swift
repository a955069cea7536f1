import Load

/// Reads the data of a run from every node and compares it with the acknowledged writes. A member whose client port is
/// out of reach is verified by its state hash.
struct WriteCheck {
    struct Verdict {
        /// The nodes that were compared, and those that could not be, each with the reason.
        var checked: [String] = []
        var unreachable: [String] = []
        /// Those of the compared nodes whose data was not read, but whose state hash equals that of one whose data was.
        var checkedByHash: [String] = []
        /// The nodes that have left the cluster.
        var left: [String] = []
        var discrepancies = Discrepancies()

        var isClean: Bool { discrepancies.isEmpty && unreachable.isEmpty && !checked.isEmpty }
        var skipped: [String] { left.map { "\($0) (it has left the cluster)" } }
    }

    private static let catchUpNanoseconds: UInt64 = 30_000_000_000

    let nodes: NodeClients
    let members: BenchMembers
    let interruption: Interruption

    /// - Returns: `nil` if it was interrupted.
    func run(_ data: any BenchData) -> Verdict? {
        guard !interruption.isReceived else { return nil }
        let roster: BenchMembers.Roster = members.toCheck()
        var verdict = Verdict(unreachable: roster.unreachable, left: roster.left)
        for address in roster.reachable where !interruption.isReceived {
            StandardIO.progress("checking \(address.id)")
            let reader = NodeReader(nodes: nodes, endpoint: address.endpoint, interruption: interruption)
            let reason = wait(for: address, toApply: data.highestRevision)
            if reason == nil, let discrepancies = data.compare(reader) {
                verdict.discrepancies.add(discrepancies, of: address.id)
                verdict.checked.append(address.id)
            } else if !interruption.isReceived, members.toCheck().left.contains(address.id) {
                verdict.left.append(address.id)
            } else {
                verdict.unreachable.append("\(address.id) (\(reason ?? "\(address.endpoint) did not return its data"))")
            }
        }
        if !roster.statusOnly.isEmpty { compareHashes(in: roster, after: data.highestRevision, &verdict) }
        return interruption.isReceived ? nil : verdict
    }

    private func compareHashes(in roster: BenchMembers.Roster, after revision: UInt64, _ verdict: inout Verdict) {
        let ids: [String] = roster.statusOnly.map(\.id)
        StandardIO.progress("waiting for the state hashes of \(ids.joined(separator: ", "))")
        let read: [String] = verdict.checked
        let check: HashCheck = HashCheck(
            nodes: nodes, interruption: interruption, references: roster.reachable.filter { read.contains($0.id) },
            revision: revision, hasLeft: { members.toCheck().left.contains($0) })
        for (id, outcome) in zip(ids, check.run(roster.statusOnly)) {
            switch outcome {
            case .equal: verdict.checkedByHash.append(id)
            case .left: verdict.left.append(id)
            case .failed(let reason): verdict.unreachable.append("\(id) (\(reason))")
            }
        }
        verdict.checked = (read + verdict.checkedByHash).sorted()
    }

    /// - Returns: the reason why the node has not applied `revision` in time; `nil` if it has.
    private func wait(for address: AdvertisedAddress, toApply revision: UInt64) -> String? {
        let deadline = Moment.now + Self.catchUpNanoseconds
        while true {
            let reason: String
            switch nodes.status(at: address) {
            case .success(let status) where status.number("last_applied") >= revision: return nil
            case .success(let status) where status.isRemoved: return "it reports that it was removed"
            case .success: reason = "it has not applied revision \(revision)"
            case .failure(let failure): reason = failure.message
            }
            guard Moment.now < deadline, !interruption.isReceived else { return reason }
            nodes.pause(milliseconds: 100)
        }
    }
}
