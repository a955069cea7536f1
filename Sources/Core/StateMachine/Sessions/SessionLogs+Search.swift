import Bytes

extension SessionLogs {
    /// The entries of one log that a step scans.
    private typealias Stretch = (start: SessionSearch.Cursor, view: SessionView, indexes: Range<UInt64>)

    /// The most that one step scans. A larger entry is scanned alone.
    private static let scanned: (logs: Int, entries: Int, bytes: Int) = (256, 4096, 1 << 20)
    /// Marks the logs that the clients attach to a conversation, such as its streamed replies.
    private static let attachment: BytePattern = BytePattern(Array("/@raftd/".utf8))
    private static let reply = BytePattern(Array("/@raftd/replies/".utf8))

    /// True for the names of a reply, of the pointer to the replies, and of a paused run.
    private static func isAttachment(_ name: [UInt8]) -> Bool {
        guard attachment.isIn(name[...]) else { return false }
        return reply.isIn(name[...])
            || ["/@raftd/replies", "/@raftd/paused"].contains { name.suffix($0.utf8.count).elementsEqual($0.utf8) }
    }

    /// - Complexity: O(logs with the prefix), and O(bytes) of the step unless its scan is deferred.
    func search(_ search: SessionSearch, loaded: LoadedBlocks) -> SessionAnswer {
        let count: Int = logs.count(from: search.prefix, to: KeyOrder.end(of: search.prefix))
        guard count <= SessionQuery.maximumSorted else { return .tooMany(count: count) }
        var (stretches, isCut): ([Stretch], Bool) = plan(search, count: count, loaded: loaded)
        if let unloaded = stretches.firstIndex(where: { $0.view.blocksToLoad(for: $0.indexes) != nil }) {
            // Once blocks were loaded, the step ends at the first log that has changed since.
            guard !loaded.isEmpty, stretches[..<unloaded].contains(where: { !$0.indexes.isEmpty }) else {
                var seen: Set<ArchivedBlock.ID> = []
                let blocks = stretches.flatMap { $0.view.with([:]).blocksToLoad(for: $0.indexes) ?? [] }
                return .archived(blocks.filter { seen.insert($0.id).inserted })
            }
            stretches.removeLast(stretches.count - unloaded)
            isCut = true
        }
        let parts: [SearchStep.Part] = stretches.map { start, view, indexes in
            let reachesTitle: Bool = indexes.lowerBound == view.indexes.lowerBound && start.end > indexes.lowerBound
            // The words of a truncated or replaced log may be gone.
            let found: UInt64 = view.epoch > start.log.revision ? 0 : start.found
            return SearchStep.Part(
                cursor: SessionSearch.Cursor(log: start.log, end: indexes.lowerBound, found: found),
                entries: indexes.reversed().map { view[$0] },
                header: search.mode == .words && reachesTitle ? view.log.header : nil)
        }
        let step: SearchStep = SearchStep(search: search, parts: parts, isCut: isCut)
        if search.defersScan { return .unscanned(step) }
        let (matches, next) = step.scan()
        return .matches(matches, next: next)
    }

    /// - Returns: also whether more may follow.
    private func plan(_ search: SessionSearch, count: Int, loaded: LoadedBlocks) -> (
        [Stretch], isCut: Bool
    ) {
        let later: [SessionCursor] = newest(
            Self.scanned.logs, of: count, from: search.prefix, after: search.start?.log)
        var places: [SessionSearch.Cursor] = later.map { SessionSearch.Cursor(log: $0, end: .max) }
        // A cursor is the client's, so it must not lead out of the prefix that the token may read.
        if let start = search.start, start.log.name.starts(with: search.prefix) { places.insert(start, at: 0) }
        var stretches: [Stretch] = []
        var (entries, bytes): (Int, Int) = (Self.scanned.entries, Self.scanned.bytes)
        let searchesAttachments: Bool = Self.attachment.isIn(search.prefix[...])
        for var place in places {
            guard let view = view(place.log.name, loaded: loaded) else { continue }
            if !searchesAttachments, Self.isAttachment(place.log.name) { place.end = 0 }
            let indexes: Range<UInt64> = view.page(before: place.end, PageFill(limit: max(1, entries), maxBytes: bytes))
            let size: Int = view.byteCount(of: indexes)
            guard size <= bytes && entries > 0 || entries == Self.scanned.entries else { return (stretches, true) }
            stretches.append(Stretch(start: place, view: view, indexes: indexes))
            guard indexes.lowerBound == view.indexes.lowerBound else { return (stretches, true) }
            entries -= indexes.count
            bytes -= size
            guard search.mode == .words, place.end > indexes.lowerBound else { continue }
            entries -= 1
            bytes -= view.log.header.state.byteCount
        }
        return (stretches, later.count == Self.scanned.logs)
    }
}

extension SessionView {
    /// The stored size of some entries.
    fileprivate func byteCount(of range: Range<UInt64>) -> Int {
        let archived = log.spans(overlapping: range).lazy.flatMap {
            table[$0.id].entries(in: $0.indexes.clamped(to: range))
        }
        let resident: Range<UInt64> = range.clamped(to: log.firstResident..<log.next)
        return resident.reduce(archived.reduce(0) { $0 + $1.byteCount }) { $0 + log[$1].count }
    }
}
