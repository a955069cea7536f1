public import Raft
public import StateMachine

/// The clients' writes that a node has applied in the last hour, by the leader's timestamps. Every member applies the
/// same entries, so its counts are those of the whole cluster (docs/internals/health.md#timeline).
public struct AppliedWrites: Sendable {
    public static let intervalMilliseconds: UInt64 = 5_000
    private static let maximumIntervals = 720

    /// All writes after this Unix time in milliseconds are counted; `nil` before the first entry.
    public private(set) var since: UInt64?
    /// The intervals with writes, by their start, the oldest first.
    public private(set) var counts: [(start: UInt64, count: UInt64)] = []
    private var lastIndex: LogIndex = 0

    public init() {}

    /// Must be called for every applied entry.
    /// - Parameter timestamp: the state's latest, in Unix milliseconds.
    public mutating func record(_ outcome: Outcome?, at index: LogIndex, timestamp: UInt64) {
        // A snapshot has skipped entries.
        if since == nil || index != lastIndex + 1 { restart(at: timestamp) }
        lastIndex = index
        guard outcome?.isClientWrite == true else { return }
        let start = timestamp - timestamp % Self.intervalMilliseconds
        if counts.last?.start != start { beginInterval(at: start) }
        counts[counts.count - 1].count += 1
    }

    private mutating func restart(at timestamp: UInt64) {
        since = timestamp
        counts = []
    }

    private mutating func beginInterval(at start: UInt64) {
        if let last = counts.last, last.start > start {
            // The leader's clock is behind. A small difference must not discard the hour.
            if last.start - start <= 12 * Self.intervalMilliseconds { return }
            restart(at: start)
        }
        if counts.count == Self.maximumIntervals { since = counts.removeFirst().start + Self.intervalMilliseconds }
        counts.append((start, 0))
    }
}

extension Outcome {
    /// False for the cluster's own entries, and for administration.
    fileprivate var isClientWrite: Bool {
        switch self {
        case .lease(.expired), .contents(.swept), .contents(.archived): false
        case .put, .delete, .deletedAll, .preconditionFailed, .transaction, .session, .heap, .contents, .lease, .etcd,
            .leaseLost, .queue:
            true
        case .mcpSession, .token, .backup, .noted, .invalid, .superseded, .keyReused, .retryTableFull, .purgeRequested,
            .erased:
            false
        }
    }
}
