import Bytes
public import Diagnostics
public import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/purge`: the erasure of deleted data (docs/operations/deletion.md).
public enum Purges {
    static func request(_: APIRequest) throws(APIError) -> APICall {
        APICall(.write(.purge(.request))) { answer in
            guard case .outcome(.purgeRequested(let index)) = answer else { return answer.refusal }
            return .object { $0.pair("index", index) }
        }
    }

    /// The purge that a `GET` names; `nil` for the last one.
    public static func index(_ request: APIRequest) throws(APIError) -> UInt64? { try request.number("index") }

    public static func response(index: UInt64?, _ status: ReplicaStatus, _ health: ClusterHealth) -> HTTPResponse {
        let last = status.purges.requested
        guard index ?? last <= last else {
            return .error(
                .notFound, code: "not_found",
                message: "this cluster has no purge at index \(index ?? 0) or later: start one with POST /v1/purge")
        }
        return .json(.ok, health.purgeDocument(index: index ?? last, status).encoded)
    }
}
