import Bytes

/// The requests and answers of clients, with the times of both: all that the checkers judge by. The store is empty at the beginning.
public struct History: Sendable {
    public var symbols = SymbolTable()
    public private(set) var operations: [HistoryOperation] = []

    public init() {}

    /// Adds an operation, in any order. A `line` of 0 is replaced by the place in the history, counted from 1.
    /// - Precondition: it ends no sooner than it begins, and its result is one of its request.
    public mutating func append(_ operation: HistoryOperation) {
        invariant(operation.isWellFormed, "line \(operation.line): the result is not one of the request")
        operations.append(operation)
        if operation.line == 0 { operations[operations.count - 1].line = operations.count }
    }

    /// Adds the answer to the operation at `place`.
    public mutating func complete(_ place: Int, at end: UInt64, _ result: HistoryResult) {
        operations[place].end = end
        operations[place].result = result
        invariant(
            operations[place].isWellFormed, "line \(operations[place].line): the result is not one of the request")
    }
}

/// A request and its result, with the times of both.
public struct HistoryOperation: Sendable, Equatable {
    /// The line in the file, from 1 on.
    public var line: Int
    public var client: UInt64
    public var node: Symbol
    /// Microseconds on the recorder's clock, which is one for all clients.
    public var start: UInt64
    /// `nil` when the outcome is unknown.
    public var end: UInt64?
    /// Writes with the same key are attempts at one write: it takes effect once at most.
    public var idempotencyKey: Symbol?
    public var request: HistoryRequest
    public var result: HistoryResult

    public init(
        line: Int = 0, client: UInt64, node: Symbol, start: UInt64, end: UInt64? = nil, idempotencyKey: Symbol? = nil,
        _ request: HistoryRequest, _ result: HistoryResult = .unknown
    ) {
        self.line = line
        self.client = client
        self.node = node
        self.start = start
        self.end = end
        self.idempotencyKey = idempotencyKey
        self.request = request
        self.result = result
    }

    /// True if the result is one of the request, and the ends are in order.
    public var isWellFormed: Bool {
        guard end.map({ $0 >= start }) ?? (result == .unknown) else { return false }
        guard idempotencyKey == nil || request.isWrite else { return false }
        return request.mayHave(result)
    }
}

extension HistoryRequest {
    /// True if `result` is a possible answer.
    public func mayHave(_ result: HistoryResult) -> Bool {
        switch (self, result) {
        case (_, .unknown), (_, .refused): return true
        case (.put, .put), (.delete, .delete), (.put, .conditionFailed), (.delete, .conditionFailed): return true
        case (.get, .value), (.list, .page), (.watch, .events): return true
        case (.transaction(let transaction), .transaction(let succeeded, _, let results)):
            return HistoryRequest.matches(transaction.branch(succeeded), results)
        case (.session(let request), .session(let result)): return request.mayHave(result)
        case (.heap(let request), .heap(let result)): return request.mayHave(result)
        default: return false
        }
    }

    private static func matches(_ steps: [HistoryTransaction.Step], _ results: [HistoryResult.StepResult]) -> Bool {
        guard steps.count == results.count else { return false }
        return zip(steps, results).allSatisfy { step, result in
            switch (step, result) {
            case (.put, .put), (.delete, .delete), (.get, .get): true
            default: false
            }
        }
    }
}

/// A contradiction between operations that no order explains.
public struct HistoryViolation: Error, Sendable, Equatable, CustomStringConvertible {
    public let reason: String
    /// The lines that contradict each other, ascending.
    public let lines: [Int]

    init(_ reason: String, lines: [Int]) {
        self.reason = reason
        self.lines = Array(Set(lines)).sorted()
    }

    public var description: String {
        let numbers = lines.map(String.init).joined(separator: ", ")
        return "\(reason) (\(lines.count == 1 ? "line" : "lines") \(numbers))"
    }
}

extension [HistoryOperation] {
    /// The starts and ends of all operations in the order of time. Of those at one time the starts come first, so that operations which
    /// touch overlap.
    /// - Complexity: O(n log n)
    func startsAndEnds() -> [(time: UInt64, isEnd: Bool, place: Int)] {
        var moments: [(time: UInt64, isEnd: Bool, place: Int)] = []
        for (place, operation) in enumerated() {
            moments.append((operation.start, false, place))
            if let end = operation.end { moments.append((end, true, place)) }
        }
        moments.sort { ($0.time, $0.isEnd ? 1 : 0, $0.place) < ($1.time, $1.isEnd ? 1 : 0, $1.place) }
        return moments
    }
}
