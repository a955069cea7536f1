public import Raft

/// The members whose clients follow their state: streams, watches, waits and stale reads.
///
/// A leader announces the commits of session logs to those at once. The others learn of them with the next entries, or
/// after `commitNoticeMilliseconds`. Only latency depends on it.
public struct Readers: Sendable {
    /// The time for which a reader counts, so that polling causes no additional pings.
    static let lingerMilliseconds: UInt64 = 10_000

    private var localEnd = Instant.zero
    /// The members whose last ping reported no readers.
    private var idle: [InstanceID] = []

    public func areLocal(now: Instant) -> Bool { now < localEnd }

    public func mayExist(at instance: InstanceID) -> Bool { !idle.contains(instance) }

    public mutating func note(_ exist: Bool, at instance: InstanceID) {
        idle.removeAll { $0 == instance }
        if !exist { idle.append(instance) }
    }

    /// - Returns: true if this node had no readers before.
    public mutating func noteLocal(now: Instant) -> Bool {
        defer { localEnd = now.advanced(byMilliseconds: Self.lingerMilliseconds) }
        return !areLocal(now: now)
    }

    mutating func keep(_ members: [Member]) {
        idle.removeAll { instance in !members.contains { $0.instance == instance } }
    }
}
