import Bytes

// The feed: changes of keys, session logs and heaps in one order, with what they wrote.

/// A change with its contents, as far as these are still there.
public struct FeedEvent: Sendable, Equatable {
    public enum Content: Sendable, Equatable {
        case key([UInt8], Event.Kind)
        /// An entry was added to a session log; `nil` if it was dropped since.
        case entry(session: [UInt8], index: UInt64, LoggedSessionEntry?)
        /// The entries of a stage were added to a session log.
        case entries(session: [UInt8], Range<UInt64>)
        case fork(session: [UInt8], SessionOrigin)
        /// The entries of a session log before `first` were dropped.
        case trim(session: [UInt8], first: UInt64)
        /// The entries of a session log from `next` on were dropped.
        case truncation(session: [UInt8], next: UInt64)
        /// The state or TTL of a session log changed, or it was created without entries.
        case sessionUpdated([UInt8])
        case sessionDeleted([UInt8])
        case sessionExpired([UInt8])
        /// All tags of a heap after the change; `nil` if they were changed again since: a later event has those.
        case tags(heap: [UInt8], [HeapTag]?)
        /// A heap got contents of this size in bytes; `nil` if they were deleted.
        case contents(heap: [UInt8], size: UInt64?)
    }

    public let position: EventPosition
    public let content: Content

    public init(position: EventPosition, _ content: Content) {
        self.position = position
        self.content = content
    }

    /// The bytes of its names and contents.
    fileprivate var byteCount: Int {
        switch content {
        case .key(let key, .put(let value)): key.count + value.count
        case .key(let name, .delete), .key(let name, .expire), .sessionDeleted(let name), .trim(let name, _),
            .contents(let name, _), .truncation(let name, _), .sessionUpdated(let name), .sessionExpired(let name),
            .entries(let name, _):
            name.count
        case .entry(let session, _, let entry): session.count + (entry?.entry.byteCount ?? 0)
        case .fork(let session, let origin): session.count + origin.session.count
        case .tags(let heap, let tags): (tags ?? []).reduce(heap.count) { $0 + $1.byteCount }
        }
    }
}

/// A page of the feed.
public enum FeedPage: Sendable, Equatable {
    /// Events in order; go on after `next`. A page without an event may have more behind it, unless `next` is where it began.
    case page(events: [FeedEvent], next: EventPosition)
    /// Some of the requested events are no longer kept. The history is complete from this revision on.
    case belowFloor(floor: UInt64)
    /// The next event needs these blocks: load them, and ask again.
    case archived([ArchivedBlock])
}

extension StateMachine {
    /// The changes after `position` that lie in one of the scopes, a page at a time.
    /// - Parameters:
    ///   - scopes: at most one of each kind, of keys, sessions and heaps.
    ///   - limit: the most events of a kind, at least 1.
    ///   - maxBytes: the most bytes of names and contents; exceeded only by a page of one event.
    /// - Complexity: O(log n), and a bounded number of events whether they match or not.
    public func feed(
        of scopes: [AccessRules.Scope], after position: EventPosition, limit: Int, maxBytes: Int,
        loaded: LoadedBlocks = [:]
    ) -> FeedPage {
        var found: [(resource: AccessRules.Resource, event: Event)] = []
        // All kinds are known up to here.
        var end = EventPosition.endOf(revision: .max)
        var floor: UInt64?
        for scope in scopes {
            switch events(in: scope, after: position, limit: limit, maxBytes: maxBytes) {
            case .belowFloor(let least): floor = max(floor ?? 0, least)
            case .page(let events, let next):
                found += events.map { (scope.resource, $0) }
                end = min(end, next)
            }
        }
        if let floor { return .belowFloor(floor: floor) }
        if scopes.count > 1 { found.sort { $0.event.position < $1.event.position } }
        var shown: [FeedEvent] = []
        var bytes = 0
        for (resource, event) in found where event.position <= end {
            if resource == .sessions, let blocks = blocksToLoad(for: ResourceChange(event), loaded) {
                return shown.last.map { .page(events: shown, next: $0.position) } ?? .archived(blocks)
            }
            let content = resource == .keys ? .key(event.key, event.kind) : content(of: ResourceChange(event), loaded)
            let next = content.map { FeedEvent(position: event.position, $0) }
            bytes += next?.byteCount ?? 0
            if let last = shown.last, next == nil || bytes > maxBytes {
                return .page(events: shown, next: last.position)
            }
            guard let next else { return .belowFloor(floor: event.position.revision + 1) }
            shown.append(next)
        }
        return .page(events: shown, next: end)
    }

    /// The first revision from which on all changes in the scopes are kept; `nil` without scopes.
    /// - Complexity: O(scopes).
    public func feedFloor(of scopes: [AccessRules.Scope]) -> UInt64? {
        scopes.map { history(of: $0.resource).floor }.max()
    }

    private func history(of resource: AccessRules.Resource) -> EventHistory {
        switch resource {
        case .keys: history.keys
        case .sessions, .heaps: history.resources
        case .leases: invariantFailure("leases have no history")
        }
    }

    func events(
        in scope: AccessRules.Scope, after position: EventPosition, limit: Int, maxBytes: Int
    ) -> EventPage {
        let kind: [UInt8] =
            switch scope.resource {
            case .keys, .leases: []
            case .sessions: [Resource.Kind.session.rawValue]
            case .heaps: [Resource.Kind.heap.rawValue]
            }
        let page = history(of: scope.resource).page(
            after: position, prefix: kind + scope.name, limit: limit, maxBytes: maxBytes, end: lastApplied)
        guard !scope.isPrefix, case .page(let events, let next) = page else { return page }
        return .page(events: events.filter { $0.key.count == kind.count + scope.name.count }, next: next)
    }

    private func blocksToLoad(for change: @autoclosure () -> ResourceChange, _ loaded: LoadedBlocks) -> [ArchivedBlock]?
    {
        guard contents.packCount > 0, case let change = change(), case .entry(let index, _) = change.detail else {
            return nil
        }
        return sessionLogs.view(change.resource.name, loaded: loaded)?.blocksToLoad(for: index..<index + 1)
    }

    /// The contents that a change of a session log or a heap has written; `nil` if a release before 0.3 has made it, which kept no detail.
    private func content(of change: ResourceChange, _ loaded: LoadedBlocks) -> FeedEvent.Content? {
        let name = change.resource.name
        switch change.detail {
        case .entry(let index, let hash):
            return .entry(
                session: name, index: index,
                sessionLogs.view(name, loaded: loaded)?.entry(at: index, hash: hash, revision: change.position.revision)
            )
        case .entries(let indexes): return .entries(session: name, indexes)
        case .fork(let origin): return .fork(session: name, origin)
        case .trim(let first): return .trim(session: name, first: first)
        case .truncation(let next): return .truncation(session: name, next: next)
        case .update: return .sessionUpdated(name)
        case .expiry: return .sessionExpired(name)
        case .tags(let hash):
            let tags = heapTags.tags(of: name)
            return .tags(heap: name, StateHash.heap(name, tags).low == hash ? tags.tags : nil)
        case .contents(let size): return .contents(heap: name, size: size)
        case .none: return change.kind == .removed ? .sessionDeleted(name) : nil
        }
    }
}
