import Raft

/// The clusters of the nodes at the addresses in `--peers` and `--join`. Members of several clusters that should be one, as after a backup was restored on each
/// machine, are all well by themselves, and clients behind one balancer write into several stores.
struct ListedNodes {
    /// The pauses between two rounds of questions grow from the first to the longest, in milliseconds.
    private static let firstWait: UInt64 = 1_000
    private static let longestWait: UInt64 = 30_000

    /// A node that belongs to a cluster.
    struct Found: Equatable {
        let name: String
        let cluster: ClusterID
    }

    let addresses: [String]
    /// The answers of the last round, by address; looked up.
    private(set) var found: [String: Found] = [:]
    private var wait = ListedNodes.firstWait
    private(set) var nextRound = Instant.zero

    init(_ addresses: [String]) { self.addresses = addresses }

    /// The addresses to ask now.
    mutating func due(now: Instant) -> [String] {
        guard now >= nextRound else { return [] }
        nextRound = now.advanced(byMilliseconds: wait)
        wait = min(2 * wait, ListedNodes.longestWait)
        return addresses
    }

    /// - Parameter answer: `nil` if no member of a cluster answered.
    mutating func take(_ answer: Found?, from address: String, isForeign: Bool) {
        found[address] = answer
        // Soon again, to see that it was mended.
        if isForeign { wait = ListedNodes.firstWait }
    }
}
