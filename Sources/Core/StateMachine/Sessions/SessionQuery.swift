/// A question about session logs.
public enum SessionQuery: Sendable, Equatable {
    /// The names that begin with `prefix`, in their order, a page at a time.
    case names(prefix: [UInt8] = [], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
    /// The same with a summary of each.
    case summaries(prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int, withState: Bool = false)
    /// The same by last change, the newest first.
    indirect case recent(
        prefix: [UInt8], startAfter: SessionCursor?, limit: Int, maxBytes: Int, withState: Bool = false)
    /// The entries of a log, in their order or the newest first, a page at a time.
    case entries(session: [UInt8], startAfter: UInt64?, limit: Int, maxBytes: Int, newestFirst: Bool = false)
    /// Those of them whose code or data contains this text.
    case search(
        session: [UInt8], text: [UInt8], startAfter: UInt64?, limit: Int, maxBytes: Int, newestFirst: Bool = false)
    /// The entries of several logs whose values contain a text.
    indirect case matches(SessionSearch)
    /// The newest entries of a log, in their order, as many as a page holds.
    case tail(session: [UInt8], limit: Int, maxBytes: Int)
    /// The newest entry of a log.
    case latest(session: [UInt8])
    /// The summary of a log: all but its entries.
    case summary(session: [UInt8])
    /// Another query together with the summary of a log, both at one revision.
    indirect case summarized(SessionQuery, session: [UInt8], withState: Bool = false)

    /// The most logs with one prefix that ``recent(prefix:startAfter:limit:maxBytes:withState:)`` scans.
    public static let maximumSorted: Int = 100_000
}

/// The answer to a ``SessionQuery``.
public enum SessionAnswer: Sendable, Equatable {
    /// Ascending; go on after `next`, which is `nil` at the end.
    case names([[UInt8]], next: [UInt8]?)
    /// The same. In a list by last change, `next` is the text of a ``SessionCursor``.
    case summaries([Named], next: [UInt8]?)
    /// More than ``SessionQuery/maximumSorted`` logs have the prefix.
    case tooMany(count: Int)
    /// In the order that was asked for; go on after `next`, which is `nil` at the end. A log that does not exist has no entries. A page of
    /// a search may have fewer than it might, and even none, before the end.
    case entries([LoggedSessionEntry], next: UInt64?)
    /// A page may have none before the end.
    indirect case matches([SessionSearch.Match], next: SessionSearch.Cursor?)
    /// The entries for the next step of a ``SearchPage``. No client gets this.
    indirect case unscanned(SearchStep)
    /// Ascending; `nil` when there is no such log.
    case tail([LoggedSessionEntry]?)
    /// `nil` when there is none.
    indirect case latest(LoggedSessionEntry?)
    /// `nil` when there is no such log.
    indirect case summary(SessionSummary?)
    /// The summary is `nil` when there is no such log.
    indirect case summarized(SessionAnswer, SessionSummary?)
    /// The query needs these blocks: load them, and ask again. The replica does that, so no client gets this.
    case archived([ArchivedBlock])

    /// The summary of a log, and its name.
    public struct Named: Sendable, Equatable {
        public let name: [UInt8]
        public let summary: SessionSummary
    }
}
