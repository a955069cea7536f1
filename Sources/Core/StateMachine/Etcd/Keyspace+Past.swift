import Bytes
public import Etcd

// Reads at earlier revisions: docs/internals/apis.md#history.
extension Keyspace {
    /// The places of the changes that came after a revision.
    func changes(after wanted: Int64) -> Range<Int> {
        wanted > 0 && wanted < revision ? revisions.log.places(from: wanted + 1) : 0..<0
    }

    /// The number of keys in a range before the changes at `later`.
    func count(in range: KeyRange, before later: Range<Int>) -> Int {
        let present: Int = keys.map.count(in: range)
        guard !later.isEmpty else { return present }
        let (created, deleted): (Int, Int) = revisions.log.turnover(in: KeyBounds(range), from: later.lowerBound)
        return present - created + deleted
    }

    /// Calls `body` with the entries of a request's range at its revision, until it returns false.
    /// - Parameter later: the changes after that revision; not empty.
    /// - Complexity: O(log² versions) for each entry, and O(1) for each key on the way that was created later.
    func forEachEarlier(in request: RangeRequest, before later: Range<Int>, _ body: ([UInt8], KeyEntry) -> Bool) {
        let log: ChangeLog = revisions.log
        let wanted: Int64 = request.revision
        let range: KeyRange = request.keys
        let bounds: KeyBounds = KeyBounds(range)
        let isDescending: Bool = request.isInReverseKeyOrder
        var deleted: DeletionMerge = DeletionMerge(
            log.deletions(in: bounds, from: later.lowerBound, createdBy: wanted), isDescending: isDescending)
        var isWanted: Bool = true
        func visitDeleted(before key: [UInt8]?) {
            while isWanted, let place = deleted.next(before: key) {
                guard place >= later.lowerBound, let last = log.oldEntry(at: place), last.created <= wanted,
                    let entry = log.entry(before: later.lowerBound, leadingTo: place)
                else { continue }
                isWanted = body(log.key(at: place), entry)
            }
        }
        func visit(_ key: [UInt8], _ present: KeyEntry) -> Bool {
            guard present.created <= wanted else { return true }
            visitDeleted(before: key)
            let entry: KeyEntry? =
                present.modified <= wanted
                ? present : log.place(of: present).flatMap { log.entry(before: later.lowerBound, leadingTo: $0) }
            if isWanted, let entry { isWanted = body(key, entry) }
            return isWanted
        }
        if isDescending {
            keys.map.forEachDescending(before: bounds.end) { !KeyOrder.precedes($0, bounds.start) && visit($0, $1) }
        } else {
            keys.map.forEach(in: range, visit)
        }
        visitDeleted(before: nil)
    }

    /// A hash of all keys at a revision, the same on every member.
    public func hash(at wanted: Int64) throws(EtcdError) -> UInt32 {
        try check(wanted)
        let later: Range<Int> = changes(after: wanted)
        var hash: UInt32 = UInt32(truncatingIfNeeded: keys.hash.low)
        if !later.isEmpty {
            let earlier: ChangeTotals = revisions.log.totals(before: later.lowerBound, keys: keys.map)
            hash &-= revisions.log.totals.keysHash &- earlier.keysHash
        }
        // Inverted, since clients take 0 for no hash.
        return ~hash
    }
}

/// Merges sorted lists of deletions into one order.
private struct DeletionMerge {
    private var lists: [KeyedOffsets.Selection]
    private let isDescending: Bool
    /// The indexes of the lists that are not exhausted. The last one has the next key.
    private var order: [Int] = []

    init(_ lists: [KeyedOffsets.Selection], isDescending: Bool) {
        self.lists = lists
        self.isDescending = isDescending
        for list in lists.indices.reversed() { enqueue(list) }
    }

    /// The place of the next deletion, if its key comes before `key`.
    /// - Parameter key: `nil` for any.
    mutating func next(before key: [UInt8]?) -> Int? {
        guard let list = order.last, key.map({ precedes(self.key(of: list), $0) }) ?? true else { return nil }
        let place: Int = lists[list].base + Int(lists[list].offsets[head(of: list)])
        lists[list].indexes = isDescending ? lists[list].indexes.dropLast() : lists[list].indexes.dropFirst()
        order.removeLast()
        if !lists[list].indexes.isEmpty { enqueue(list) }
        return place
    }

    private mutating func enqueue(_ list: Int) {
        let key: [UInt8] = key(of: list)
        // The deletions of a range follow each other in one list.
        guard let next = order.last, precedes(self.key(of: next), key) else { return order.append(list) }
        order.insert(list, at: order.partitionPoint { precedes(self.key(of: $0), key) })
    }

    private func head(of list: Int) -> Int {
        isDescending ? lists[list].indexes.upperBound - 1 : lists[list].indexes.lowerBound
    }

    private func key(of list: Int) -> [UInt8] { lists[list].keys[head(of: list)] }

    private func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        isDescending ? KeyOrder.precedes(right, left) : KeyOrder.precedes(left, right)
    }
}
