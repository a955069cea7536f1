import ReplicaTypes
import StateMachine

extension ReplicaDriver {
    /// Deletes a log with its attached logs. A paused run is recognized by its first entry, which may be archived, and
    /// apply reads no disk. So this node reads the entry first, if its state has such a log.
    func deleteWithAttachedLogs(_ operation: Operation, key: IdempotencyKey?, for pending: PendingRequest) {
        guard let command = operation.deletionWithAttachedLogs, command.attached?.paused == true,
            case let name = AttachedLogs.pausedLog(of: command.session),
            case .summary(_?) = stateMachine.answer(SessionQuery.summary(session: name))
        else { return send(.write(operation, key: key), for: pending) }
        let query = SessionQuery.summarized(
            .entries(session: name, startAfter: nil, limit: 1, maxBytes: 1), session: name)
        let delete = { [weak self] (answer: Answer) in
            guard case .session(.summarized(.entries(let entries, _), let summary)) = answer else {
                return pending.complete(answer)
            }
            let recognized = operation.replacingAttachedLogs { _, attached in
                var attached = attached
                if entries.contains(where: AttachedLogs.beginsPausedRun) { attached.pausedEpoch = summary?.epoch }
                return attached
            }
            self?.send(.write(recognized, key: key), for: pending)
        }
        send(.read(.session(query), .stale), for: .completion(delete))
    }
}
