import Raft
import StateMachine

/// A write by which a node publishes something about itself. It is repeated until the state has it.
struct OwnWrite {
    fileprivate(set) var number: PendingWrites.Number?
    fileprivate(set) var nextAttempt: Instant = .zero
}

extension Replica {
    /// True if this node is a member with a leader, and no earlier attempt is pending.
    func mayAttempt(_ write: OwnWrite) -> Bool {
        !writes.isWaiting(write.number) && !isStopping && raft.leader != nil
            && raft.committedConfiguration.configuration.isMember(identity.instance)
    }

    /// Starts the next attempt.
    func attempt(_ operation: Operation, now: Instant) -> OwnWrite {
        OwnWrite(
            number: startWrite(operation, now: now),
            nextAttempt: now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
    }
}
