public import Etcd

// The changes of keys, as etcd's watches get them.
extension Keyspace {
    /// The most changes that one page looks at, and the bytes from which on it takes no more, unless a revision has more.
    private static let page = (changes: 2048, bytes: 64 << 10)

    /// The most changes of one revision that a page looks at on the event loop.
    private static let largeRevision: Int = 8192

    /// This node has all events from this revision on. A running watch continues from there, even if it is compacted.
    public var eventFloor: Int64 { revisions.log.floor }
    /// The oldest revision at which a watch may begin.
    public var oldestStart: Int64 { max(revisions.compacted, revisions.floor) }

    /// The number of changes that are kept.
    public var changeCount: Int { revisions.log.count }

    /// Calls `body` with the key of every change from a revision on, until it returns false.
    /// - Parameter skipped: the number of changes to skip.
    public func forEachChange(
        from first: Int64, skipping skipped: Int = 0, _ body: (_ key: [UInt8], _ revision: Int64) -> Bool
    ) {
        for place in revisions.log.places(from: first).dropFirst(skipped) {
            guard body(revisions.log.key(at: place), revisions.log.revision(at: place)) else { return }
        }
    }

    /// The next events of a watch: never part of a revision.
    public struct EventPage: Sendable {
        public fileprivate(set) var events: [WatchEvent] = []
        /// There are no other events up to this revision.
        public fileprivate(set) var through: Int64
        /// About the size of the events in a message.
        public fileprivate(set) var byteCount: Int = 0
        /// The number of changes that were examined.
        public fileprivate(set) var examined: Int = 0
    }

    /// - Parameters:
    ///   - last: the newest revision to include.
    ///   - index: spares a narrow watch the changes of other keys.
    /// - Returns: `nil` if revision `first` has too many changes for one turn. A page ends before such a revision.
    /// - Precondition: `first >= eventFloor`
    public func events(
        of watch: WatchCreateRequest, from first: Int64, through last: Int64 = .max, using index: ChangeIndex? = nil
    ) -> EventPage? {
        let last: Int64 = min(last, revision)
        if let index, let places = index.places(of: watch.keys, from: first, in: revisions.log) {
            return page(of: watch, at: places, through: min(last, index.revisions.upperBound))
        }
        let places: Range<Int> = revisions.log.places(from: first)
        guard places.count > Self.largeRevision + Self.page.changes else {
            return page(of: watch, at: places, through: last)
        }
        // A page that reached this far would end within a large revision.
        let far: Int64 = revisions.log.revision(at: places.lowerBound + Self.page.changes + Self.largeRevision)
        return far == first ? nil : page(of: watch, at: places, through: min(last, far - 1))
    }

    /// The events of one revision, however many changes it has.
    public func events(of watch: WatchCreateRequest, in revision: Int64) -> EventPage {
        page(of: watch, at: revisions.log.places(from: revision), through: revision)
    }

    private func page(of watch: WatchCreateRequest, at places: some Sequence<Int>, through end: Int64) -> EventPage {
        var page: EventPage = EventPage(through: end)
        var last: Int64 = 0
        let keys: KeyRange = watch.keys
        let wanted: (puts: Bool, deletes: Bool) = (!watch.filters.contains(.noPut), !watch.filters.contains(.noDelete))
        for place in places {
            let change = (revision: revisions.log.revision(at: place), key: revisions.log.key(at: place))
            guard change.revision <= end else { break }
            let isFull = page.examined >= Self.page.changes || page.byteCount >= Self.page.bytes
            if isFull, change.revision > last {
                page.through = last
                break
            }
            last = change.revision
            page.examined += 1
            guard keys.contains(change.key) else { continue }
            let isDelete: Bool = revisions.log.isDelete(at: place)
            guard isDelete ? wanted.deletes : wanted.puts else { continue }
            var event = WatchEvent()
            event.type = isDelete ? .delete : .put
            event.kv =
                revisions.log.newEntry(at: place, keys: self.keys.map).map { KeyValue(change.key, $0) }
                ?? .with { ($0.key, $0.modRevision) = (change.key, last) }
            if watch.prevKV { event.prevKV = revisions.log.oldEntry(at: place).map { KeyValue(change.key, $0) } }
            page.byteCount += event.byteCount
            page.events.append(event)
        }
        return page
    }
}

extension WatchEvent {
    public var byteCount: Int { (kv?.byteCount ?? 0) + (prevKV?.byteCount ?? 0) }
}
