public import Etcd

// The cost of etcd's operations, known before they run. One unit is about the time to visit one key.
//
// From disk format 7 on, the result of a log entry depends on its cost. So the cost follows from the replicated state
// alone, and a change of these formulas needs a new format.

extension Keyspace {
    /// The cost of any range, comparison, put or delete.
    private static let stepCost: Int = 8
    /// The cost of returning a key, or of undoing a change.
    private static let itemCost: Int = 4
    /// The keys that are counted, and the bytes that are compared, for one unit.
    private static let countedKeys: Int = 128
    private static let comparedBytes: Int = 512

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
        // The number of deleted keys has a limit of its own.
        case .deleteRange(let delete): sum.cost += Self.stepCost + count(in: delete.keys)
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
        guard later.count <= limit else { return later.count }
        var undone: (count: Int, bytes: Int) = (0, 0)
        for place in later where range.keys.contains(revisions[place].key) {
            undone.count += 1
            undone.bytes += revisions[place].before?.versioned.value.count ?? 0
        }
        let count: Int = count(in: range.keys) + undone.count
        var cost: Int = Self.stepCost + later.count + Self.itemCost * undone.count + count / Self.countedKeys
        guard !range.countOnly else { return cost }
        let returned: Int = range.limit > 0 ? min(count, Int(range.limit)) : count
        let visited: Int = range.stopsAtLimit && !range.isFiltered ? min(count, returned + 1) : count
        // Keeping the first n keys in order takes about log2 n comparisons for each key.
        let depth: Int = range.sortTarget == .key ? 0 : Int.bitWidth - max(0, returned - 1).leadingZeroBitCount
        cost += visited * (1 + depth) + Self.itemCost * returned
        guard range.sortTarget == .value, cost <= limit else { return cost }
        var bytes: Int = undone.bytes
        var left: Int = visited
        keys.map.forEach(in: range.keys) { _, entry in
            bytes += entry.versioned.value.count
            left -= 1
            return left > 0
        }
        return cost + bytes / Self.comparedBytes * (1 + depth)
    }

    /// A single key counts whether it exists or not.
    func count(in range: KeyRange) -> Int { range.isSingle ? 1 : keys.map.count(in: range) }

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
