import Bytes

extension SessionLogs {
    /// - Complexity: O(log n), and O(bytes) of the page.
    func answer(_ query: SessionQuery, loaded: LoadedBlocks, at moment: SessionMoment, isHeld: (LeaseClaim) -> Bool)
        -> SessionAnswer
    {
        switch query {
        case .names(let prefix, let startAfter, let limit, let maxBytes):
            let (names, next) = page(prefix, startAfter, PageFill(limit: limit, maxBytes: maxBytes)) { name, _ in
                (name, 0)
            }
            return .names(names, next: next)
        case .summaries(let prefix, let startAfter, let limit, let maxBytes, let withState):
            let (named, next) = page(prefix, startAfter, PageFill(limit: limit, maxBytes: maxBytes)) { name, log in
                let summary: SessionSummary = SessionSummary(
                    log, in: archive, at: moment, withState: withState, isHeld: isHeld)
                return (SessionAnswer.Named(name: name, summary: summary), summary.state?.byteCount ?? 0)
            }
            return .summaries(named, next: next)
        case .recent(let prefix, let startAfter, let limit, let maxBytes, let withState):
            return recent(prefix, after: startAfter, limit: limit, maxBytes: maxBytes) {
                SessionSummary($0, in: archive, at: moment, withState: withState, isHeld: isHeld)
            }
        case .matches(let request): return search(request, loaded: loaded)
        case .summarized(let query, let session, let withState):
            let inner = answer(query, loaded: loaded, at: moment, isHeld: isHeld)
            if case .archived = inner { return inner }
            return .summarized(
                inner,
                logs.read(session) { SessionSummary($0, in: archive, at: moment, withState: withState, isHeld: isHeld) }
            )
        case .entries(let session, let startAfter, let limit, let maxBytes, let newestFirst):
            return view(session, loaded: loaded)?.entries(
                after: startAfter, newestFirst: newestFirst, PageFill(limit: limit, maxBytes: maxBytes))
                ?? .entries([], next: nil)
        case .search(let session, let text, let startAfter, let limit, let maxBytes, let newestFirst):
            return view(session, loaded: loaded)?.search(
                for: text, after: startAfter, newestFirst: newestFirst, PageFill(limit: limit, maxBytes: maxBytes))
                ?? .entries([], next: nil)
        case .tail(let session, let limit, let maxBytes):
            return view(session, loaded: loaded)?.tail(PageFill(limit: limit, maxBytes: maxBytes)) { .tail($0) }
                ?? .tail(nil)
        case .latest(let session):
            return view(session, loaded: loaded)?.tail(PageFill(limit: 1, maxBytes: 0)) { .latest($0.last) }
                ?? .latest(nil)
        case .summary(let session):
            return .summary(
                get(session).map { SessionSummary($0, in: archive, at: moment, withState: true, isHeld: isHeld) })
        }
    }

    /// One item a log whose name begins with `prefix`, in the order of the names, and the name to go on after.
    /// - Parameter make: returns an item, and its size without the name.
    private func page<Item>(
        _ prefix: [UInt8], _ startAfter: [UInt8]?, _ fill: PageFill, _ make: ([UInt8], SessionLog) -> (Item, Int)
    ) -> (items: [Item], next: [UInt8]?) {
        var fill = fill
        var (items, last): ([Item], [UInt8]?) = ([], nil)
        logs.forEach(from: KeyOrder.first(prefix: prefix, after: startAfter)) { name, log in
            guard name.starts(with: prefix) else { return false }
            let (item, byteCount): (Item, Int) = make(name, log)
            guard fill.admits(name.count + byteCount) else { return false }
            items.append(item)
            last = name
            return true
        }
        return (items, fill.isCut ? last : nil)
    }
}

extension SessionView {
    /// The most entries, and the most of their bytes, that one page of a search looks at: the event loop waits.
    private static let searched: PageFill = PageFill(limit: 2048, maxBytes: 1 << 20)

    /// The entries of a page in either order, and the index to continue after.
    private func page(after last: UInt64?, newestFirst: Bool, _ fill: PageFill) -> (Range<UInt64>, next: UInt64?) {
        if newestFirst {
            let range = page(before: last ?? .max, fill)
            return (range, range.lowerBound > log.first ? range.lowerBound : nil)
        }
        let range = page(from: last.map { min($0, log.next) + 1 } ?? 0, fill)
        return (range, range.upperBound < log.next ? range.upperBound - 1 : nil)
    }

    fileprivate func entries(after last: UInt64?, newestFirst: Bool, _ fill: PageFill) -> SessionAnswer {
        let (range, next) = page(after: last, newestFirst: newestFirst, fill)
        if let blocks = blocksToLoad(for: range) { return .archived(blocks) }
        return .entries(newestFirst ? range.reversed().map { self[$0] } : range.map { self[$0] }, next: next)
    }

    fileprivate func tail(_ fill: PageFill, _ answer: ([LoggedSessionEntry]) -> SessionAnswer) -> SessionAnswer {
        let range = page(before: .max, fill)
        return blocksToLoad(for: range).map(SessionAnswer.archived) ?? answer(range.map { self[$0] })
    }

    fileprivate func search(for text: [UInt8], after start: UInt64?, newestFirst: Bool, _ fill: PageFill)
        -> SessionAnswer
    {
        let (range, next) = page(after: start, newestFirst: newestFirst, Self.searched)
        if let blocks = blocksToLoad(for: range) { return .archived(blocks) }
        let pattern = BytePattern(text)
        var (fill, last) = (fill, start)
        var found: [LoggedSessionEntry] = []
        for step in 0..<UInt64(range.count) {
            let entry = self[newestFirst ? range.upperBound - 1 - step : range.lowerBound + step]
            if pattern.isIn(entry.message?.data ?? entry.entry.code) {
                guard fill.admits(entry.entry.byteCount) else { return .entries(found, next: last) }
                found.append(entry)
            }
            last = entry.index
        }
        return .entries(found, next: next)
    }
}
