public import Etcd

// The cost of etcd's operations, known before they run. One unit is about the time to visit one key.
//
// From disk format 7 on, the result of a log entry depends on its cost. So the cost follows from the replicated state
// alone, and a change of these formulas needs a new format.

extension Keyspace {
    /// The cost of any range, comparison, put or delete.
    private static let stepCost: Int = 8
    /// The cost of returning a key, or of finding an earlier version of it.
    private static let itemCost: Int = 4
    /// The keys that are counted, and the bytes that are compared, for one unit.
    private static let countedKeys: Int = 128
    private static let comparedBytes: Int = 512
    /// The changes after a revision whose index is searched for one unit.
    private static let indexedChanges: Int = 512

    /// The cost of an operation, with both branches of its transactions.
    /// - Returns: any number above `limit` if the cost exceeds that.
    /// - Complexity: O(min(cost, limit)).
    public func cost(of operation: RequestOp, limit: Int) -> Int {
        var sum: (cost: Int, ranges: Int, puts: Int) = (0, 0, 0)
        add(operation, to: &sum, limit: limit)
        // Each range may return each key that the transaction puts.
        return sum.cost + Self.itemCost * sum.ranges * sum.puts
    }

    private func add(_ operation: RequestOp, to sum: inout (cost: Int, ranges: Int, puts: Int), limit: Int) {
        switch operation {
        case .range(let range):
            sum.cost += cost(of: range, limit: limit - sum.cost)
            sum.ranges += 1
        case .put:
            sum.cost += Self.stepCost
            sum.puts += 1
        // Many keys are deleted on a worker: see ``deletedCount(by:limit:)``.
        case .deleteRange(let delete):
            sum.cost += Self.stepCost + count(in: delete.keys) / (delete.prevKV ? 1 : Self.countedKeys)
        case .txn(let txn):
            for compare in txn.compare where sum.cost <= limit { sum.cost += cost(of: compare) }
            for next in txn.success where sum.cost <= limit { add(next, to: &sum, limit: limit) }
            for next in txn.failure where sum.cost <= limit { add(next, to: &sum, limit: limit) }
        case .empty, .ambiguous: break
        }
    }

    func cost(of compare: Compare) -> Int {
        let bytes: Int = compare.target == .value ? compare.value.count : 0
        return Self.stepCost + count(in: compare.keys) * (1 + bytes / Self.comparedBytes)
    }

    /// - Returns: any number above `limit` if the cost exceeds that.
    func cost(of range: RangeRequest, limit: Int) -> Int {
        let later: Range<Int> = changes(after: range.revision)
        var cost: Int = Self.stepCost + min(later.count, ChangeLog.runLength) / 2 + later.count / Self.indexedChanges
        guard cost <= limit else { return cost }
        let (created, deleted): (Int, Int) =
            later.isEmpty ? (0, 0) : revisions.log.turnover(in: KeyBounds(range.keys), from: later.lowerBound)
        let count: Int = count(in: range.keys) + deleted
        cost += count / Self.countedKeys
        guard !range.countOnly else { return cost }
        let returned: Int = range.limit > 0 ? min(count, Int(range.limit)) : count
        let visited: Int = range.stopsAtLimit && !range.isFiltered ? min(count, returned + 1) : count
        // Keeping the first n keys in order takes about log2 n comparisons for each key.
        let depth: Int = range.sortTarget == .key ? 0 : Int.bitWidth - max(0, returned - 1).leadingZeroBitCount
        cost += visited * (1 + depth) + Self.itemCost * returned
        // Each key may need a search among its versions, and any key that came or went since may be in the way.
        if !later.isEmpty { cost += Self.itemCost * visited + created + deleted }
        guard range.sortTarget == .value, cost <= limit else { return cost }
        var bytes: Int = 0
        var left: Int = visited
        let visit: ([UInt8], KeyEntry) -> Bool = { _, entry in
            bytes += entry.versioned.value.count
            left -= 1
            return left > 0
        }
        if later.isEmpty {
            keys.map.forEach(in: range.keys, visit)
        } else {
            forEachEarlier(in: range, before: later, visit)
        }
        return cost + bytes / Self.comparedBytes * (1 + depth)
    }

    /// A single key counts whether it exists or not.
    func count(in range: KeyRange) -> Int { range.isSingle ? 1 : keys.map.count(in: range) }

    /// The most keys that an operation may delete, with both branches of its transactions.
    /// - Returns: any number above `limit` if they exceed that.
    public func deletedCount(by operation: RequestOp, limit: Int) -> Int {
        guard case .txn(let txn) = operation else { return operation.deleteRange.map { count(in: $0.keys) } ?? 0 }
        var sum: Int = 0
        for next in txn.success where sum <= limit { sum += deletedCount(by: next, limit: limit - sum) }
        for next in txn.failure where sum <= limit { sum += deletedCount(by: next, limit: limit - sum) }
        return sum
    }

    /// The keys and changes that an operation may look at: the measure of release 0.4, for entries before format 7.
    func formerCost(of operation: RequestOp) -> Int {
        if let range = operation.range {
            let most: Int = range.countOnly ? 1 : range.isPage ? Int(range.limit) : .max
            return min(count(in: range.keys), most) + changes(after: range.revision).count
        }
        guard let txn = operation.txn else { return operation.deleteRange.map { count(in: $0.keys) } ?? 1 }
        let branches: [Int] = [txn.success, txn.failure].map { $0.reduce(0) { $0 + formerCost(of: $1) } }
        return txn.compare.reduce(max(branches[0], branches[1])) { $0 + count(in: $1.keys) }
    }
}
