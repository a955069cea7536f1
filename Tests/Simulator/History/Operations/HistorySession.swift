/// A client's request about a session log.
public struct HistorySessionRequest: Sendable, Equatable {
    public enum Action: Sendable, Equatable {
        /// - Parameter at: the index that the entry must get; `nil` for any.
        case append(HistoryEntry, expecting: HistoryHead, at: UInt64? = nil)
        /// - Parameter through: the last entry that is copied; `nil` for all.
        case fork(to: Symbol, through: UInt64? = nil)
        case trim(before: UInt64)
        case delete
        /// - Parameter isStale: whatever the node held, in place of the linearizable log.
        case entries(startAfter: UInt64?, limit: Int, isStale: Bool)
        case latest(isStale: Bool)
    }

    public var session: Symbol
    public var action: Action

    public init(_ session: Symbol, _ action: Action) {
        self.session = session
        self.action = action
    }

    public var isWrite: Bool {
        switch action {
        case .append, .fork, .trim, .delete: true
        case .entries, .latest: false
        }
    }

    public var isStale: Bool {
        switch action {
        case .entries(_, _, let isStale), .latest(let isStale): isStale
        case .append, .fork, .trim, .delete: false
        }
    }

    /// The logs that it names.
    var sessions: [Symbol] {
        if case .fork(let target, _) = action { [session, target] } else { [session] }
    }

    /// True if `result` is a possible answer.
    func mayHave(_ result: HistorySessionResult) -> Bool {
        switch (action, result) {
        case (.append(_, _, let expected), .appended(let index, _)): expected ?? index == index
        case (.append(_, _, let expected), .indexMismatch(let next)): expected ?? next != next
        case (.fork(_, let last), .entryMissing): last != nil
        case (.append, .headMismatch), (.fork, .forked), (.fork, .targetExists), (.fork, .sourceEmpty),
            (.trim, .trimmed), (.delete, .deleted), (.entries, .entries), (.latest, .latest):
            true
        default: false
        }
    }
}

/// The answer to a request about a session log.
public enum HistorySessionResult: Sendable, Equatable {
    case appended(index: UInt64, revision: UInt64)
    /// Nothing changed: the newest entry has another heap, `nil` when there is no entry.
    case headMismatch(head: Symbol?)
    /// Nothing changed: the next entry gets this index, and not the expected one.
    case indexMismatch(next: UInt64)
    /// The revision is `nil` where clients are not told it.
    case forked(revision: UInt64?)
    case targetExists
    case sourceEmpty
    /// Nothing changed: the log has no such entry as the last one to copy.
    case entryMissing
    case trimmed(revision: UInt64, removed: UInt64)
    case deleted(revision: UInt64, deleted: Bool)
    /// A page; whether more entries follow.
    case entries([HistoryLogged], hasMore: Bool)
    case latest(HistoryLogged?)

    var revision: UInt64? {
        switch self {
        case .appended(_, let revision), .trimmed(let revision, _), .deleted(let revision, _): revision
        case .forked(let revision): revision
        case .headMismatch, .indexMismatch, .targetExists, .sourceEmpty, .entryMissing, .entries, .latest: nil
        }
    }
}

/// An entry of a session log, as far as a history has it.
public struct HistoryEntry: Sendable, Hashable {
    /// The output heap.
    public var heap: Symbol
    public var code: Symbol

    public init(heap: Symbol, code: Symbol) {
        self.heap = heap
        self.code = code
    }
}

/// An entry and its index.
public struct HistoryLogged: Sendable, Hashable {
    public var index: UInt64
    public var entry: HistoryEntry

    public init(index: UInt64, _ entry: HistoryEntry) {
        self.index = index
        self.entry = entry
    }
}

/// The newest entry that an append demands.
public enum HistoryHead: Sendable, Hashable {
    case anything
    /// There is none.
    case empty
    case heap(Symbol)

    /// True for a log whose newest entry has this heap, `nil` when there is none.
    func holds(for head: Symbol?) -> Bool {
        switch self {
        case .anything: true
        case .empty: head == nil
        case .heap(let expected): head == expected
        }
    }
}
