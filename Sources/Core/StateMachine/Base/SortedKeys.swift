import Bytes

/// Keys in ascending order, laid out to be searched.
///
/// Every key is an array of its own, somewhere in memory, so a search that compared keys would wait for memory at every
/// step. It compares *heads* instead: the eight bytes that follow the prefix which all keys here share, side by side in
/// one array. Only keys whose heads are equal are looked at themselves, which among neighbours is rare.
struct SortedKeys: Sendable {
    /// Among up to this many heads, a search first reads one in each cache line. These loads overlap, whereas those of
    /// a binary search wait for each other.
    private static let scannedCount: Int = 256

    /// - Invariant: ascends; strictly, except in ``KeyedOffsets``.
    private(set) var keys: [[UInt8]] = []

    /// Every key begins with it; not always the longest such.
    private var prefix: [UInt8] = []

    /// The head of each key after `prefix`.
    /// - Invariant: as many as `keys`.
    private var heads: [UInt64] = []

    init(_ keys: [[UInt8]] = []) {
        self.keys = keys
        rebuild()
    }

    var count: Int { keys.count }

    /// True if there are this many keys. It reads every array at once, so their cache misses overlap.
    @inline(__always)
    func has(count: Int) -> Bool { (keys.count ^ count) | (heads.count ^ count) | (prefix.count & .min) == 0 }

    subscript(index: Int) -> [UInt8] { keys[index] }

    /// The number of keys that sort before `key`: its place if it is here, else where it would be inserted.
    /// - Complexity: O(log n).
    func lowerBound(of key: [UInt8]) -> Int {
        partition(around: key) { KeyOrder.precedes($0, key) }
    }

    /// The number of keys that sort before `key` or equal it.
    /// - Complexity: O(log n).
    func upperBound(of key: [UInt8]) -> Int {
        keys.isEmpty ? 0 : partition(around: key) { !KeyOrder.precedes(key, $0) }
    }

    /// The index of `key`. Unlike ``lowerBound(of:)``, it need not check the prefix, since a match compares all bytes.
    /// - Complexity: O(log n).
    func index(of key: [UInt8]) -> Int? {
        guard key.count >= prefix.count else { return nil }
        let head = KeyOrder.head(of: key, from: prefix.count)
        let places: Range<Int> = places(of: head)
        let index: Int = places.dropLast().partitionPoint { !KeyOrder.precedes(keys[$0], key) }
        return !places.isEmpty && KeyOrder.areEqual(keys[index], key) ? index : nil
    }

    /// True if `key` is at `index`, which may be `count`. Reads the stored key only if the heads are equal.
    func has(_ key: [UInt8], at index: Int) -> Bool {
        index < count && key.count >= prefix.count && heads[index] == KeyOrder.head(of: key, from: prefix.count)
            && KeyOrder.areEqual(keys[index], key)
    }

    /// Inserts a key.
    /// - Precondition: `index` is its ``lowerBound(of:)``, and it is not here.
    mutating func insert(_ key: [UInt8], at index: Int) {
        keys.insertSparingly(key, at: index)
        let shared = KeyOrder.sharedPrefixCount(prefix, key)
        if keys.count == 1 || shared < prefix.count {
            rebuild()
        } else {
            heads.insertSparingly(KeyOrder.head(of: key, from: shared), at: index)
        }
    }

    mutating func remove(at index: Int) {
        keys.remove(at: index)
        heads.remove(at: index)
    }

    /// Takes the keys from `index` on away.
    mutating func split(at index: Int) -> SortedKeys {
        var upper: SortedKeys = SortedKeys()
        (upper.keys, upper.heads, upper.prefix) = (keys.split(at: index), heads.split(at: index), prefix)
        upper.lengthenPrefix()
        lengthenPrefix()
        return upper
    }

    /// Reads all keys only if they share more than `prefix`.
    private mutating func lengthenPrefix() {
        guard let first = keys.first, let last = keys.last else { return rebuild() }
        if KeyOrder.sharedPrefixCount(first, last) > prefix.count { rebuild() }
    }

    /// Adds keys that all sort after those here.
    mutating func append(_ more: some Sequence<[UInt8]>) {
        keys += more
        rebuild()
    }

    /// The indexes of the keys with this head, or the empty range at which they would be.
    @inline(__always)
    private func places(of head: UInt64) -> Range<Int> {
        var range: Range<Int> = heads.indices
        if heads.count <= Self.scannedCount {
            var groups: Int = 0
            for group in 0..<heads.count / 8 { groups &+= heads[8 &* group &+ 7] < head ? 1 : 0 }
            range = 8 * groups..<min(8 * groups + 7, heads.count)
        }
        let start: Int = range.partitionPoint { heads[$0] >= head }
        guard start < heads.count, heads[start] == head else { return start..<start }
        guard start + 1 < heads.count, heads[start + 1] == head else { return start..<start + 1 }
        return start..<(start..<heads.count).partitionPoint { heads[$0] > head }
    }

    /// Finds the prefix anew: all keys share what the first and the last one do.
    private mutating func rebuild() {
        guard let first = keys.first, let last = keys.last else {
            prefix = []
            heads = []
            return
        }
        let shared = KeyOrder.sharedPrefixCount(first, last)
        prefix = Array(first[..<shared])
        heads = keys.map { KeyOrder.head(of: $0, from: shared) }
    }

    /// The number of keys below the place of `key`; `isBelow` decides for keys with the same head.
    @inline(__always)
    private func partition(around key: [UInt8], isBelow: ([UInt8]) -> Bool) -> Int {
        guard KeyOrder.sharedPrefixCount(prefix, key) == prefix.count else {
            return KeyOrder.precedes(key, prefix) ? 0 : keys.count
        }
        let head = KeyOrder.head(of: key, from: prefix.count)
        return places(of: head).partitionPoint { !isBelow(keys[$0]) }
    }
}

extension Array {
    /// Inserts an element. A full array grows by an eighth: with the usual doubling, a third of what a million keys take beside their own bytes
    /// and those of their values was empty.
    mutating func insertSparingly(_ element: Element, at index: Int) {
        if count == capacity { reserveCapacity(count + count / 8 + 8) }
        insert(element, at: index)
    }

    /// Takes the elements from `index` on away. Neither array has spare capacity afterwards.
    mutating func split(at index: Int) -> [Element] {
        let upper: [Element] = takeLast(count - index)
        self = takeLast(index)
        return upper
    }

    /// Moves the elements. A copy would retain each one, and so wait for memory that was not used for long.
    private mutating func takeLast(_ count: Int) -> [Element] {
        // Safe: it initializes all elements.
        unsafe Array(unsafeUninitializedCapacity: count) { buffer, initialized in
            for index in (0..<count).reversed() { unsafe buffer.initializeElement(at: index, to: removeLast()) }
            initialized = count
        }
    }
}
