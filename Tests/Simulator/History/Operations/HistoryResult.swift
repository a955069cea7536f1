/// The answer to a client's request.
public enum HistoryResult: Sendable, Equatable {
    /// The request may take effect at any time after its start, or never.
    case unknown
    /// The request surely never takes effect.
    case refused
    case put(revision: UInt64, created: Bool)
    case delete(revision: UInt64, deleted: Bool)
    /// The condition did not hold; `current` is the revision of the present value, `nil` when the key was absent.
    case conditionFailed(current: UInt64?)
    /// `nil` when the key was absent.
    case value(HistoryValue?)
    case page(HistoryPage)
    case transaction(succeeded: Bool, revision: UInt64, results: [StepResult])
    /// The changes in the order in which they came; none is missing up to `until`.
    case events([HistoryEvent], until: UInt64)
    case session(HistorySessionResult)
    case heap(HistoryHeapResult)

    /// The result of one step of a transaction.
    public enum StepResult: Sendable, Equatable {
        case put(created: Bool)
        case delete(deleted: Bool)
        case get(HistoryValue?)
    }

    /// True if the client learned the outcome of its request.
    public var isAnswer: Bool {
        switch self {
        case .unknown, .refused: false
        default: true
        }
    }

    /// The revision that a write which took effect got.
    public var revision: UInt64? {
        switch self {
        case .put(let revision, _), .delete(let revision, _), .transaction(_, let revision, _): revision
        case .session(let result): result.revision
        case .heap(let result): result.revision
        default: nil
        }
    }
}

/// A value and the revision that wrote it.
public struct HistoryValue: Sendable, Hashable {
    public var value: Symbol
    public var revision: UInt64

    public init(value: Symbol, revision: UInt64) {
        self.value = value
        self.revision = revision
    }
}

/// A part of a list.
public struct HistoryPage: Sendable, Equatable {
    public struct Entry: Sendable, Equatable {
        public var key: Symbol
        public var found: HistoryValue

        public init(key: Symbol, _ found: HistoryValue) {
            self.key = key
            self.found = found
        }
    }

    /// The last revision that the page knows of.
    public var revision: UInt64
    public var entries: [Entry]
    /// True if more keys follow.
    public var hasMore: Bool

    public init(revision: UInt64, entries: [Entry], hasMore: Bool) {
        self.revision = revision
        self.entries = entries
        self.hasMore = hasMore
    }
}

/// A change that a watch told of.
public struct HistoryEvent: Sendable, Hashable {
    public var revision: UInt64
    /// Counts the changes of one revision, from 0 on.
    public var number: UInt32
    public var key: Symbol
    /// `nil` for a delete.
    public var value: Symbol?

    public init(revision: UInt64, number: UInt32, key: Symbol, value: Symbol?) {
        self.revision = revision
        self.number = number
        self.key = key
        self.value = value
    }
}
