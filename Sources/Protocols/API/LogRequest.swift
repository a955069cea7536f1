public import HTTP
public import Raft
public import StateMachine

/// `GET /v1/log`: applied entries of the Raft log (docs/internals/backups.md#continuous-backup).
public struct LogRequest: Sendable {
    private let from: LogIndex?
    /// The host of the `raftctl backup --follow` that sends it, percent-encoded.
    public let shipper: String?

    public init(_ request: APIRequest) throws(APIError) {
        from = try request.number("from")
        shipper = request.http.headers.first("raftd-shipper").flatMap { $0.utf8.count < 256 ? $0 : nil }
        guard from != 0 else { throw .badRequest("invalid_query", "from must be at least 1") }
    }

    /// The index of the first entry to return.
    /// - Throws: 410 or 409 if the member does not have it.
    public func first(in head: LogHead) throws(APIError) -> LogIndex {
        guard let from else { return head.lastApplied + 1 }
        guard from >= head.firstIndex else {
            throw APIError(.gone, "compacted", "entry \(from) was compacted: the log begins at \(head.firstIndex)")
        }
        guard from <= head.lastApplied + 1 else {
            throw APIError(
                .conflict, "not_committed", "entry \(from) is not committed: the log ends at \(head.lastApplied)")
        }
        return from
    }

    public static func response(_ page: LogPage) -> HTTPResponse {
        HTTPResponse(
            .ok, contentType: "application/octet-stream", headers: [HTTPHeader("Cache-Control", "no-store")],
            body: page.encoded)
    }
}
