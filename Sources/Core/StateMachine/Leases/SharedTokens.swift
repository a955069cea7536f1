import Bytes

/// The leases of keys that have the same token, since one entry wrote the keys. It follows from the leases.
struct SharedTokens: Sendable {
    private struct Group {
        /// Includes leases that have ended.
        let names: [[UInt8]]
        var heldCount: Int
    }

    /// By ``KeyClock/name(ofToken:)``. A token with one lease is absent, so that a single key costs nothing.
    private var groups = OrderedMap<Group>()

    /// Adds all leases with a new token.
    mutating func add(_ names: [[UInt8]], token: UInt64) {
        if names.count > 1 { groups.put(KeyClock.name(ofToken: token), Group(names: names, heldCount: names.count)) }
    }

    /// The leases that may have a token; none unless several do.
    func names(of token: UInt64) -> [[UInt8]] { groups.get(KeyClock.name(ofToken: token))?.names ?? [] }

    /// Counts the end of a lease.
    /// - Returns: true if another lease has the token.
    mutating func release(_ token: UInt64) -> Bool {
        guard groups.count > 0, case let name = KeyClock.name(ofToken: token), var group = groups.get(name) else {
            return false
        }
        group.heldCount -= 1
        if group.heldCount > 1 { groups.put(name, group) } else { groups.remove(name) }
        return true
    }
}
