import Bytes
import HTTP
import Load

/// Reads all keys from every node and compares them with the acknowledged writes.
struct WriteCheck {
    struct Verdict {
        /// The nodes that were compared, and those that could not be, each with the reason.
        var checked: [String] = []
        var unreachable: [String] = []
        var missing = 0
        /// The first few missing writes, for the report.
        var examples: [String] = []

        var isClean: Bool { missing == 0 && unreachable.isEmpty }
    }

    private static let catchUpNanoseconds: UInt64 = 30_000_000_000

    let nodes: NodeClients
    let members: BenchNodes
    let interruption: Interruption

    /// - Returns: `nil` if it was interrupted.
    func run(_ ledger: Ledger) -> Verdict? {
        var verdict = Verdict(unreachable: members.unreachable)
        for address in members.reachable.map(\.address) where !interruption.isReceived {
            StandardIO.progress("checking \(address.id)")
            if let reason = wait(for: address, toApply: ledger.highestRevision) {
                verdict.unreachable.append("\(address.id) (\(reason))")
            } else if compare(address.id, at: address.endpoint, ledger, &verdict) {
                verdict.checked.append(address.id)
            } else {
                verdict.unreachable.append("\(address.id) (\(address.endpoint) did not list its keys)")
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

    /// Reads the node's local data in pages and compares them. Returns false if the node does not answer.
    private func compare(_ nodeID: String, at client: Endpoint, _ ledger: Ledger, _ verdict: inout Verdict) -> Bool {
        var found: [Int: StoredKey] = [:]
        var after: String?
        repeat {
            let start = after.map { "&start_after=\(RequestTarget.percentEncoded($0.utf8))" } ?? ""
            let target = "\(BenchKeys.listTarget)&limit=1000&consistency=stale\(start)"
            guard !interruption.isReceived, let page = page(client, target) else { return false }
            for key in (page["entries"]?.array ?? []).compactMap(StoredKey.init) { found[key.number] = key }
            after = page["next"]?.string
        } while after != nil
        for (key, promise) in ledger.promises.enumerated() {
            guard let promise else { continue }
            let held = found[key]
            let isKept =
                held.map {
                    $0.revision > promise.revision || $0.revision == promise.revision && $0.sequence == promise.sequence
                } ?? false
            guard !isKept else { continue }
            verdict.missing += 1
            if verdict.examples.count < 5 {
                verdict.examples.append(
                    "\(nodeID): key \(key) was acknowledged at revision \(promise.revision), found \(held.map { String($0.revision) } ?? "nothing")"
                )
            }
        }
        return true
    }

    private func page(_ client: Endpoint, _ target: String) -> JSONObject? {
        guard case .success(let response) = nodes.ask([(client, HTTPClientRequest(.get, target))])[0],
            response.status == .ok
        else { return nil }
        return JSONObject(reading: response.body)
    }
}
