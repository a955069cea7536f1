import Raft
import Etcd
import StateMachine

/// Collects the events of every revision from all nodes, as a watcher at each would, and checks the rules by which the
/// nodes evict their history.
struct EtcdEvents {
    private static let everything: WatchCreateRequest = .with {
        $0.keys = KeyRange([0], [0])
        $0.prevKV = true
    }

    /// The highest revision that a client has asked to compact.
    var requestedCompaction: Int64 = 0
    /// The lowest `--max-history-size` of any node, in bytes.
    private let lowestLimit: Int
    /// Looked up.
    private var revisions: [Int64: [WatchEvent]] = [:]
    /// The last index that was seen at each place, and its revision and floor.
    private var seen: [Int: (index: UInt64, revision: Int64, floor: Int64)] = [:]

    init(lowestLimit: Int) { self.lowestLimit = lowestLimit }

    /// Ascending by revision.
    var all: [WatchEvent] { revisions.keys.sorted().flatMap { revisions[$0] ?? [] } }

    /// - Returns: true if the node has evicted revisions that no client has compacted.
    mutating func observe(_ state: StateMachine, at place: Int) throws(Violation) -> Bool {
        guard state.countsEtcdRevisions, seen[place]?.index != state.lastApplied else { return false }
        let keyspace: Keyspace = state.keyspace
        let status: HistoryStatus = state.historyStatus
        let before: (index: UInt64, revision: Int64, floor: Int64)? = seen[place]
        seen[place] = (state.lastApplied, keyspace.revision, status.floor)
        var next: Int64 = max(keyspace.eventFloor, (before?.revision ?? 0) + 1)
        while next <= keyspace.revision {
            let events: [WatchEvent] = keyspace.events(of: Self.everything, in: next).events
            guard revisions.updateValue(events, forKey: next).map({ $0 == events }) ?? true else {
                throw Violation("members report different events for etcd's revision \(next)")
            }
            next += 1
        }
        guard state.diskFormat >= .v7 else { return false }
        guard keyspace.oldestStart == status.floor else {
            throw Violation("compaction to \(keyspace.oldestStart) has kept the history from \(status.floor)")
        }
        guard status.byteCount <= state.historyLimit || status.floor == keyspace.revision else {
            throw Violation("the history has \(status.byteCount) bytes, above its limit of \(state.historyLimit)")
        }
        if state.purges.evictedThrough > 0, status.floor <= state.purges.mark.etcdRevision + 1 { return false }
        guard status.floor != before?.floor, status.floor > requestedCompaction,
            let last = revisions[status.floor - 1], !last.isEmpty
        else { return false }
        let lastBytes: Int = last.reduce(0) { $0 + 256 + ($1.kv?.key.count ?? 0) + ($1.prevKV?.value.count ?? 0) }
        guard status.byteCount + lastBytes > lowestLimit - lowestLimit / 4 else {
            throw Violation("etcd's revision \(status.floor - 1) was evicted without a compaction or a full history")
        }
        return true
    }
}
