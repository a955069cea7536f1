/// The limits on the shape of a request.
public struct RequestLimits: Sendable {
    /// The most comparisons, and operations of a branch, along any path through nested transactions.
    public var operations: Int
    /// The longest key that may be written, in bytes.
    public var keyBytes: Int
    /// The most puts and deletes of one branch, with all that is nested in it.
    public var writes: Int = .max

    public static let defaultOperations: Int = 128
    /// The most that `--max-txn-ops` may be. More operations exceed the cost limit of a write.
    public static let maximumOperations: Int = 30_000

    /// The limits that release 0.4 checks when it applies an entry.
    public static let former: RequestLimits = RequestLimits(operations: 128, keyBytes: 1024, writes: 1024)

    public init(operations: Int = RequestLimits.defaultOperations, keyBytes: Int = 4096, writes: Int = .max) {
        self.operations = operations
        self.keyBytes = keyBytes
        self.writes = writes
    }

    /// The most fields of a request at all levels, or values of its JSON: enough for a comparison and two puts for each
    /// operation.
    public var fields: Int { max(32_768, 16 * min(operations, RequestLimits.maximumOperations)) }
}
