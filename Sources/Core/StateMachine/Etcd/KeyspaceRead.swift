import Bytes
public import Etcd

/// An operation that cannot write, executed in slices. A slice consists of whole ranges and comparisons.
public struct KeyspaceRead: Sendable {
    public enum Progress: Sendable {
        /// There is more to do. The next range or comparison has this cost.
        case suspended(cost: Int)
        case finished(EtcdResult)
        /// The response has about this many bytes, and was not kept.
        case measured(byteCount: Int)
    }

    private let operation: RequestOp
    private let keyspace: Keyspace
    private let keptBytes: Int
    private var plan: TransactionPlan
    /// The number of the plan's steps that are done, and the size of their responses.
    private var doneCount: Int = 0
    private var byteCount: Int = 0
    /// `nil` once they were dropped.
    private var responses: [ResponseOp]? = []

    /// - Parameter keptBytes: the most that it keeps between slices. Beyond that it only measures its response.
    public init(_ operation: RequestOp, in keyspace: Keyspace, keptBytes: Int = .max) {
        self.operation = operation
        self.keyspace = keyspace
        self.keptBytes = keptBytes
        plan = TransactionPlan(operation)
    }

    /// Continues as far as `budget` allows, in units of ``Keyspace/cost(of:limit:)``; `nil` for no limit.
    public mutating func advance(budget: Int?) -> Progress {
        var result: EtcdResult = EtcdResult()
        result.revision = keyspace.revision
        do throws(EtcdError) {
            if let cost = try runSteps(budget: budget) {
                if byteCount > keptBytes { responses = nil }
                return .suspended(cost: cost)
            }
            guard var responses = responses?[...] else { return .measured(byteCount: byteCount) }
            result.response = plan.run(operation) { _ in responses.removeFirst() }
        } catch {
            result.error = error
        }
        return .finished(result)
    }

    /// - Returns: the cost of the first step that did not fit; `nil` if all are done.
    private mutating func runSteps(budget: Int?) throws(EtcdError) -> Int? {
        var left: Int = budget ?? 0
        var nextCost: Int = 0
        func spend(_ cost: @autoclosure () -> Int) -> Bool {
            guard budget != nil else { return true }
            nextCost = cost()
            left -= nextCost
            return left >= 0
        }
        guard try plan.proceed(in: keyspace, while: { [keyspace] in spend(keyspace.cost(of: $0)) }) else {
            return nextCost
        }
        while doneCount < plan.steps.count {
            let range: RangeRequest? = plan.steps[doneCount].range
            guard spend(range.map { keyspace.cost(of: $0, limit: .max) } ?? 0) else { return nextCost }
            let response: ResponseOp = range.map { .range(keyspace.range($0)) } ?? .empty
            doneCount += 1
            byteCount += response.byteCount
            guard byteCount <= TransactionPlan.maximumAnswerBytes else {
                throw .beyondLimit("returns \(byteCount) bytes", TransactionPlan.maximumAnswerBytes)
            }
            responses?.append(response)
        }
        return nil
    }
}

extension Keyspace {
    /// Executes an operation that cannot write, in one piece.
    public func read(_ operation: RequestOp) -> EtcdResult {
        var read: KeyspaceRead = KeyspaceRead(operation, in: self)
        guard case .finished(let result) = read.advance(budget: nil) else {
            invariantFailure("a read without a budget did not finish")
        }
        return result
    }
}
