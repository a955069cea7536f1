import Bytes

// What can be said of an operation without a look at the keys.
extension RequestOp {
    /// The most comparisons, and operations of a branch, along any path through nested transactions.
    public static let maximumOperations = 128

    /// True if it or any operation within it is such.
    public func contains(where isSuch: (RequestOp) -> Bool) -> Bool {
        guard !isSuch(self) else { return true }
        guard let txn else { return false }
        return txn.success.contains { $0.contains(where: isSuch) }
            || txn.failure.contains { $0.contains(where: isSuch) }
    }

    public var mayWrite: Bool { contains { $0.put != nil || $0.deleteRange != nil } }

    /// True if it reads, and all its ranges may be stale.
    public var isSerializable: Bool {
        contains { $0.range != nil } && !contains { $0.range?.serializable == false } && !mayWrite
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

    /// - Parameter longestKey: that may be written, in bytes.
    /// - Throws: what etcd refuses before it logs a request.
    public func validate(longestKey: Int) throws(EtcdError) {
        try validate(longestKey, operations: RequestOp.maximumOperations)
        // discarded: only that there is no clash matters here
        if let txn { _ = try (Writes(txn.success), Writes(txn.failure)) }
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
            if txn.compare.contains(where: \.key.isEmpty) { throw .emptyKey }
            for operation in txn.success + txn.failure {
                try operation.validate(longestKey, operations: operations - count)
            }
        case .empty: throw .keyNotFound
        case .ambiguous: throw EtcdError(.invalidArgument, "an operation of a transaction is one request, not several")
        }
    }
}

/// The keys that a branch may write. A key is put once, and not both put and deleted; the two branches of a transaction exclude each other.
private struct Writes {
    /// The most of them in one branch with all that is nested in it.
    private static let maximumCount = 1024

    /// Ascending.
    var puts: [[UInt8]] = []
    var deletes: [KeyRange] = []

    init(_ branch: [RequestOp]) throws(EtcdError) {
        for operation in branch {
            var (newPuts, newDeletes) = (
                operation.put.map { [$0.key] } ?? [], operation.deleteRange.map { [$0.keys] } ?? []
            )
            if let txn = operation.txn {
                let (success, failure) = (try Writes(txn.success), try Writes(txn.failure))
                newPuts = success.puts.merged(with: failure.puts)
                newDeletes = success.deletes + failure.deletes
            }
            guard puts.count + deletes.count + newPuts.count + newDeletes.count <= Writes.maximumCount else {
                throw .tooManyOperations
            }
            guard !newPuts.contains(where: { puts.hasKey(in: KeyRange($0)) }),
                newPuts.isEmpty || !deletes.contains(where: newPuts.hasKey), !newDeletes.contains(where: puts.hasKey)
            else { throw .duplicateKey }
            puts = puts.merged(with: newPuts)
            deletes += newDeletes
        }
    }
}

// Keys in ascending order.
extension [[UInt8]] {
    fileprivate func hasKey(in range: KeyRange) -> Bool {
        let first: Int = partitionPoint { !KeyOrder.precedes($0, range.key) }
        return first < count && range.contains(self[first])
    }

    /// - Complexity: O(log n) comparisons for each key of the shorter list.
    fileprivate func merged(with other: [[UInt8]]) -> [[UInt8]] {
        guard other.count <= count else { return other.merged(with: self) }
        var all: [[UInt8]] = self
        for key in other { all.insert(key, at: all.partitionPoint { KeyOrder.precedes(key, $0) }) }
        return all
    }
}
