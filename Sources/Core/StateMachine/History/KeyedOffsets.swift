import Bytes
import Etcd

/// A range of keys as a half-open interval.
struct KeyBounds {
    let start: [UInt8]
    /// `nil` for no end.
    let end: [UInt8]?

    init(_ range: KeyRange) {
        start = range.key
        end = range.isSingle ? range.key + [0] : range.isOpenEnded ? nil : range.rangeEnd
    }

    func contains(_ key: [UInt8]) -> Bool {
        !KeyOrder.precedes(key, start) && end.map { KeyOrder.precedes(key, $0) } ?? true
    }
}

/// The keys of some changes in a run of a ``ChangeLog``, with their offsets there. Sorted once the run is full.
struct KeyedOffsets: Sendable {
    /// Those within a range, ascending by key.
    struct Selection {
        let keys: [[UInt8]]
        let offsets: [UInt16]
        /// The place of offset 0.
        let base: Int
        /// The indexes of `keys` and `offsets` that are selected. Never empty at first.
        var indexes: Range<Int>
    }

    private var unsorted: [[UInt8]] = []
    /// A key may occur several times.
    private var sorted: SortedKeys = SortedKeys()
    private var offsets: [UInt16] = []

    mutating func append(_ key: [UInt8], at offset: Int) {
        unsorted.append(key)
        offsets.append(UInt16(offset))
    }

    mutating func sort() {
        let order: [Int] = order(of: Array(unsorted.indices))
        sorted = SortedKeys(order.map { unsorted[$0] })
        offsets = order.map { offsets[$0] }
        unsorted = []
    }

    /// The number of keys within `bounds` whose offset is at least `first`.
    func count(in bounds: KeyBounds, from first: Int) -> Int {
        guard unsorted.isEmpty else {
            return unsorted.indices.count { offsets[$0] >= first && bounds.contains(unsorted[$0]) }
        }
        let indexes: Range<Int> = indexes(in: bounds)
        return first <= 0 ? indexes.count : offsets[indexes].count { $0 >= first }
    }

    /// - Returns: `nil` if no key is within `bounds`.
    func select(_ bounds: KeyBounds, base: Int) -> Selection? {
        var selection: Selection = Selection(
            keys: sorted.keys, offsets: offsets, base: base, indexes: indexes(in: bounds))
        if !unsorted.isEmpty {
            let order: [Int] = order(of: unsorted.indices.filter { bounds.contains(unsorted[$0]) })
            selection = Selection(
                keys: order.map { unsorted[$0] }, offsets: order.map { offsets[$0] }, base: base, indexes: order.indices
            )
        }
        return selection.indexes.isEmpty ? nil : selection
    }

    private func indexes(in bounds: KeyBounds) -> Range<Int> {
        guard sorted.count > 0 else { return 0..<0 }
        let start: Int = sorted.lowerBound(of: bounds.start)
        return start..<max(start, bounds.end.map(sorted.lowerBound) ?? sorted.count)
    }

    /// Compares heads first, as ``SortedKeys`` does, so that few comparisons read the keys.
    private func order(of indexes: [Int]) -> [Int] {
        guard let first = unsorted.first else { return [] }
        let shared: Int = indexes.reduce(first.count) { min($0, KeyOrder.sharedPrefixCount(first, unsorted[$1])) }
        var heads: [(head: UInt64, index: Int)] = indexes.map { (KeyOrder.head(of: unsorted[$0], from: shared), $0) }
        heads.sort {
            $0.head == $1.head ? KeyOrder.precedes(unsorted[$0.index], unsorted[$1.index]) : $0.head < $1.head
        }
        return heads.map(\.index)
    }
}
