import Bytes
import HTTP
import Load

/// The course of a load for the charts of `scripts/loadtest`: its latency, its failures and the cluster's events.
struct BenchHistory {
    /// The time for which a node reuses its response to `GET /v1/cluster/timeline`.
    private static let cacheMilliseconds: Double = 1_000

    private let history: LoadHistory
    /// The members' addresses, at which the next step finds the cluster even if the given nodes have left.
    private let endpoints: [Endpoint]
    private var marks: [JSONValue] = []
    /// The reason why the marks are unknown; `nil` if they are known.
    private var marksError: String? = "no member is reachable"

    /// Reads the marks of the cluster's timeline from the first member that returns it.
    /// - Parameter startedAt: the start of the load, in Unix milliseconds.
    init(_ history: LoadHistory, startedAt: UInt64, members: BenchMembers, nodes: NodeClients) {
        self.history = history
        // discarded: the token must go to none of them, so the next step keeps its endpoints
        endpoints = (try? nodes.access.permitted(members.monitor.endpoints)) ?? []
        let roster: BenchMembers.Roster = members.roster
        for member in roster.reachable + roster.statusOnly {
            let earliest: Double = Double(Moment.unixMilliseconds) - Self.cacheMilliseconds
            let request: HTTPClientRequest = HTTPClientRequest(.get, "/v1/cluster/timeline")
            let answer = nodes.ask([(member.endpoint, request)], timeoutMilliseconds: 5_000)[0]
            switch nodes.access.document(answer, of: member.endpoint) {
            case .success(let timeline):
                // The node's clock is corrected only as far as the time of its response proves it wrong.
                let time: Double = timeline["time"]?.double ?? earliest
                let skew: Double = time - min(max(time, earliest), Double(Moment.unixMilliseconds))
                marks = Self.marks(in: timeline, since: Double(startedAt) + skew)
                marksError = nil
                return
            case .failure(let failure):
                marksError = failure.message
                if failure.status == ToolExit.accessDenied { return }
            }
        }
    }

    /// Times are in milliseconds since the start of the load. Those of earlier marks are negative.
    var document: JSONValue {
        [
            "p99s_ms": .array(history.p99s.map { $0.map(Self.milliseconds) ?? JSONValue.null }),
            "failures": .array(history.failures.map(Self.document(of:))),
            "marks": .array(marks),
            "endpoints": .array(endpoints.map(Self.url)),
            "marks_error": marksError.map(JSONValue.string) ?? JSONValue.null,
        ]
    }

    private static func marks(in timeline: JSONObject, since start: Double) -> [JSONValue] {
        (timeline["marks"]?.array ?? []).compactMap { (value: JSONValue) -> JSONValue? in
            guard let mark = value.object, let time = mark["time"]?.double else { return nil }
            var shown: JSONObject = JSONObject()
            shown["at_ms"] = .number(time - start)
            for name in ["id", "kind", "member", "message"] { shown[name] = .string(mark[name]?.string ?? "") }
            return .object(shown)
        }
    }

    private static func document(of failure: LoadHistory.Failure) -> JSONValue {
        [
            "at_ms": milliseconds(failure.first), "until_ms": milliseconds(failure.last),
            "count": JSONValue(UInt64(failure.count)), "node": .string(failure.node), "kind": .string(failure.kind),
            "cause": .string(failure.cause),
        ]
    }

    /// With a scheme, since `--ca` changes the meaning of an address without one.
    private static func url(of endpoint: Endpoint) -> JSONValue {
        .string("\(endpoint.usesTLS ? "https" : "http")://\(endpoint.address)")
    }

    private static func milliseconds(_ nanoseconds: UInt64) -> JSONValue { .number(Double(nanoseconds) / 1_000_000) }
}
