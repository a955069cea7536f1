import Raft

// The retention of etcd's history: docs/internals/apis.md#history.

/// The state of etcd's history. Sizes are in bytes.
public struct HistoryStatus: Sendable {
    /// All changes from this revision on are part of the state.
    public let floor: Int64
    public let changeCount: Int
    public let byteCount: Int
    /// The changes that have left the state, and are still in this node's memory for running watches.
    public let evictedBytes: Int
}

extension StateMachine {
    /// The limits before disk format 7, beside a quarter of the smallest `--max-state-size`.
    private static let formerHistoryLimits: (count: Int, bytes: Int) = (100_000, 256 << 20)

    @inline(__always)
    public var historyStatus: HistoryStatus {
        HistoryStatus(
            floor: history.revisions.floor, changeCount: history.revisions.count, byteCount: history.revisions.bytes,
            evictedBytes: history.revisions.evictedBytes)
    }

    /// The bytes of the history if they exceed 64 MiB and no client seems to compact it; else 0. Compaction counts as
    /// absent if the limit has evicted later revisions, or if most revisions came after it.
    public var uncompactedHistoryBytes: Int {
        let revisions = history.revisions
        let isNeglected = revisions.compacted < max(revisions.floor, revisions.present / 2)
        return isNeglected && revisions.bytes > 64 << 20 ? revisions.bytes : 0
    }

    /// The most bytes that the history may take.
    public var historyLimit: Int {
        guard diskFormat < .v7 else { return settings.historyLimit }
        return members.attributes.reduce(Self.formerHistoryLimits.bytes) { min($0, Int(clamping: $1.maxStateSize / 4)) }
    }

    /// Evicts compacted revisions, and the oldest ones if the history exceeds its limit.
    mutating func trimRevisions() {
        let limit: Int = historyLimit
        guard diskFormat >= .v7 else {
            return history.revisions.trim(toBytes: limit, count: Self.formerHistoryLimits.count, keys: keys.map)
        }
        history.revisions.evictCompacted(keys: keys.map)
        // A large step, so that the oldest revision is still there when a client that was sent to it comes back.
        if history.revisions.bytes > limit { history.revisions.trim(toBytes: limit - limit / 4, keys: keys.map) }
    }

    /// Drops the evicted changes before a revision from memory. The replicated state does not change.
    /// - Returns: a value that retains them, so that another thread can free them.
    public mutating func releaseHistory(before revision: Int64) -> any Sendable {
        let garbage: ChangeLog = history.revisions.log
        history.revisions.release(before: revision, keys: keys.map)
        return garbage
    }
}
