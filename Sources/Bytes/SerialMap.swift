/// A hash table for keys that this process assigns, such as request numbers.
///
/// It hashes with one multiplication where `Dictionary` runs SipHash, so its keys must not come from clients. It has no
/// iteration, and keeps the capacity of its largest size.
public struct SerialMap<Value> {
    /// Open addressing with linear probing.
    /// - Invariant: the count is a power of two, and at most half of the slots are used.
    @usableFromInline var slots: [(key: UInt64, value: Value)?] = Array(repeating: nil, count: 8)
    @usableFromInline var used: Int = 0

    @inlinable public init() {}

    @inlinable public var count: Int { used }
    @inlinable public var isEmpty: Bool { used == 0 }

    @inlinable
    public subscript(key: UInt64) -> Value? { slots[place(of: key)]?.value }

    /// Sets the value of a key.
    @inlinable
    public mutating func set(_ value: Value, forKey key: UInt64) {
        if 2 * (used + 1) > slots.count { grow() }
        let place: Int = place(of: key)
        if slots[place] == nil { used += 1 }
        slots[place] = (key, value)
    }

    @inlinable
    public mutating func removeValue(forKey key: UInt64) -> Value? {
        var hole: Int = place(of: key)
        guard let removed = slots[hole].take() else { return nil }
        used -= 1
        // Moves later entries back, so that no search stops at the hole before it reaches them.
        let mask: Int = slots.count - 1
        var next: Int = (hole + 1) & mask
        while let other = slots[next]?.key {
            if (next - home(of: other)) & mask >= (next - hole) & mask {
                slots.swapAt(hole, next)
                hole = next
            }
            next = (next + 1) & mask
        }
        return removed.value
    }

    /// The slot at which the search for a key starts: Fibonacci hashing (Knuth, TAOCP 6.4).
    @inlinable
    func home(of key: UInt64) -> Int {
        Int(truncatingIfNeeded: (key &* 0x9E37_79B9_7F4A_7C15) &>> UInt64(64 - slots.count.trailingZeroBitCount))
    }

    /// The slot that has the key, or the empty one where it belongs.
    @inlinable
    func place(of key: UInt64) -> Int {
        var place: Int = home(of: key)
        while let other = slots[place]?.key, other != key { place = (place + 1) & (slots.count - 1) }
        return place
    }

    @inlinable
    mutating func grow() {
        let old: [(key: UInt64, value: Value)?] = slots
        slots = Array(repeating: nil, count: 2 * old.count)
        for case let entry? in old { slots[place(of: entry.key)] = entry }
    }
}
