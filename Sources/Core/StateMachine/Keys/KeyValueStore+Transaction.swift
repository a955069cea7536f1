extension KeyValueStore {
    /// The end of a transaction.
    enum TransactionEnd {
        /// Carried out. `succeeded` when all comparisons held; one result for each step of the branch that was taken.
        case done(succeeded: Bool, results: [TransactionResult])
        /// Nothing changed: the gets would find so many bytes together.
        case foundTooMuch(bytes: Int)
    }

    /// Carries out one branch of a transaction, as its comparisons decide.
    mutating func perform(
        _ transaction: Transaction, revision: UInt64, history: inout ChangeHistory
    ) -> TransactionEnd {
        let succeeded = transaction.compare.allSatisfy { $0.holds(for: get($0.key)) }
        let branch = succeeded ? transaction.then : transaction.otherwise
        let found = foundBytes(of: branch)
        guard found <= Transaction.maximumFoundBytes || branch.count == 1 else { return .foundTooMuch(bytes: found) }
        var position = EventPosition(revision: revision, number: 0)
        var results: [TransactionResult] = []
        results.reserveCapacity(branch.count)
        for operation in branch {
            switch operation {
            case .put(let key, let value):
                results.append(.put(created: put(key, value, at: position, history: &history) == nil))
                position = position.next
            case .delete(let key):
                let isDeleted = remove(key, at: position, history: &history) != nil
                results.append(.delete(deleted: isDeleted))
                if isDeleted { position = position.next }
            case .get(let key): results.append(.get(get(key)))
            }
        }
        return .done(succeeded: succeeded, results: results)
    }

    /// The most that the outcome of a transaction takes beside a plain one, were it carried out now.
    func extraOutcomeBytes(of transaction: Transaction) -> Int {
        [transaction.then, transaction.otherwise]
            .map { TransactionResult.overhead * $0.count + foundBytes(of: $0) }
            .reduce(0, max)
    }

    /// The bytes that the gets find: a branch names a key only once, so what its other steps do does not matter to them.
    private func foundBytes(of branch: [TransactionOperation]) -> Int {
        branch.reduce(0) { sum, operation in
            guard case .get(let key) = operation else { return sum }
            return sum + (get(key)?.value.count ?? 0)
        }
    }
}
