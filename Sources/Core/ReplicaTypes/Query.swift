public import Etcd
public import StateMachine

/// A request that writes nothing.
public enum Query: Sendable {
    case get(key: [UInt8])
    case list(prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
    /// Keys without their values. See ``StateMachine/level(prefix:delimiter:startAfter:limit:)``.
    case level(prefix: [UInt8], delimiter: UInt8?, startAfter: [UInt8]?, limit: Int)
    /// A page of the changes of keys. Without a position it is empty, and ends at the present.
    case changes(prefix: [UInt8], after: EventPosition?, limit: Int, maxBytes: Int)
    case session(SessionQuery)
    case heap(HeapQuery)
    /// A heap with some of its bytes. Never stale.
    case excerpt(ExcerptQuery)
    case lease(LeaseQuery)
    /// Lets leases last their time anew, as far as the claims are true.
    case renew([LeaseClaim])
    /// The same once the renewal of the keys' TTLs among them is logged.
    case confirmRenewal([LeaseClaim])
    indirect case queue(QueueQuery)
    /// Renews the lease that a write was granted before, and answers that write.
    case regrant(LeaseClaim)
    /// The time that the lease with this token has left, as the leader tells it.
    case leaseTime(UInt64)
    /// An operation of etcd's API that cannot write.
    case etcd(RequestOp)
    /// The present version of one key, as etcd's clients see it.
    case etcdKey([UInt8])
    /// The index of the last entry applied.
    case revision
    /// Another query, and the revision of the state that answers it.
    indirect case withRevision(Query)
    /// The rejection that a write of a session log would get now, or else ``Answer/dryRunPassed``.
    indirect case dryRun(Operation)
    /// The whole state.
    case snapshot
    /// All access tokens.
    case tokens

    /// True if it reads one key, or nothing.
    public var isPointLookup: Bool {
        switch self {
        case .get, .etcdKey, .revision: true
        case .etcd(.range(let range)): range.keys.isSingle && range.revision <= 0
        default: false
        }
    }

    /// True if the answer may have many things, and so be large.
    public var isPage: Bool {
        switch self {
        case .list, .level, .changes, .tokens: true
        case .session(let query): query.isPage
        case .withRevision(let query): query.isPage
        case .heap(.heaps), .heap(.withContents): true
        case .queue(.queues), .queue(.jobs): true
        case .heap, .excerpt, .lease, .queue, .confirmRenewal: false
        case .get, .etcd, .etcdKey, .leaseTime, .renew, .regrant, .revision, .snapshot, .dryRun: false
        }
    }
}

/// A question for as many bytes of a heap as fit into one answer.
public struct ExcerptQuery: Sendable {
    public let heap: [UInt8]
    /// It may reach beyond their end.
    public let range: Range<UInt64>
    /// True if no bytes are wanted of contents that reach beyond the range.
    public let isWholeOrNothing: Bool

    public init(heap: [UInt8], range: Range<UInt64>, isWholeOrNothing: Bool = false) {
        self.heap = heap
        self.range = range
        self.isWholeOrNothing = isWholeOrNothing
    }
}

extension SessionQuery {
    fileprivate var isPage: Bool {
        switch self {
        case .names, .summaries, .recent, .entries, .search, .matches: true
        case .tail(_, let limit, _): limit > 1
        case .latest, .summary: false
        case .summarized(let query, _, _): query.isPage
        }
    }
}
