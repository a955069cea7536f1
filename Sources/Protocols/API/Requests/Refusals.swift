public import HTTP
public import ReplicaTypes
import StateMachine

extension Answer {
    /// The error response to an answer that is not the expected outcome.
    public var refusal: HTTPResponse { APIError(self).response }
}

extension APIError {
    /// The error for an answer that is not the expected outcome: nothing was done, the outcome is unknown, or there is a bug.
    public init(_ answer: Answer) {
        switch answer {
        case .failed(let failure): self.init(failure)
        case .outcome(let outcome): self.init(outcome)
        default: self = .unexpectedAnswer
        }
    }

    public init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .outcomeUnknown(let reason):
                APIError(.gatewayTimeout, "outcome_unknown", "the write may or may not have happened: \(reason)")
            case .unavailable(let reason): .unavailable(reason)
            case .chunkMissing(let reason): .missingContents(reason)
            case .overloaded(let reason): .overloaded(reason)
            case .upgradePending(let reason): .unavailable(reason, "upgrade_pending")
            case .noSpace(let reason): APIError(.insufficientStorage, "no_space", reason)
            case .quotaExceeded(let reason): APIError(.insufficientStorage, "quota_exceeded", reason)
            case .forbidden(let reason, let resource): APIError(Forbidden(description: reason, resource: resource))
            }
    }

    private static func missingContents(_ reason: String) -> APIError {
        var response = unavailable(reason).response
        response.headers.append(HTTPHeader("Raftd-Missing-Contents", "true"))
        return APIError(response)
    }

    private init(_ outcome: Outcome) {
        self =
            switch outcome {
            case .preconditionFailed(let current):
                APIError(
                    .preconditionFailed, "precondition_failed",
                    current.map { "the key is at revision \($0)" } ?? "the key does not exist",
                    current.map { [.entityTag($0)] } ?? []
                )
            case .superseded:
                APIError(
                    .gatewayTimeout, "outcome_unknown", "an earlier attempt of this write already received its response"
                )
            case .invalid(let reason):
                APIError(
                    .internalServerError, "invalid_command",
                    "the write cannot be applied: \(reason)")
            case .keyReused:
                APIError(
                    .unprocessableContent, "idempotency_key_reused",
                    "this Idempotency-Key was used for a different request on this path within ten minutes; use a new key"
                )
            case .retryTableFull:
                APIError(
                    .serviceUnavailable, "retry_table_full",
                    "too many idempotency keys are stored; the write was not applied",
                    [HTTPHeader("Retry-After", "60")])
            case .erased:
                APIError(
                    .conflict, "outcome_erased",
                    "this request was already executed, and a purge has erased its outcome: read the current state")
            case .leaseLost:
                APIError(
                    .preconditionFailed, "lease_lost",
                    "the lease has expired or was released, and another owner may hold it; nothing was changed")
            case .heap(.tooMany):
                APIError(.unprocessableContent, "too_many_tags", "this \(TagArguments.tooMany)")
            case .lease(.tooManyKeys):
                APIError(
                    .conflict, "too_many_keys",
                    "at most \(Lease.maximumKeys) keys may be attached to one lease; acquire another lease for more")
            case .put, .delete, .deletedAll, .transaction, .session, .heap, .contents, .etcd, .mcpSession, .token,
                .lease, .backup, .noted, .purgeRequested, .queue:
                .unexpectedAnswer
            }
    }

    /// An answer that does not fit the request, which is a bug in this program.
    private static let unexpectedAnswer = APIError(
        .internalServerError, "internal", "the request produced an unexpected result")
}

extension HTTPHeader {
    static func storeRevision(_ revision: UInt64) -> HTTPHeader { HTTPHeader("Raftd-Revision", String(revision)) }

    static func entityTag(_ revision: UInt64) -> HTTPHeader { HTTPHeader("ETag", "\"\(revision)\"") }
}
