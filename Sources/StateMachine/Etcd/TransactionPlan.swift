public import Etcd

/// The way of an operation through its transactions. As in etcd, all comparisons see the state before, nested ones too; what would fail
/// on the way refuses the whole; then the operations run in order, and later ones see what earlier ones wrote.
struct TransactionPlan {
    /// The most that one entry of the log may do: every member waits for it.
    static let maximumWork = 250_000
    static let maximumDeleted = 25_000
    /// The largest answer of a write, which must fit into a message between nodes, and that of a read, in bytes.
    static let maximumOutcomeBytes = 50 << 20
    static let maximumAnswerBytes = 1 << 30

    /// The verdict of each transaction, in the order in which they are met.
    private var verdicts: ArraySlice<Bool> = []
    /// The ranges, puts and deletes on the way.
    private(set) var steps: [RequestOp] = []

    init(_ operation: RequestOp, in keyspace: Keyspace) throws(EtcdError) { try follow(operation, keyspace) }

    private mutating func follow(_ operation: RequestOp, _ keyspace: Keyspace) throws(EtcdError) {
        guard let txn = operation.txn else {
            if let range = operation.range { try keyspace.check(range.revision) }
            return steps.append(operation)
        }
        let succeeds = txn.compare.allSatisfy(keyspace.holds)
        verdicts.append(succeeds)
        for next in succeeds ? txn.success : txn.failure { try follow(next, keyspace) }
    }

    /// - Throws: if the steps are too much for one entry.
    func checkSize(in keyspace: Keyspace) throws(EtcdError) {
        var (deleted, bytes) = (0, 0)
        for step in steps {
            deleted += step.deleteRange.map { keyspace.work(in: $0.keys) } ?? 0
            guard let read = step.read else { continue }
            bytes = keyspace.range(read).kvs.reduce(bytes) { $0 + $1.byteCount }
            guard step.range != nil else { continue }
            for case let put? in steps.lazy.map(\.put) where read.keys.contains(put.key) {
                bytes += put.key.count + put.value.count
            }
        }
        guard deleted <= Self.maximumDeleted else { throw .beyondLimit("deletes \(deleted) keys", Self.maximumDeleted) }
        guard bytes <= Self.maximumOutcomeBytes else {
            throw .beyondLimit("writes, and returns \(bytes) bytes", Self.maximumOutcomeBytes)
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

extension Keyspace {
    /// About the number of keys and changes that an operation may look at.
    public func work(of operation: RequestOp) -> Int {
        if let range = operation.range { return work(of: range) }
        guard let txn = operation.txn else { return operation.deleteRange.map { work(in: $0.keys) } ?? 1 }
        let branches = (txn.success.reduce(0) { $0 + work(of: $1) }, txn.failure.reduce(0) { $0 + work(of: $1) })
        return txn.compare.reduce(max(branches.0, branches.1)) { $0 + work(in: $1.keys) }
    }

    /// Answers an operation that cannot write.
    public func read(_ operation: RequestOp) -> EtcdResult {
        var result = EtcdResult()
        result.revision = revision
        do throws(EtcdError) {
            var (plan, bytes) = (try TransactionPlan(operation, in: self), 0)
            let response = plan.run(operation) { step in
                guard bytes <= TransactionPlan.maximumAnswerBytes, case .range(let request) = step else {
                    return .empty
                }
                let response = ResponseOp.range(range(request))
                bytes += response.byteCount
                return response
            }
            guard bytes <= TransactionPlan.maximumAnswerBytes else {
                throw .beyondLimit("returns \(bytes) bytes", TransactionPlan.maximumAnswerBytes)
            }
            result.response = response
        } catch {
            result.error = error
        }
        return result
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
