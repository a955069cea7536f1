import Etcd

/// The way of an operation through its transactions. As in etcd, all comparisons see the state before, nested ones too; what would fail
/// on the way refuses the whole; then the operations run in order, and later ones see what earlier ones wrote.
struct TransactionPlan {
    /// The most that one entry of the log may cost: every member waits for it.
    static let maximumCost = 250_000
    /// The most keys that an entry before format 7 deletes.
    static let formerDeleted: Int = 25_000
    /// The largest response to a write, in bytes. It is encoded in one step for the node that has forwarded it.
    static let maximumOutcomeBytes: Int = 16 << 20
    /// The same for entries before format 7.
    static let formerOutcomeBytes: Int = 50 << 20
    /// The largest response to a read.
    static let maximumAnswerBytes = 1 << 30

    /// The verdict of each transaction, in the order in which they are met.
    private var verdicts: ArraySlice<Bool> = []
    /// The ranges, puts and deletes on the way.
    private(set) var steps: [RequestOp] = []

    /// For each range among the steps, its response if the other steps cannot change that. Set by
    /// ``checkOutcome(in:maximumBytes:)``.
    private(set) var knownRanges: ArraySlice<RangeResponse?> = []
    /// The operations that are not planned yet, the next one last.
    private var unplanned: [RequestOp] = []
    /// The number of comparisons of that operation that were found to hold.
    private var heldCount: Int = 0

    /// A plan that is not complete until ``proceed(in:while:)`` says so.
    init(_ operation: RequestOp) { unplanned = [operation] }

    /// Continues planning.
    /// - Parameter mayEvaluate: asked before each comparison.
    /// - Returns: false if it has stopped before a comparison.
    @discardableResult
    mutating func proceed(in keyspace: Keyspace, while mayEvaluate: (Compare) -> Bool = { _ in true }) throws(EtcdError)
        -> Bool
    {
        while let operation = unplanned.last {
            guard case .txn(let txn) = operation else {
                if let range = operation.range { try keyspace.check(range.revision) }
                steps.append(unplanned.removeLast())
                continue
            }
            while heldCount < txn.compare.count {
                guard mayEvaluate(txn.compare[heldCount]) else { return false }
                guard keyspace.holds(txn.compare[heldCount]) else { break }
                heldCount += 1
            }
            let succeeds: Bool = heldCount == txn.compare.count
            verdicts.append(succeeds)
            heldCount = 0
            unplanned.removeLast()
            unplanned += (succeeds ? txn.success : txn.failure).reversed()
        }
        return true
    }

    func checkDeletes(in keyspace: Keyspace) throws(EtcdError) {
        let deleted: Int = steps.reduce(0) { $0 + ($1.deleteRange.map { keyspace.count(in: $0.keys) } ?? 0) }
        guard deleted <= Self.formerDeleted else { throw .beyondLimit("deletes \(deleted) keys", Self.formerDeleted) }
    }

    /// Executes the reads on the state before, to find the size of the response.
    mutating func checkOutcome(in keyspace: Keyspace, maximumBytes: Int) throws(EtcdError) {
        var bytes: Int = 0
        guard steps.contains(where: { $0.read != nil }) else { return }
        let deletes: Bool = steps.contains { $0.deleteRange != nil }
        let puts: [PutRequest] = steps.compactMap(\.put)
        for step in steps {
            guard let read = step.read else { continue }
            let response: RangeResponse = keyspace.range(read)
            bytes = response.kvs.reduce(bytes) { $0 + $1.byteCount }
            guard step.range != nil else { continue }
            let written: [PutRequest] = puts.filter { read.keys.contains($0.key) }
            bytes = written.reduce(bytes) { $0 + $1.key.count + $1.value.count }
            knownRanges.append(written.isEmpty && !deletes ? response : nil)
        }
        guard bytes <= maximumBytes else {
            throw .beyondLimit("writes, and returns \(bytes) bytes", maximumBytes)
        }
    }

    /// Goes the way.
    /// - Parameter step: carries out a range, a put or a delete.
    mutating func run(_ operation: RequestOp, _ step: (RequestOp) -> ResponseOp) -> ResponseOp {
        guard let txn = operation.txn else { return step(operation) }
        var response = TxnResponse()
        (response.header, response.succeeded) = (ResponseHeader(), verdicts.removeFirst())
        for next in response.succeeded ? txn.success : txn.failure { response.responses.append(run(next, step)) }
        return .txn(response)
    }
}

extension RequestOp {
    /// The range of keys that its response has.
    fileprivate var read: RangeRequest? {
        if let put, put.prevKV { return .with { $0.key = put.key } }
        if let deleteRange, deleteRange.prevKV { return .with { $0.keys = deleteRange.keys } }
        return range
    }
}

extension EtcdError {
    static func beyondLimit(_ deed: String, _ limit: Int) -> EtcdError {
        EtcdError(
            .resourceExhausted,
            "the request \(deed), and the limit is \(limit). Nothing was changed: ask in smaller parts")
    }
}
