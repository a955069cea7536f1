/// Reads the entries of one ``FeedEvent/Content/entries(session:_:)`` event, a page at a time.
public struct FeedBatch: Sendable {
    public let position: EventPosition
    /// The entries that are left.
    public private(set) var indexes: Range<UInt64>
    private let session: [UInt8]
    /// The entries from this index on were truncated or deleted by a change up to `checked`.
    private var droppedFrom: UInt64 = .max
    private var checked: EventPosition

    public init(of session: [UInt8], _ indexes: Range<UInt64>, at position: EventPosition) {
        self.position = position
        self.indexes = indexes
        self.session = session
        checked = position
    }

    /// The next entries, all at ``position``. A page is empty while the log's later changes are being read.
    /// - Parameters:
    ///   - limit: the most entries, and the most later changes.
    ///   - maxBytes: the most bytes of entries; exceeded only by a page of one.
    /// - Precondition: ``indexes`` is not empty.
    public mutating func next(in state: StateMachine, limit: Int, maxBytes: Int, loaded: LoadedBlocks) -> FeedPage {
        let start: UInt64 = indexes.lowerBound
        var page: Range<UInt64> = indexes.prefix(limit)
        guard start < droppedFrom, let view = state.sessionLogs.view(session, loaded: loaded) else {
            return take(page) { _ in nil }
        }
        // Within an epoch an index has one content. After it, the history tells which indexes were used again.
        guard checked >= .endOf(revision: min(view.epoch, state.lastApplied)) else {
            return readChanges(in: state, limit: limit, maxBytes: maxBytes)
        }
        if !view.indexes.contains(start) {
            if start < view.indexes.lowerBound { page = page.clamped(to: start..<view.indexes.lowerBound) }
            return take(page) { _ in nil }
        }
        page = page.clamped(to: start..<min(droppedFrom, view.page(from: start, maxBytes: maxBytes).upperBound))
        if let blocks = view.blocksToLoad(for: page) { return .archived(blocks) }
        return take(page) { view[$0] }
    }

    private mutating func take(_ page: Range<UInt64>, _ entry: (UInt64) -> LoggedSessionEntry?) -> FeedPage {
        indexes = page.upperBound..<indexes.upperBound
        let events: [FeedEvent] = page.map { index in
            FeedEvent(position: position, .entry(session: session, index: index, entry(index)))
        }
        return .page(events: events, next: position)
    }

    private mutating func readChanges(in state: StateMachine, limit: Int, maxBytes: Int) -> FeedPage {
        let scope: AccessRules.Scope = AccessRules.Scope(resource: .sessions, name: session, isPrefix: false)
        switch state.events(in: scope, after: checked, limit: limit, maxBytes: maxBytes) {
        case .belowFloor(let floor): return .belowFloor(floor: floor)
        case .page(let events, let next):
            for change in events.map(ResourceChange.init) {
                if change.kind == .removed { droppedFrom = 0 }
                if case .truncation(let index) = change.detail { droppedFrom = min(droppedFrom, index) }
            }
            checked = next
            return .page(events: [], next: position)
        }
    }
}
