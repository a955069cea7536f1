import Etcd

// The cost of applying entries. It decides which entries a worker applies (docs/internals/event-loop.md#large-entries),
// and when a snapshot is due.

extension StateMachine {
    /// The work of the entries that were applied since this state was created or loaded, as far as their sizes do not
    /// show it. A unit is about the time to change one key.
    @inline(__always)
    public var work: UInt64 { keys.changeCount &+ otherWork }

    /// Counts work on items that an entry has examined or copied.
    /// - Parameter perUnit: the number of such items that take as long as the change of one key.
    mutating func noteWork(on items: Int, perUnit: Int = 1) { otherWork &+= UInt64(items / perUnit) }

    /// True if an operation may change more than `limit` keys, or chunks of session logs.
    func isLong(_ operation: Operation, limit: Int) -> Bool {
        switch operation {
        case .session(let command): return cost(of: command) > limit
        case .deleteSessions(let prefix): return deletionCost { $0.deletionBatch(prefix: prefix).names } > limit
        // The entry's own time is not applied yet.
        case .expireSessions: return deletionCost { $0.expiryBatch(at: clock.now + LogClock.maximumStep) } > limit
        case .purge(.run): return true
        case .upgrade: return leases.keyClock.renewalCount > limit
        case .queue(let command): return 2 * command.jobCount > limit
        case .underLease(_, _, let inner): return isLong(inner, limit: limit)
        default: return changesManyKeys(operation, limit: limit)
        }
    }

    /// The chunks that a command may change or copy.
    func cost(of command: SessionCommand) -> Int {
        func cost(of indexes: Range<UInt64>) -> Int { sessionLogs.get(command.session)?.cost(of: indexes) ?? 0 }
        var stages: Int { sessionStages.cost(of: command.session) }
        return switch command.action {
        case .append: 0
        case .write(let write):
            (write.truncation.map { cost(of: $0 ..< .max) } ?? 0) + (write.staged == nil ? 0 : stages)
        case .trim(let index): cost(of: 0..<index)
        case .fork, .copy: cost(of: 0 ..< .max)
        case .delete, .deleteIf:
            (command.attached.map { names(of: $0, to: command.session) } ?? []).reduce(cost(of: 0 ..< .max) + stages) {
                $0 + 1 + self.cost(of: SessionCommand($1, .delete))
            }
        // A new stage may evict another.
        case .stage(let batch): batch.stage.count == 0 ? stages : 0
        case .discardStage: stages
        }
    }

    private func deletionCost(of batch: (SessionLogs) -> [[UInt8]]) -> Int {
        var sum = 0
        for name in batch(sessionLogs) { sum += cost(of: SessionCommand(name, .delete)) }
        for key in batch(sessionStages.logs) { sum += sessionStages.logs.get(key)?.cost(of: 0 ..< .max) ?? 0 }
        return sum
    }
}

extension Operation {
    /// True for the put of one key, which is never long. Unlike `isLong`, this does not copy the state.
    var isPut: Bool {
        switch self {
        case .put, .etcd(.operation(.put)): true
        default: false
        }
    }
}
