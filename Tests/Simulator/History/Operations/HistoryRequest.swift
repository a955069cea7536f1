/// A client's request.
public enum HistoryRequest: Sendable, Equatable {
    case put(key: Symbol, value: Symbol, HistoryCondition)
    case delete(key: Symbol, HistoryCondition)
    /// - Parameter isStale: whatever the node held, in place of the linearizable value.
    case get(key: Symbol, isStale: Bool)
    case list(HistoryList)
    case transaction(HistoryTransaction)
    /// All changes to keys that begin with `prefix`, from a revision on, over as many connections as it took.
    case watch(prefix: Symbol, from: UInt64)
    case session(HistorySessionRequest)
    case heap(HistoryHeapRequest)

    public var isWrite: Bool {
        switch self {
        case .put, .delete, .transaction: true
        case .get, .list, .watch: false
        case .session(let request): request.isWrite
        case .heap(let request): request.isWrite
        }
    }

    /// True for a write with a step that is no read.
    var mayChange: Bool {
        guard case .transaction(let transaction) = self else { return isWrite }
        return (transaction.then + transaction.otherwise).contains { if case .get = $0 { false } else { true } }
    }

    /// True for a request about keys and their values.
    var isOfKeys: Bool {
        switch self {
        case .put, .delete, .get, .list, .transaction, .watch: true
        case .session, .heap: false
        }
    }
}

/// The condition of a single write.
public enum HistoryCondition: Sendable, Equatable {
    case none
    case absent
    case exists
    /// The key is present and was written at this revision.
    case revision(UInt64)
}

/// A page of keys in their order.
public struct HistoryList: Sendable, Equatable {
    public var prefix: Symbol
    public var startAfter: Symbol?
    public var limit: Int
    public var isStale: Bool

    public init(prefix: Symbol, startAfter: Symbol? = nil, limit: Int, isStale: Bool = false) {
        self.prefix = prefix
        self.startAfter = startAfter
        self.limit = limit
        self.isStale = isStale
    }
}

/// Carries out `then` if all comparisons hold, otherwise `otherwise`. A branch names a key at most once.
public struct HistoryTransaction: Sendable, Equatable {
    public struct Comparison: Sendable, Equatable {
        public enum Demand: Sendable, Equatable {
            case value(Symbol)
            case revision(UInt64)
            case exists(Bool)
        }

        public var key: Symbol
        public var demand: Demand

        public init(key: Symbol, _ demand: Demand) {
            self.key = key
            self.demand = demand
        }
    }

    public enum Step: Sendable, Equatable {
        case put(key: Symbol, value: Symbol)
        case delete(key: Symbol)
        case get(key: Symbol)

        public var key: Symbol {
            switch self {
            case .put(let key, _), .delete(let key), .get(let key): key
            }
        }
    }

    public var compare: [Comparison]
    public var then: [Step]
    public var otherwise: [Step]

    public init(compare: [Comparison], then: [Step], otherwise: [Step]) {
        self.compare = compare
        self.then = then
        self.otherwise = otherwise
    }

    /// The steps that are taken when all comparisons hold, or when one does not.
    func branch(_ succeeded: Bool) -> [Step] { succeeded ? then : otherwise }

    /// The keys that it names, each once.
    var keys: [Symbol] {
        var keys: [Symbol] = []
        for key in compare.map(\.key) + (then + otherwise).map(\.key) where !keys.contains(key) { keys.append(key) }
        return keys
    }
}
