/// The judgement on a history.
public enum Verdict: Sendable, Equatable, CustomStringConvertible {
    case clean(operations: Int, keys: Int, sessions: Int, heaps: Int)
    case violation(HistoryViolation)

    public var description: String {
        switch self {
        case .clean(let operations, let keys, let sessions, let heaps):
            "clean: \(operations) operations, \(keys) keys, \(sessions) session logs, \(heaps) heaps"
        case .violation(let violation): "violation: \(violation)"
        }
    }
}

extension History {
    /// Runs all checkers.
    public func verdict() -> Verdict {
        do throws(HistoryViolation) {
            let effective = try effectiveOperations()
            let keys = try LinearizabilityChecker(symbols, effective).check()
            var store = StoreChecker(symbols, effective, refused: operations.filter { $0.result == .refused })
            try store.check()
            let sessions = try SessionChecker(symbols, effective).check()
            let heaps = try HeapChecker(symbols, effective).check()
            try RevisionChecker(effective).check()
            return .clean(operations: operations.count, keys: keys, sessions: sessions, heaps: heaps)
        } catch {
            return .violation(error)
        }
    }
}

// Attempts under one idempotency key are one write: it takes effect once at most, and has one answer.

extension History {
    /// The operations that may have had an effect or an answer: none that was refused, and one for all attempts under a key. That one
    /// begins with the first attempt and ends with the first answer.
    /// - Throws: when attempts of one write were answered differently.
    func effectiveOperations() throws(HistoryViolation) -> [HistoryOperation] {
        var effective: [HistoryOperation] = []
        var places: [Symbol: Int] = [:]
        for operation in operations where operation.result != .refused {
            guard let key = operation.idempotencyKey else {
                effective.append(operation)
                continue
            }
            if let place = places[key] {
                guard !isAnsweredAnew(operation, after: effective[place]) else {
                    effective.append(operation)
                    continue
                }
                try merge(operation, into: &effective[place])
            } else {
                places[key] = effective.count
                effective.append(operation)
            }
        }
        return effective
    }

    /// True for a transaction that only reads and was carried out twice: its key promises nothing.
    private func isAnsweredAnew(_ attempt: HistoryOperation, after first: HistoryOperation) -> Bool {
        !attempt.request.mayChange && attempt.request == first.request && attempt.result.isAnswer
            && first.result.isAnswer
            && attempt.result != first.result
    }

    private func merge(
        _ attempt: HistoryOperation, into first: inout HistoryOperation
    ) throws(HistoryViolation) {
        guard attempt.request == first.request else { return try choose(attempt, over: &first) }
        let start = min(first.start, attempt.start)
        if attempt.result.isAnswer {
            guard !first.result.isAnswer || first.result == attempt.result else {
                throw violation("two attempts at one write have different answers", attempt, first)
            }
            if !first.result.isAnswer || attempt.end ?? .max < first.end ?? .max { first = attempt }
        }
        first.start = start
    }

    /// Chooses between two requests under one key: the one with an answer has taken the key, and the other has no effect.
    private func choose(_ other: HistoryOperation, over first: inout HistoryOperation) throws(HistoryViolation) {
        guard other.result.isAnswer else { return }
        guard !first.result.isAnswer else {
            throw violation("two different requests under one idempotency key were both carried out", other, first)
        }
        first = other
    }

    private func violation(_ reason: String, _ one: HistoryOperation, _ other: HistoryOperation) -> HistoryViolation {
        HistoryViolation(reason, lines: [one.line, other.line])
    }
}
