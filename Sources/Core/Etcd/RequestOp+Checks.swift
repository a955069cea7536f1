import Bytes

// What can be said of an operation without a look at the keys.
extension RequestOp {
    /// True if it or any operation within it is such.
    public func contains(where isSuch: (RequestOp) -> Bool) -> Bool {
        guard !isSuch(self) else { return true }
        guard let txn else { return false }
        return txn.success.contains { $0.contains(where: isSuch) }
            || txn.failure.contains { $0.contains(where: isSuch) }
    }

    public var mayWrite: Bool { writeCount > 0 }

    /// True if it reads, and all its ranges may be stale.
    public var isSerializable: Bool {
        if case .range(let range) = self { return range.serializable }
        return contains { $0.range != nil } && !contains { $0.range?.serializable == false } && !mayWrite
    }

    /// The most transactions within each other in a write: a log entry adds two levels to the 64 of a message.
    public static let maximumWriteDepth: Int = 30

    /// The number of transactions within each other.
    public var depth: Int {
        guard case .txn(let txn) = self else { return 0 }
        return 1 + txn.failure.reduce(txn.success.reduce(0) { max($0, $1.depth) }) { max($0, $1.depth) }
    }

    /// About the bytes of its keys and values.
    public var byteCount: Int {
        switch self {
        case .put(let put): put.key.count + put.value.count
        case .range(let range): range.key.count + range.rangeEnd.count
        case .deleteRange(let delete): delete.key.count + delete.rangeEnd.count
        case .txn(let txn):
            txn.compare.reduce(0) { $0 + $1.key.count + $1.value.count }
                + txn.success.reduce(0) { $0 + $1.byteCount } + txn.failure.reduce(0) { $0 + $1.byteCount }
        case .empty, .ambiguous: 0
        }
    }

    /// The number of its puts and deletes, with both branches of its transactions.
    public var writeCount: Int {
        switch self {
        case .put, .deleteRange: 1
        case .txn(let txn): txn.success.writeCount + txn.failure.writeCount
        case .range, .empty, .ambiguous: 0
        }
    }

    /// - Throws: what etcd refuses before it logs a request.
    public func validate(_ limits: RequestLimits) throws(EtcdError) {
        try validate(limits.keyBytes, operations: limits.operations)
        guard case .txn(let txn) = self else { return }
        try txn.success.validateWrites(limits)
        try txn.failure.validateWrites(limits)
    }

    private func validate(_ longestKey: Int, operations: Int) throws(EtcdError) {
        switch self {
        case .range(let range): if range.key.isEmpty { throw .emptyKey }
        case .deleteRange(let delete): if delete.key.isEmpty { throw .emptyKey }
        case .put(let put):
            if put.key.isEmpty { throw .emptyKey }
            if put.key.count > longestKey { throw .requestTooLarge }
            if put.ignoreValue, !put.value.isEmpty { throw .valueProvided }
            if put.ignoreLease, put.lease != 0 { throw .leaseProvided }
        case .txn(let txn):
            let count = max(txn.compare.count, txn.success.count, txn.failure.count)
            if count > operations { throw .tooManyOperations }
            // No key path: this one would be instantiated and interpreted at run time.
            for place in txn.compare.indices where txn.compare[place].key.isEmpty { throw .emptyKey }
            for operation in txn.success { try operation.validate(longestKey, operations: operations - count) }
            for operation in txn.failure { try operation.validate(longestKey, operations: operations - count) }
        case .empty: throw .keyNotFound
        case .ambiguous: throw EtcdError(.invalidArgument, "an operation of a transaction is one request, not several")
        }
    }
}

extension [RequestOp] {
    fileprivate var writeCount: Int { reduce(0) { $0 + $1.writeCount } }

    fileprivate func validateWrites(_ limits: RequestLimits) throws(EtcdError) {
        guard writeCount <= limits.writes else { throw .tooManyOperations }
        // discarded: only that there is no conflict matters here
        if count > 1 || first?.txn != nil { _ = try Writes(self) }
    }
}

/// The keys that a branch may write. A key is put once, and not both put and deleted; the two branches of a transaction exclude each other.
private struct Writes {
    /// Each with the index of the branch's operation that it belongs to. The puts ascend by key.
    private var puts: [(key: [UInt8], owner: Int)] = []
    private var deletes: [(keys: KeyRange, owner: Int)] = []

    /// - Complexity: O(n log n) for each level of nesting.
    init(_ branch: [RequestOp]) throws(EtcdError) {
        for (owner, operation) in branch.enumerated() {
            if let put = operation.put { puts.append((put.key, owner)) }
            if let delete = operation.deleteRange { deletes.append((delete.keys, owner)) }
            guard let txn = operation.txn else { continue }
            for nested in [try Writes(txn.success), try Writes(txn.failure)] {
                for put in nested.puts { puts.append((put.key, owner)) }
                for delete in nested.deletes { deletes.append((delete.keys, owner)) }
            }
        }
        puts.sort { KeyOrder.precedes($0.key, $1.key) }
        // The puts whose owner is not that of the one before.
        let boundaries: [Int] = puts.indices.dropFirst().filter { puts[$0].owner != puts[$0 - 1].owner }
        if boundaries.contains(where: { puts[$0].key == puts[$0 - 1].key }) { throw .duplicateKey }
        for delete in deletes {
            var other: Int = puts.partitionPoint { !KeyOrder.precedes($0.key, delete.keys.key) }
            if other < puts.count, puts[other].owner == delete.owner {
                let next: Int = boundaries.partitionPoint { $0 > other }
                other = next < boundaries.count ? boundaries[next] : puts.count
            }
            if other < puts.count, delete.keys.contains(puts[other].key) { throw .duplicateKey }
        }
    }
}
