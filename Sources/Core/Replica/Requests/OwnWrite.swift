import Raft
import ReplicaTypes
import StateMachine

/// The kinds of writes that a node makes without a client. Each is retried until the state shows its effect.
enum OwnWrite: Int, CaseIterable {
    case attributes, settings, purge, purgeReport, comparison, hashReport, upgrade, sweep, pinExpiry

    struct Attempt {
        fileprivate var number: PendingWrites.Number?
        /// The earliest time of the next one.
        fileprivate var next: Instant = .zero
    }
}

extension Replica {
    /// True while the last attempt has no outcome.
    func isPending(_ write: OwnWrite) -> Bool { writes.isWaiting(writes.own[write.rawValue].number) }

    func nextAttempt(of write: OwnWrite) -> Instant { writes.own[write.rawValue].next }

    /// True if this node is a member with a leader, and no earlier attempt is pending.
    func mayAttempt(_ write: OwnWrite) -> Bool {
        !isPending(write) && !isStopping && raft.leader != nil
            && raft.committedConfiguration.configuration.isMember(identity.instance)
    }

    /// Starts the next attempt, unless one is pending.
    func attempt(_ write: OwnWrite, _ operation: Operation, now: Instant) {
        guard !isPending(write) else { return }
        let number: PendingWrites.Number? = startWrite(operation, now: now)
        writes.own[write.rawValue] = OwnWrite.Attempt(
            number: number, next: now.advanced(byMilliseconds: settings.stallRetryMilliseconds))
    }

    /// Stops waiting for them, before a shutdown. An upgrade stays if a client's write waits for it.
    func abandonOwnWrites() {
        for write in OwnWrite.allCases where write != .upgrade || writes.gated.isEmpty {
            guard let number = writes.own[write.rawValue].number else { continue }
            finishWrite(number, .failed(.unavailable(reason: "shutting down")))
        }
    }
}
