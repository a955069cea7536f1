// The erasure of deleted data from the replicated state: docs/internals/session-logs.md#purges.

extension StateMachine {
    /// The entry that is being applied.
    var purgeMark: PurgeState.Mark {
        PurgeState.Mark(index: lastApplied, etcdRevision: etcdRevision, clock: clock.now, timestamp: lastTimestamp)
    }

    mutating func perform(_ command: PurgeCommand) -> Outcome {
        switch command {
        case .request:
            purges.request(at: purgeMark)
            return .purgeRequested(index: lastApplied)
        case .run(let mark, let includesHistory, let isPartial):
            if mark == purges.mark.index {
                purge(includingHistory: includesHistory || purges.isRequested, isPartial: isPartial)
            }
        case .report(let instance, let progress): purges.report(progress, of: instance, in: configuration)
        case .noteRemoval(let identity): removedDisks.add(identity, timestamp: lastTimestamp)
        }
        return .noted
    }

    private mutating func purge(includingHistory: Bool, isPartial: Bool) {
        let mark = purges.mark
        if includingHistory { history.evict(through: mark.index, etcdRevision: mark.etcdRevision, store: keys) }
        idempotencyTable.redact(through: mark.clock)
        retries.redact()
        leases.dropKeys { [keys] in keys.get($0.key)?.revision != $0.revision }
        purges.noteRun(at: purgeMark, includesHistory: includingHistory, isPartial: isPartial)
    }
}
