import Bytes

/// The entries that one step of a search scans. It is immutable and shares their bytes, so a worker can scan it.
public struct SearchStep: Sendable, Equatable {
    /// A part of one log.
    struct Part: Sendable, Equatable {
        /// The place after its last entry.
        let cursor: SessionSearch.Cursor
        /// The newest first.
        let entries: [LoggedSessionEntry]
        /// Set if the log's title is searched after the entries.
        let header: SessionHeader?
    }

    let search: SessionSearch
    let parts: [Part]
    /// True if more may follow.
    let isCut: Bool

    /// A log's first match is the entry or title that completes the terms. Each further match has all terms itself.
    /// - Complexity: O(terms × bytes).
    public func scan() -> (matches: [SessionSearch.Match], next: SessionSearch.Cursor?) {
        var matcher: TextMatcher = TextMatcher(search.text, search.mode)
        var matches: [SessionSearch.Match] = []
        var next: SessionSearch.Cursor?
        for part in parts where matcher.allTerms != 0 {
            var cursor: SessionSearch.Cursor = part.cursor
            var missing: UInt64 { matcher.allTerms & ~cursor.found }
            var required: UInt64 { missing == 0 ? matcher.allTerms : missing }
            /// False if the page is full.
            func take(_ texts: TextMatcher.Texts, at index: UInt64, _ time: UInt64) -> Bool {
                cursor.end = index + 1
                let (found, excerpt) = matcher.find(in: texts, required: required)
                if let excerpt {
                    guard matches.count < search.limit else { return false }
                    matches.append(.init(session: cursor.log.name, index: index, timestamp: time, excerpt: excerpt))
                }
                if search.mode == .words { cursor.found |= found }
                return true
            }
            for entry in part.entries {
                if search.mode == .words, !matcher.mayFind(required, in: entry.message?.data) { continue }
                guard take(texts(of: entry.entry), at: entry.index, entry.timestamp) else { return (matches, cursor) }
            }
            if missing != 0, let header = part.header, let title = Self.title(in: header.state) {
                guard take((title, nil), at: part.cursor.end, header.changedAt) else { return (matches, cursor) }
            }
            next = SessionSearch.Cursor(log: cursor.log, end: part.cursor.end, found: cursor.found)
        }
        return (matches, isCut ? next : nil)
    }

    private func texts(of entry: SessionEntry) -> TextMatcher.Texts {
        let json: ArraySlice<UInt8> = entry.message?.data ?? entry.meta ?? []
        // Opaque data is usually JSON that is not strict.
        if entry.message?.isOpaque == true, !"{[\"".utf8.contains(json.first ?? 0) { return (json, nil) }
        guard search.mode == .words else { return (entry.code, JSONTexts(json)) }
        return ((VisibleText.text(of: json) + entry.code).dropLast(entry.code.isEmpty ? 1 : 0), nil)
    }

    /// `title`, or else the title in a Claude summary, which is stored as JSON text. `title` sorts last.
    private static func title(in state: SessionState) -> ArraySlice<UInt8>? {
        var title: ArraySlice<UInt8>?
        state.forEach { name, value in
            guard let name = UTF8Text.string(name), ["summary", "summary_ts", "title"].contains(name),
                value.first == UInt8(ascii: "\""), let text = Array(JSONTexts(value)).first
            else { return }
            // discarded: another program's summary has no title
            let summary: JSONObject? = name == "title" ? nil : try? JSONParser.parse(text).object
            let titles = ["custom_title", "customTitle", "ai_title", "aiTitle"].compactMap { summary?[$0]?.string }
            title = name == "title" ? text : titles.first { !$0.isEmpty }.map { ArraySlice($0.utf8) }
        }
        return title
    }
}
