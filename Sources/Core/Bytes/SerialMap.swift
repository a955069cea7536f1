/// A hash table for keys that this process assigns, such as request numbers.
///
/// It hashes with one multiplication where `Dictionary` runs SipHash, so its keys must not come from clients. It has no
/// iteration, and keeps the capacity of its largest size.
public struct SerialMap<Value> {
    /// Open addressing with linear probing.
    /// - Invariant: the count is a power of two, and at most half of the slots are used.
    @usableFromInline var keys: [UInt64?] = Array(repeating: nil, count: 8)
    /// Apart from the keys, so that a search copies no value.
    @usableFromInline var values: [Value?] = Array(repeating: nil, count: 8)
    @usableFromInline var used: Int = 0

    @inlinable public init() {}

    @inlinable public var count: Int { used }
    @inlinable public var isEmpty: Bool { used == 0 }

    @inlinable
    public subscript(key: UInt64) -> Value? { values[slot(of: key)] }

    @inlinable
    public func contains(_ key: UInt64) -> Bool { keys[slot(of: key)] != nil }

    @inlinable
    public mutating func set(_ value: consuming Value, forKey key: UInt64) {
        if 2 * (used + 1) > keys.count { grow() }
        let slot: Int = slot(of: key)
        if keys[slot] == nil { used += 1 }
        keys[slot] = key
        values[slot] = value
    }

    @inlinable
    public mutating func removeValue(forKey key: UInt64) -> Value? {
        var hole: Int = slot(of: key)
        guard keys[hole].take() != nil else { return nil }
        let removed: Value? = values[hole].take()
        used -= 1
        // Moves later entries back, so that no search stops at the hole before it reaches them.
        let mask: Int = keys.count - 1
        var next: Int = (hole + 1) & mask
        while let other = keys[next] {
            if (next - home(of: other)) & mask >= (next - hole) & mask {
                keys.swapAt(hole, next)
                values.swapAt(hole, next)
                hole = next
            }
            next = (next + 1) & mask
        }
        return removed
    }

    /// The slot at which the search for a key starts: Fibonacci hashing (Knuth, TAOCP 6.4) of groups of eight keys, so
    /// that consecutive requests share cache lines.
    @inlinable
    func home(of key: UInt64) -> Int {
        let group: UInt64 = ((key &>> 3) &* 0x9E37_79B9_7F4A_7C15) &>> UInt64(64 - keys.count.trailingZeroBitCount)
        return Int(truncatingIfNeeded: group & ~7 | key & 7)
    }

    /// The slot that has the key, or the empty one where it belongs.
    @inlinable
    func slot(of key: UInt64) -> Int {
        var slot: Int = home(of: key)
        while let other = keys[slot], other != key { slot = (slot + 1) & (keys.count - 1) }
        return slot
    }

    @inlinable
    mutating func grow() {
        let old: SerialMap = self
        keys = Array(repeating: nil, count: 2 * old.keys.count)
        values = Array(repeating: nil, count: keys.count)
        for case (let key?, let value) in zip(old.keys, old.values) {
            let slot: Int = slot(of: key)
            keys[slot] = key
            values[slot] = value
        }
    }
}
