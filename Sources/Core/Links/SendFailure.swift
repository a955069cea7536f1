/// The reason why a request to another node has no answer.
public enum SendFailure: Sendable, Equatable {
    /// It never left: the peer cannot have seen it.
    case notSent(reason: String)
    /// It may have arrived.
    case lost(reason: String)
    /// The peer has rejected it, because it is still reading its directory.
    case starting(reason: String)

    public var isStarting: Bool { if case .starting = self { true } else { false } }

    public var reason: String {
        switch self {
        case .notSent(let reason), .lost(let reason), .starting(let reason): reason
        }
    }
}
