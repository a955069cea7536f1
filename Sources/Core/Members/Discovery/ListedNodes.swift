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
    /// Those that lead to this node itself. Never iterated.
    var ownAddresses: Set<String> = []
    private var wait = ListedNodes.firstWait
    private(set) var nextRound = Instant.zero

    init(_ addresses: [String]) { self.addresses = addresses }

    /// True if the addresses are to be asked now.
    /// - Parameter isUrgent: true if the node serves nothing meanwhile, so that the pauses must not grow.
    mutating func beginRound(isUrgent: Bool, now: Instant) -> Bool {
        guard now >= nextRound else { return false }
        nextRound = now.advanced(byMilliseconds: wait)
        if !isUrgent { wait = min(2 * wait, ListedNodes.longestWait) }
        return true
    }

    mutating func advanceRound() { nextRound = .zero }

    /// - Parameter answer: `nil` if no member of a cluster answered.
    mutating func take(_ answer: Found?, from address: String, isForeign: Bool) {
        found[address] = answer
        // Soon again, to see that it was mended.
        if isForeign { wait = ListedNodes.firstWait }
    }
}
