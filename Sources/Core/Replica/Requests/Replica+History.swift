import Raft
import StateMachine

/// This node's part in the retention of etcd's history: docs/internals/apis.md#history.
struct HistoryUpkeep {
    /// The time for which running watches can still read evicted changes.
    static let graceMilliseconds: UInt64 = 5_000
    /// The bytes that may be evicted within that time before it ends early.
    static let graceBytes: Int = 64 << 20
    /// The most that `--max-history-size` is by default.
    static let defaultLimit: UInt64 = 2 << 30

    /// The history when evicted changes were noticed, and the time at which they are freed.
    var release: (status: HistoryStatus, at: Instant)?
    /// The time at which the next step is due without another input.
    var deadline: Instant = .never
}

extension Replica {
    /// Once a turn.
    func driveHistory(now: Instant) {
        history.deadline = .never
        guard stateMachine.countsEtcdRevisions || settings.clientURLs.count > 1 else { return }
        publishSettings(now: now)
        // A worker has a copy of the state, which will replace this one.
        if !unapplied.isOnWorker { releaseEvicted(now: now) }
    }

    private func publishSettings(now: Instant) {
        guard acceptsWrites, let stateLimit else { return }
        let wanted: MemberSettings = MemberSettings(
            instance: identity.instance,
            maxHistorySize: settings.maxHistorySize ?? min(stateLimit / 4, HistoryUpkeep.defaultLimit),
            clientURLs: settings.clientURLs)
        guard stateMachine.settings[identity.instance] != wanted, mayAttempt(.settings) else { return }
        if now >= nextAttempt(of: .settings) {
            attempt(.settings, .publishSettings(wanted), now: now)
            needsFlush = true
        }
        history.deadline = nextAttempt(of: .settings)
    }

    private func releaseEvicted(now: Instant) {
        if let (earlier, time) = history.release,
            now >= time || stateMachine.historyStatus.evictedBytes - earlier.evictedBytes > HistoryUpkeep.graceBytes
        {
            // Memory that further changes will soon reuse is not worth returning to the system.
            let shrinks: Bool = earlier.evictedBytes > max(earlier.byteCount, 16 << 20)
            effects.append(.free(stateMachine.releaseHistory(before: earlier.floor), returnsMemory: shrinks))
            history.release = nil
        }
        let status: HistoryStatus = stateMachine.historyStatus
        if history.release == nil, status.evictedBytes > 0 {
            history.release = (status, now.advanced(byMilliseconds: HistoryUpkeep.graceMilliseconds))
        }
        history.deadline = min(history.deadline, history.release?.at ?? .never)
    }
}
