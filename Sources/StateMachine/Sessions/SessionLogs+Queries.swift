import Bytes

extension SessionLogs {
    /// - Complexity: O(log n), and O(bytes) of the page.
    func answer(_ query: SessionQuery, at moment: SessionMoment, isHeld: (LeaseClaim) -> Bool) -> SessionAnswer {
        switch query {
        case .names(let prefix, let startAfter, let limit, let maxBytes):
            let (names, next) = page(prefix, startAfter, PageFill(limit: limit, maxBytes: maxBytes)) { name, _ in
                (name, 0)
            }
            return .names(names, next: next)
        case .summaries(let prefix, let startAfter, let limit, let maxBytes, let withState):
            let (named, next) = page(prefix, startAfter, PageFill(limit: limit, maxBytes: maxBytes)) { name, log in
                let summary: SessionSummary = SessionSummary(log, at: moment, withState: withState, isHeld: isHeld)
                return (SessionAnswer.Named(name: name, summary: summary), summary.state?.byteCount ?? 0)
            }
            return .summaries(named, next: next)
        case .recent(let prefix, let startAfter, let limit, let maxBytes, let withState):
            return recent(prefix, after: startAfter, byTime: moment.ordersByTime, limit: limit, maxBytes: maxBytes) {
                SessionSummary($0, at: moment, withState: withState, isHeld: isHeld)
            }
        case .summarized(let query, let session, let withState):
            return .summarized(
                answer(query, at: moment, isHeld: isHeld),
                get(session).map { SessionSummary($0, at: moment, withState: withState, isHeld: isHeld) })
        case .entries(let session, let startAfter, let limit, let maxBytes, false):
            return entries(of: session, startAfter: startAfter, limit: limit, maxBytes: maxBytes)
        case .entries(let session, let startAfter, let limit, let maxBytes, true):
            return newestEntries(of: session, before: startAfter ?? .max, limit: limit, maxBytes: maxBytes)
        case .search(let session, let text, let startAfter, let limit, let maxBytes, let newestFirst):
            return search(
                session, for: text, startAfter: startAfter, newestFirst: newestFirst,
                PageFill(limit: limit, maxBytes: maxBytes))
        case .tail(let session, let limit, let maxBytes):
            return .tail(get(session).map { $0.tail(limit: limit, maxBytes: maxBytes) })
        case .latest(let session): return .latest(get(session)?.latest)
        case .summary(let session):
            return .summary(get(session).map { SessionSummary($0, at: moment, withState: true, isHeld: isHeld) })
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

    private func entries(of session: [UInt8], startAfter: UInt64?, limit: Int, maxBytes: Int) -> SessionAnswer {
        guard let log = get(session), startAfter != .max else { return .entries([], next: nil) }
        var page = PageFill(limit: limit, maxBytes: maxBytes)
        var entries: [LoggedSessionEntry] = []
        log.forEach(from: startAfter.map { $0 + 1 } ?? 0) { index, encoded in
            guard page.admits(encoded.count) else { return false }
            entries.append(SessionLog.decoded(index, encoded))
            return true
        }
        return .entries(entries, next: page.isCut ? entries.last?.index : nil)
    }

    /// The most entries, and the most of their bytes, that one page of a search looks at: the event loop waits.
    private static let searched = PageFill(limit: 2048, maxBytes: 1 << 20)

    private func search(
        _ session: [UInt8], for text: [UInt8], startAfter: UInt64?, newestFirst: Bool, _ page: PageFill
    ) -> SessionAnswer {
        guard let log = get(session) else { return .entries([], next: nil) }
        let (first, end) = (log.indexes.lowerBound, log.indexes.upperBound)
        let left =
            newestFirst
            ? first..<max(first, min(startAfter ?? end, end))
            : min(end, max(first, startAfter.map { $0 == .max ? $0 : $0 + 1 } ?? 0))..<end
        let pattern = BytePattern(text)
        var searched = SessionLogs.searched
        var page = page
        var found: [LoggedSessionEntry] = []
        var last = startAfter
        for step in 0..<UInt64(left.count) {
            let entry = log.entry(at: newestFirst ? left.upperBound - 1 - step : left.lowerBound + step)
            guard searched.admits(entry.entry.byteCount) else { return .entries(found, next: last) }
            if pattern.isIn(entry.entry.message?.data ?? entry.entry.code) {
                guard page.admits(entry.entry.byteCount) else { return .entries(found, next: last) }
                found.append(entry)
            }
            last = entry.index
        }
        return .entries(found, next: nil)
    }

    private func newestEntries(of session: [UInt8], before end: UInt64, limit: Int, maxBytes: Int) -> SessionAnswer {
        guard let log = get(session) else { return .entries([], next: nil) }
        let entries = log.tail(before: end, limit: limit, maxBytes: maxBytes)
        return .entries(entries.reversed(), next: entries.first.flatMap { $0.index > log.first ? $0.index : nil })
    }
}
