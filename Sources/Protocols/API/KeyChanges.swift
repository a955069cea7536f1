import Bytes
import HTTP
import Raft
import ReplicaTypes
import StateMachine

/// `GET /v1/changes`: a page of the history that watches use, as one linearizable read.
enum KeyChanges {
    /// The start of a page. A cursor is `CLUSTER:REVISION.NUMBER`, since a new or restored cluster repeats revisions.
    private struct Start: Sendable {
        /// `nil` for `from_revision`.
        let cluster: String?
        let position: EventPosition
    }

    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let start = try start(request)
        let query = Query.changes(
            prefix: request.parameters.first("prefix") ?? [], after: start?.position, limit: try request.limit(),
            maxBytes: PageLimit.maxBytes)
        let process = request.process
        return APICall(.read(query, .linearizable)) { response(to: $0, from: start, process: process) }
    }

    /// The cursor takes precedence, since a client may repeat its first query with it.
    private static func start(_ request: APIRequest) throws(APIError) -> Start? {
        let revision = try request.number("from_revision")
        guard let bytes = request.parameters.first("cursor") else {
            return revision.map { Start(cluster: nil, position: .endOf(revision: max($0, 1) - 1)) }
        }
        let parts = String(decoding: bytes, as: UTF8.self).split(separator: ":").map(String.init)
        guard parts.count == 2, let position = EventPosition(id: parts[1]) else {
            throw .badRequest("invalid_query", "cursor must be the `cursor` of an earlier response")
        }
        return Start(cluster: parts[0], position: position)
    }

    /// - Parameter process: lets a client notice a restart. Data directories that were copied back repeat revisions
    ///   within one cluster, and no node can know that.
    private static func response(to answer: Answer, from start: Start?, process: UInt64) -> HTTPResponse {
        guard case .changes(let page, let cluster, let revision) = answer else { return answer.refusal }
        let remedy = "get a new cursor, then list the keys"
        if let other = start?.cluster, other != cluster.description {
            let message = "the cursor is from another cluster, or from before a restore: \(remedy)"
            return .error(.gone, code: "other_cluster", message: message)
        }
        if let start, start.position.revision > revision {
            let message = "the store is only at revision \(revision), not at \(start.position.revision): \(remedy)"
            return .error(.gone, code: "never_reached", message: message)
        }
        switch page {
        case .belowFloor(let floor):
            return .json(
                .gone,
                .error("changes are kept from revision \(floor) on: \(remedy)", code: "below_floor") {
                    $0.pair("floor", floor)
                    $0.pair("revision", revision)
                })
        case .page(let events, let next):
            return .object(reserving: 192 + answer.byteCount) { json in
                json.pair("revision", revision)
                json.list("changes", events) { event, json in
                    json.pair(key: event.key)
                    if case .put(let value) = event.kind { json.pair(value: value) } else { json.pair("deleted", true) }
                    json.pair("revision", event.position.revision)
                }
                json.pair("cursor", "\(cluster):\(next)")
                json.pair("more", next < .endOf(revision: revision))
                json.pair("process", String(process, radix: 16))
            }
        }
    }
}
