import Bytes

/// The check that each session log behaved like one log that does one thing at a time, each between its request and its answer, in the
/// order of the revisions. Logs that forks join are judged together, all others by themselves.
struct SessionChecker {
    private let symbols: SymbolTable
    private let operations: [HistoryOperation]

    init(_ symbols: SymbolTable, _ operations: [HistoryOperation]) {
        self.symbols = symbols
        self.operations = operations
    }

    /// - Returns: the number of logs.
    /// - Throws: for the first logs, in the order of their first mention, that have no order.
    func check() throws(HistoryViolation) -> Int {
        var count = 0
        for group in groups() {
            let steps = SessionSteps(group)
            count += steps.numbers.count
            var search = SequenceSearch(SessionModel(logs: steps.numbers.count, forked: steps.forked), steps.steps())
            if let end = search.run() { throw violation(steps, end, search.model) }
        }
        return count
    }

    /// The operations on logs that forks join, those of the first mention first.
    private func groups() -> [[HistoryOperation]] {
        var joined = JoinedSymbols(count: symbols.count)
        for operation in operations {
            guard case .session(let request) = operation.request else { continue }
            for other in request.sessions { joined.join(request.session, other) }
        }
        var places: [Symbol: Int] = [:]
        var groups: [[HistoryOperation]] = []
        for operation in operations {
            guard case .session(let request) = operation.request else { continue }
            let first = joined.first(of: request.session)
            if places[first] == nil {
                places[first] = groups.count
                groups.append([])
            }
            groups[places[first] ?? 0].append(operation)
        }
        return groups
    }

    private func violation(
        _ steps: SessionSteps, _ end: SequenceSearch<SessionModel>.DeadEnd, _ model: SessionModel
    ) -> HistoryViolation {
        let names = steps.numbers.sorted { $0.value < $1.value }.prefix(6).map { name, number in
            "\(symbols.describe(name)) with \(model.describe(end.state[number], symbols))"
        }
        return HistoryViolation(
            "no order explains what was told of session logs; the longest has \(end.ordered) operations, leaves \(names.joined(separator: ", ")), and cannot go on with",
            lines: end.lines)
    }
}

/// The groups of symbols that belong together (union by the lower number, with halved paths).
private struct JoinedSymbols {
    private var parents: [Int32]

    init(count: Int) { parents = (0..<Int32(count)).map { $0 } }

    mutating func first(of symbol: Symbol) -> Symbol {
        var number = symbol.number
        while parents[Int(number)] != number {
            parents[Int(number)] = parents[Int(parents[Int(number)])]
            number = parents[Int(number)]
        }
        return Symbol(number: number)
    }

    mutating func join(_ one: Symbol, _ other: Symbol) {
        let (one, other) = (first(of: one).number, first(of: other).number)
        parents[Int(max(one, other))] = min(one, other)
    }
}

/// The operations on a few session logs that forks join, as steps of a ``SessionModel``.
struct SessionSteps {
    /// Stands for a heap and for a code that nobody asked for or was told of: one is as good as another.
    private static let unseen = Symbol(number: -1)

    /// The numbers of the logs by name.
    let numbers: [Symbol: Int]
    private let operations: [HistoryOperation]
    /// The index of each entry that was seen.
    private var indexes: [HistoryEntry: UInt64] = [:]
    /// The heaps that some answer or condition names.
    private var namedHeaps: Set<Symbol> = []
    /// The number of appends that ask for an entry.
    private var appends: [HistoryEntry: Int] = [:]

    init(_ operations: [HistoryOperation]) {
        self.operations = operations
        var numbers: [Symbol: Int] = [:]
        for operation in operations {
            guard case .session(let request) = operation.request else { continue }
            for session in request.sessions where numbers[session] == nil { numbers[session] = numbers.count }
        }
        self.numbers = numbers
        for operation in operations { note(operation) }
    }

