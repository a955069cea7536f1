import Raft

// The commands of session logs, with the keys and tags that change in the same entry.

extension StateMachine {
    mutating func perform(_ command: SessionCommand, index: LogIndex) -> Outcome {
        let name: [UInt8] = command.session
        let moment: SessionMoment = sessionMoment(index)
        switch command.action {
        case .append(let entry, let head, let expectedIndex, _):
            if let tagging = command.tagging, !heapTags.admits(tagging) { return .heap(.tooMany) }
            let outcome: SessionOutcome = sessionLogs.append(
                entry, to: name, expecting: head, at: expectedIndex, moment, history: &history)
            if outcome.appendedStep != nil, let tagging = command.tagging {
                // discarded: the tags were admitted above
                _ = heapTags.perform(tagging, revision: index, history: &history)
            }
            return .session(outcome)
        case .write(let write): return perform(write, on: name, moment)
        case .fork(let target, let last):
            return .session(
                sessionLogs.fork(name, to: target, through: last, knowsOrigin: true, moment, history: &history))
        case .copy(let target):
            return .session(
                sessionLogs.fork(name, to: target, through: nil, knowsOrigin: false, moment, history: &history))
        case .trim(let first): return .session(sessionLogs.trim(name, before: first, moment, history: &history))
        case .deleteIf(let condition):
            return refusal(of: condition, forSession: name)
                ?? .session(sessionLogs.delete(name, revision: index, history: &history))
        case .delete: return .session(sessionLogs.delete(name, revision: index, history: &history))
        }
    }

    /// Checks everything before it changes anything. Keys come first, since their events are numbered from 0.
    private mutating func perform(_ write: SessionWrite, on name: [UInt8], _ moment: SessionMoment) -> Outcome {
        if let refusal = refusal(of: write.condition, forSession: name) { return refusal }
        let state: SessionState = (sessionLogs.get(name)?.header?.state ?? SessionState()).applying(write.stateChanges)
        guard state.byteCount <= SessionState.maximumBytes else {
            return .session(.stateTooLarge(byteCount: UInt64(state.byteCount)))
        }
        if !write.keys.isEmpty {
            // discarded: puts and deletes without comparisons cannot fail
            _ = keys.perform(write.keyTransaction, revision: moment.revision, history: &history)
        }
        return .session(.written(sessionLogs.write(write, state: state, to: name, moment, history: &history)))
    }

    private func refusal(of condition: Condition, forSession name: [UInt8]) -> Outcome? {
        guard condition != .none else { return nil }
        let revision: UInt64? = sessionLogs.get(name)?.revision
        return condition.holds(for: revision) ? nil : .session(.revisionMismatch(current: revision))
    }

    func sessionMoment(_ index: LogIndex) -> SessionMoment {
        SessionMoment(
            revision: index, timestamp: lastTimestamp, clock: clock.now, keepsHeaders: logContents >= .backups)
    }

    /// The ``LogClock`` time and the earliest deadline of a session log, in milliseconds; `nil` if no log has a TTL.
    @inline(__always)
    public var sessionExpiry: (clock: UInt64, deadline: UInt64)? {
        guard let deadline = sessionLogs.deadlines.first else { return nil }
        return (clock.now, deadline)
    }
}
