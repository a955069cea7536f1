import Bytes
import Console
import HTTP

/// `raftctl log --follow`: prints the entries of a session log, oldest first, until it is closed.
final class LogFollower {
    private let session: String
    private let cluster: ClusterOptions
    /// The query that selects the next entry.
    private var position: String = "offset=-1"
    /// The last control event, once the log is closed.
    private var end: JSONObject?

    init(_ session: String, _ cluster: ClusterOptions) {
        self.session = session
        self.cluster = cluster
    }

    /// - Parameter limit: the most stored entries to begin with; `nil` for all.
    func run(on client: ClusterClient, limit: Int?) throws {
        let path = APIPath.session(session)
        let response = try client.send(HTTPClientRequest(.get, path), effect: .none)
        guard try !response.confirms(Absence(.session, Array(session.utf8))) else {
            throw client.absence(ofSession: session)
        }
        let summary = try response.document()
        if let limit, let first = summary["first_index"]?.uint64, let next = summary["next_index"]?.uint64,
            next > first, next - first > limit
        {
            position = "start_after=\(next - UInt64(limit) - 1)&epoch=\(summary["epoch"]?.uint64 ?? 0)"
            ListingNotice.cut(
                LogCommand.notice(omitted: next - first - UInt64(limit)), isExpected: cluster.output == .json)
        }
        try client.followEvents(of: "session \(session)", at: cluster.endpoints) {
            HTTPClientRequest(.get, "\(path)/stream?live=sse&\(self.position)")
        } take: {
            self.take($0)
        }
        guard let end else { throw ToolFailure("the stream of session \(session) is not valid JSON") }
        guard end["stopped"]?.bool == true else { return }
        let reason = end["closeReason"]?.string.map { ": \(ShownText.shown($0))" } ?? ""
        throw ToolFailure("session \(session) was stopped before it was complete\(reason)")
    }

    /// - Returns: false at the end of the log.
    private func take(_ event: EventStreamParser.Event) -> Bool {
        // discarded: `run` reports that the log has not ended
        guard let document = try? JSONParser.parse(Array(event.data.utf8), maxDepth: 128) else { return false }
        if let id = event.id { position = "offset=\(id)" }
        for entry in document.array ?? [] { Console.say(line(entry)) }
        if document.object?["streamClosed"]?.bool == true { end = document.object }
        return end == nil
    }

    private func line(_ value: JSONValue) -> String {
        guard cluster.output == .table, let entry = value.object else { return value.text }
        let shown: String = MessageText.line(of: entry, limit: .max)
        return "\(entry["index"]?.uint64 ?? 0)  \(entry["timestamp"]?.string ?? "-")  \(shown)"
    }
}
