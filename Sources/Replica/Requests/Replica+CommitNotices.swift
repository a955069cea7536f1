import Raft

/// A follower usually learns of a commit with the next append or heartbeat, which delays the readers of its streams.
/// Such a follower asks for a read index every second, so the leader notifies it as soon as a session log changes.
struct CommitNotices {
    private static let lifetimeMilliseconds: UInt64 = 2_500

    /// The members that have recently asked for a read index.
    fileprivate var readers: [(instance: InstanceID, until: Instant)] = []
    /// True if a session log has changed in this turn.
    var isDue: Bool = false

    mutating func noteReader(_ instance: InstanceID, now: Instant) {
        readers.removeAll { $0.instance == instance || $0.until <= now }
        readers.append((instance, now.advanced(byMilliseconds: Self.lifetimeMilliseconds)))
    }
}

extension Replica {
    func sendCommitNotices(now: Instant) {
        commitNotices.isDue = false
        for reader in commitNotices.readers where now < reader.until && raft.isLeader {
            raft.step(.commitAwaited(by: reader.instance), now: now)
            needsFlush = true
        }
    }
}
