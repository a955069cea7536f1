public import Etcd

// The changes of keys, as etcd's watches get them.
extension Keyspace {
    /// The most changes that one page looks at, and the bytes from which on it takes no more, unless a revision has more.
    private static let page = (changes: 2048, bytes: 64 << 10)

    /// All events from this revision on are kept. A watch that runs goes on from there, whatever was compacted.
    public var eventFloor: Int64 { revisions.floor }
    /// The oldest revision at which a watch may begin.
    public var oldestStart: Int64 { max(revisions.compacted, revisions.floor) }

    /// Calls `body` with the key of every change from a revision on.
    public func forEachChange(from first: Int64, _ body: (_ key: [UInt8], _ revision: Int64) -> Void) {
        for place in revisions.places(from: first) { body(revisions[place].key, revisions[place].revision) }
    }

    /// The next events of a watch: never part of a revision.
    /// - Returns: also the revision up to which there are no others.
    /// - Precondition: `first >= eventFloor`
    public func events(of watch: WatchCreateRequest, from first: Int64) -> (events: [WatchEvent], through: Int64) {
        let places = revisions.places(from: first)
        var (events, bytes, last): ([WatchEvent], Int, Int64) = ([], 0, first)
        for place in places {
            let change = revisions[place]
            let isFull = place - places.lowerBound >= Self.page.changes || bytes >= Self.page.bytes
            if isFull, change.revision > last { return (events, last) }
            last = change.revision
            guard watch.keys.contains(change.key), !watch.filters.contains(change.after == nil ? .noDelete : .noPut)
            else { continue }
            var event = WatchEvent()
            event.type = change.after == nil ? .delete : .put
            event.kv =
                change.after.map { KeyValue(change.key, $0) } ?? .with { ($0.key, $0.modRevision) = (change.key, last) }
            if watch.prevKV { event.prevKV = change.before.map { KeyValue(change.key, $0) } }
            bytes += event.byteCount
            events.append(event)
        }
        return (events, revision)
    }
}

extension WatchEvent {
    public var byteCount: Int { (kv?.byteCount ?? 0) + (prevKV?.byteCount ?? 0) }
}
