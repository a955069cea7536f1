public import StateMachine

/// The reason why a request has no result. REST, MCP and etcd's API each translate it with an exhaustive switch.
public enum RequestFailure: Error, Sendable, Equatable {
    /// The write may or may not have taken effect. All other cases had no effect and never will.
    case outcomeUnknown(reason: String)
    /// There is no leader, or no majority that would confirm the request.
    case unavailable(reason: String)
    /// Too many requests are in flight.
    case overloaded(reason: String)
    /// No majority has disk space. The reason names the nodes.
    case noSpace(reason: String)
    /// The state has reached its size limit.
    case quotaExceeded(reason: String)
    /// The caller lacks the permission. A rule for `resource` would give it.
    case forbidden(reason: String, resource: AccessRules.Resource? = nil)
    /// No reachable member has the chunk.
    case chunkMissing(reason: String)
    /// The request needs a disk format that the cluster has not reached.
    case upgradePending(reason: String)

    public var mayHaveTakenEffect: Bool {
        switch self {
        case .outcomeUnknown: true
        case .unavailable, .overloaded, .noSpace, .quotaExceeded, .forbidden, .chunkMissing, .upgradePending: false
        }
    }

    /// True if the request had no effect, and a retry may succeed without an operator's help.
    public var isTransient: Bool {
        switch self {
        case .unavailable, .overloaded: true
        case .outcomeUnknown, .noSpace, .quotaExceeded, .forbidden, .chunkMissing, .upgradePending: false
        }
    }
}
