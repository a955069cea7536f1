import Bytes

/// Counts the leases of keys that have the same token, since one entry wrote the keys. It follows from the leases.
struct SharedTokens: Sendable {
    /// By ``KeyClock/name(ofToken:)``. A token with one lease is absent, so that a single key costs nothing.
    private var counts = OrderedMap<Int>()

    init() {}

    /// - Parameter tokens: that of each key's lease, in any order.
    init(_ tokens: [UInt64]) {
        let sorted = tokens.sorted()
        for (previous, token) in zip(sorted, sorted.dropFirst()) where previous == token { share(token) }
    }

    /// Counts a further lease with a token that has one already.
    mutating func share(_ token: UInt64) {
        let name = KeyClock.name(ofToken: token)
        counts.put(name, (counts.get(name) ?? 1) + 1)
    }

    /// Counts the end of a lease.
    /// - Returns: true if another lease has the token.
    mutating func release(_ token: UInt64) -> Bool {
        guard counts.count > 0, case let name = KeyClock.name(ofToken: token), let count = counts.get(name) else {
            return false
        }
        if count > 2 { counts.put(name, count - 1) } else { counts.remove(name) }
        return true
    }
}