    private mutating func note(_ operation: HistoryOperation) {
        guard case .session(let request) = operation.request else { return }
        if case .append(let entry, let expected, _) = request.action {
            appends[entry, default: 0] += 1
            if case .heap(let heap) = expected { namedHeaps.insert(heap) }
        }
        guard case .session(let result) = operation.result else { return }
        switch result {
        case .headMismatch(let head?): namedHeaps.insert(head)
        case .entries(let entries, _): for logged in entries { indexes[logged.entry] = logged.index }
        case .latest(let logged?): indexes[logged.entry] = logged.index
        default: break
        }
    }

    func steps() -> [TimedStep<SessionModel.Step>] {
        operations.compactMap { operation in
            guard case .session(let request) = operation.request, let log = numbers[request.session] else { return nil }
            guard case .session(let result) = operation.result else {
                return unknown(request, log).map { TimedStep(operation, isStale: false, $0) }
            }
            return TimedStep(operation, isStale: request.isStale, known(request, log, result))
        }
    }

    /// The logs that forks of unknown outcome name.
    var forked: Set<Int> {
        var forked: Set<Int> = []
        for operation in operations where operation.result == .unknown {
            guard case .session(let request) = operation.request, case .fork = request.action else { continue }
            forked.formUnion(request.sessions.compactMap { numbers[$0] })
        }
        return forked
    }

    private func known(
        _ request: HistorySessionRequest, _ log: Int, _ result: HistorySessionResult
    ) -> SessionModel.Step {
        switch (request.action, result) {
        case (.append(let entry, let expected, _), .appended(let index, _)):
            return .append(log: log, entry, expecting: expected, index: index)
        case (.append(_, let expected, _), .headMismatch(let head)):
            return .headMismatch(log: log, expecting: expected, head: head)
        case (.append, .indexMismatch(let next)): return .indexMismatch(log: log, next: next)
        case (.fork(let target, let last), .forked): return .fork(log: log, to: numbers[target] ?? log, through: last)
        case (.fork(let target, let last), .targetExists):
            return .targetExists(log: log, to: numbers[target] ?? log, through: last)
        case (.fork(_, let last?), .entryMissing): return .entryMissing(log: log, through: last)
        case (.fork, .sourceEmpty): return .sourceEmpty(log: log)
        case (.trim(let index), .trimmed(_, let removed)): return .trim(log: log, before: index, removed: removed)
        case (.delete, .deleted(_, let deleted)): return .delete(log: log, deleted: deleted)
        case (.entries(let startAfter, let limit, _), .entries(let entries, let hasMore)):
            return .entries(log: log, startAfter: startAfter, limit: limit, entries, hasMore: hasMore)
        case (.latest, .latest(let logged)): return .latest(log: log, logged)
        default: invariantFailure("\(result) is no answer to \(request)")
        }
    }

    /// The possible step of a write without an answer; `nil` for a read.
    private func unknown(_ request: HistorySessionRequest, _ log: Int) -> SessionModel.Step? {
        switch request.action {
        case .append(let entry, let expected, let index): append(entry, log, expected, at: index)
        case .fork(let target, let last): .fork(log: log, to: numbers[target] ?? log, through: last)
        case .trim(let index): .trim(log: log, before: index, removed: nil)
        case .delete: .delete(log: log, deleted: nil)
        case .entries, .latest: nil
        }
    }

    /// An entry that one request alone writes got the index under which it was seen, and no other.
    private func append(
        _ entry: HistoryEntry, _ log: Int, _ expected: HistoryHead, at expectedIndex: UInt64?
    ) -> SessionModel.Step {
        guard let index = indexes[entry] else {
            let heap = namedHeaps.contains(entry.heap) ? entry.heap : SessionSteps.unseen
            return .append(
                log: log, HistoryEntry(heap: heap, code: SessionSteps.unseen), expecting: expected,
                index: expectedIndex)
        }
        return .append(
            log: log, entry, expecting: expected, index: expectedIndex ?? (appends[entry] == 1 ? index : nil))
    }
}
