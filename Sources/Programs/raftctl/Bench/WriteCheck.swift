import Load

/// Reads the data of a run from every node and compares it with the acknowledged writes.
struct WriteCheck {
    struct Verdict {
        /// The nodes that were compared, and those that could not be, each with the reason.
        var checked: [String] = []
        var unreachable: [String] = []
        var discrepancies = Discrepancies()

        var isClean: Bool { discrepancies.isEmpty && unreachable.isEmpty }
    }

    private static let catchUpNanoseconds: UInt64 = 30_000_000_000

    let nodes: NodeClients
    let members: BenchNodes
    let interruption: Interruption

    /// - Returns: `nil` if it was interrupted.
    func run(_ data: any BenchData) -> Verdict? {
        var verdict = Verdict(unreachable: members.unreachable)
        for address in members.reachable.map(\.address) where !interruption.isReceived {
            StandardIO.progress("checking \(address.id)")
            let reader = NodeReader(nodes: nodes, endpoint: address.endpoint, interruption: interruption)
            if let reason = wait(for: address, toApply: data.highestRevision) {
                verdict.unreachable.append("\(address.id) (\(reason))")
            } else if let discrepancies = data.compare(reader) {
                verdict.discrepancies.add(discrepancies, of: address.id)
                verdict.checked.append(address.id)
            } else {
                verdict.unreachable.append("\(address.id) (\(address.endpoint) did not return its data)")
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
            case .success: reason = "it has not applied revision \(revision)"
            case .failure(let failure): reason = failure.message
            }
            guard Moment.now < deadline, !interruption.isReceived else { return reason }
            nodes.pause(milliseconds: 100)
        }
    }
}
