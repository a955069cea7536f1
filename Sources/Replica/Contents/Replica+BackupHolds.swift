import Raft
import StateMachine

/// The expiry of a backup's hold by this node's monotonic clock. Every member keeps one, so a leader change does not
/// restart it.
struct HoldTimer {
    /// The index of the renewal that it counts from, which identifies the hold.
    let renewedAt: UInt64
    var deadline: Instant
}

extension Replica {
    /// The time between two proposals to expire the same hold, in milliseconds.
    private static let expiryRetryMilliseconds: UInt64 = 5_000

    /// Proposes to expire each hold that was not renewed in time.
    func expireBackupHolds(now: Instant) {
        guard !stateMachine.backups.holds.isEmpty || !contents.holdTimers.isEmpty else { return }
        var timers: [HoldTimer] = []
        for hold in stateMachine.backups.holds {
            let deadline: Instant = now.advanced(byMilliseconds: settings.contents.backupHoldMilliseconds)
            var timer: HoldTimer =
                contents.holdTimers.first { $0.renewedAt == hold.renewedAt }
                ?? HoldTimer(renewedAt: hold.renewedAt, deadline: deadline)
            if now >= timer.deadline {
                if raft.isLeader, !isStopping {
                    startWrite(.backup(.expire(id: hold.id, renewedAt: hold.renewedAt)), now: now)
                }
                timer.deadline = now.advanced(byMilliseconds: Replica.expiryRetryMilliseconds)
            }
            contents.wake(at: timer.deadline)
            timers.append(timer)
        }
        contents.holdTimers = timers
    }
}
