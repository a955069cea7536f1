/// Sums over all changes before a place in a ``ChangeLog``. The difference of two is the sum over a span.
struct ChangeTotals: Sendable {
    /// The memory that only the changes retain: a written value belongs to the next change, or to the store.
    var bytes: Int = 0
    var hash: StateHash = .zero
    /// The effect on the low 32 bits of the hash of all keys.
    var keysHash: UInt32 = 0

    mutating func add(_ change: borrowing KeyChange) {
        let replaced: UInt64 = change.before?.hash.low ?? 0
        let written: UInt64 = change.after?.hash.low ?? 0
        var hasher: ElementHasher = ElementHasher(.keyChange)
        hasher.add(UInt64(change.revision))
        hasher.add(replaced, written)
        hash += hasher.finish()
        bytes += Self.cost(keyCount: change.key.count, replacedCount: change.before?.versioned.value.count ?? 0)
        keysHash &+= UInt32(truncatingIfNeeded: written &- replaced)
    }

    /// The bytes that one change counts for, by the sizes of its key and of the value that it replaces.
    /// It is an upper bound for what is allocated. All releases must agree on it, since it decides what is evicted.
    static func cost(keyCount: Int, replacedCount: Int) -> Int { 256 + keyCount + replacedCount }
}
