import Load

/// Reads the data of a run from every node and compares it with the acknowledged writes.
struct WriteCheck {
    struct Verdict {
        /// The nodes that were compared, and those that could not be, each with the reason.
        var checked: [String] = []
        var unreachable: [String] = []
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
        let (reachable, unreachable, left) = members.toCheck()
        var verdict = Verdict(unreachable: unreachable, left: left)
        for address in reachable where !interruption.isReceived {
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
        return interruption.isReceived ? nil : verdict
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
