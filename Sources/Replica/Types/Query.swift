public import StateMachine

/// A request that writes nothing.
public enum Query: Sendable {
    case get(key: [UInt8])
    case list(prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxBytes: Int)
    /// Keys without their values. See ``StateMachine/level(prefix:delimiter:startAfter:limit:)``.
    case level(prefix: [UInt8], delimiter: UInt8?, startAfter: [UInt8]?, limit: Int)
    case session(SessionQuery)
    case heap(HeapQuery)
    case lease(LeaseQuery)
    /// Lets leases last their time anew, as far as the claims are true.
    case renew([LeaseClaim])
    /// Renews the lease that a write was granted before, and answers that write.
    case regrant(LeaseClaim)
    /// The index of the last entry applied.
    case revision
    /// The whole state.
    case snapshot
    /// All access tokens.
    case tokens

    /// True if the answer may have many things, and so be large.
    var isPage: Bool {
        switch self {
        case .list, .level, .tokens: true
        case .session(let query):
            switch query {
            case .names, .summaries, .entries, .search: true
            case .tail(_, let limit, _): limit > 1
            case .latest, .summary: false
            }
        case .heap, .lease: false
        case .get, .renew, .regrant, .revision, .snapshot: false
        }
    }
}
