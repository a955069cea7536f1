import HTTP
public import ReplicaTypes

/// The consequence of a request: a reply, or a request to the replica and the conversion of its answer.
public enum Work: Sendable {
    case answer(Reply)
    case ask(ClientRequest.Body, then: @Sendable (Answer) -> Reply)
    /// Subscribes a session to a resource, or unsubscribes it.
    /// - Parameter 0: the URI as the client spells it.
    case subscribe([UInt8], isOn: Bool)
    /// The response is a stream of notifications.
    case listen(Subscription)
}

/// The result or the error of a request.
public enum Reply: Sendable {
    /// - Parameter 0: a JSON object.
    case result([UInt8])
    case error(RPCError)

    /// The empty result.
    public static let done = Reply.result(Array("{}".utf8))
}

extension Answer {
    /// The error for an answer that is not the expected result.
    public func failure(_ revision: ProtocolRevision) -> RPCError {
        guard case .failed(let failure) = self else { return .unrelatedAnswer }
        return RPCError(failure, revision)
    }
}

extension RPCError {
    public init(_ failure: RequestFailure, _ revision: ProtocolRevision) {
        self =
            switch failure {
            case .outcomeUnknown(let reason):
                .unavailable(
                    "the write may or may not have happened: \(reason)", code: "outcome_unknown",
                    status: .gatewayTimeout, revision)
            case .unavailable(let reason), .chunkMissing(let reason), .upgradePending(let reason):
                .unavailable(reason, code: "unavailable", revision)
            case .overloaded(let reason): .unavailable(reason, code: "overloaded", revision)
            case .noSpace(let reason): .unavailable(reason, code: "no_space", status: .insufficientStorage, revision)
            case .quotaExceeded(let reason):
                .unavailable(reason, code: "quota_exceeded", status: .insufficientStorage, revision)
            case .forbidden(let reason, _): .forbidden(reason, revision)
            }
    }
}

/// The notifications that a client asks for.
public struct Subscription: Sendable, Equatable {
    /// True for `notifications/resources/list_changed`.
    public var resourcesListChanged: Bool
    /// The resources for `notifications/resources/updated`.
    public var uris: [String]

    public init(resourcesListChanged: Bool, uris: [String]) {
        self.resourcesListChanged = resourcesListChanged
        self.uris = uris
    }

    /// The maximum number of resources in a subscription.
    public static let maximumURIs = 1000
}
