import Bytes
public import Diagnostics
public import HTTP
public import ReplicaTypes

/// The responses with the last hour of one node, and of all members.
public enum TimelineDocuments {
    /// The body of `GET /raft/timeline`. It has a column for each figure, so that no name is repeated.
    public static func body(
        of timeline: Timeline, _ observations: Observations, _ applied: AppliedWrites, nodeID: String, clusterID: String
    ) -> [UInt8] {
        let samples = timeline.samples
        func column(_ name: String, _ json: inout JSONWriter, _ write: (Timeline.Sample, inout JSONWriter) -> Void) {
            json.key(name)
            json.beginArray()
            for sample in samples { write(sample, &json) }
            json.endArray()
        }
        return .object(reserving: 256 + 72 * samples.count) { json in
            json.pair("node_id", nodeID)
            json.pair("cluster_id", clusterID)
            json.pair("samples") { json in
                column("time", &json) { $1.value($0.time) }
                column("writes", &json) { $1.value(Double($0.writes), precision: 100) }
                column("reads", &json) { $1.value(Double($0.reads), precision: 100) }
                column("failures", &json) { $1.value(Double($0.failures), precision: 100) }
                column("request_p99", &json) { $1.value($0.requestP99, precision: 1e5) }
                column("sync_p99", &json) { $1.value($0.syncP99, precision: 1e5) }
                column("lag", &json) { $1.value($0.lag) }
                column("cpu", &json) { $1.value($0.cpu, precision: 1e4) }
                column("memory", &json) { $1.value($0.memoryBytes) }
                column("connections", &json) { $1.value($0.connections) }
            }
            json.list("marks", timeline.marks) { $1.pairs(of: $0) }
            json.list("spans", observations.spans) { span, json in
                json.pair("subject", span.subject.rawValue)
                json.pair("name", span.name)
                json.pair("up", span.isUp)
                json.pair("start", span.start)
                json.pair("end", span.end) { $1.value($0) }
            }
            json.pair("applied") { json in
                json.pair("since", applied.since) { $1.value($0) }
                json.key("counts")
                JSONValue.array(applied.counts.map { [JSONValue($0.start), JSONValue($0.count)] }).write(to: &json)
            }
        }
    }

    public static func response(_ body: [UInt8]) -> HTTPResponse { .json(.ok, body) }

    /// `GET /v1/cluster/timeline`.
    /// - Parameters:
    ///   - bodies: each member's response to `GET /raft/timeline`; `nil` if it has not responded.
    ///   - now: Unix time in milliseconds.
    public static func response(merging bodies: [(nodeID: String, body: [UInt8]?)], clusterID: String, now: UInt64)
        -> HTTPResponse
    {
        var members: [JSONValue] = []
        var documents: [JSONObject] = []
        for (nodeID, body) in bodies.sorted(by: { $0.nodeID < $1.nodeID }) {
            // discarded: another server may respond at the address
            let document = body.flatMap { try? JSONParser.parse($0) }?.object
            let isGenuine = document?["node_id"]?.string == nodeID && document?["cluster_id"]?.string == clusterID
            members.append(["node_id": .string(nodeID), "samples": (isGenuine ? document?["samples"] : nil) ?? .null])
            if isGenuine, let document { documents.append(document) }
        }
        let outages = Outages(objects("spans", in: documents).compactMap(Observations.Span.init))
        let total = totalWrites(in: documents, now: now)
        let periods: [(kind: String, times: Range<UInt64>)] =
            outages.withoutLeader.map { (kind: "no_leader", times: $0) }
            + outages.withoutService.map { (kind: "outage", times: $0) }
            + outages.withoutTolerance.map { (kind: "no_fault_tolerance", times: $0) }
        let body = [UInt8].object { json in
            json.pair("time", now)
            json.pair("interval", Timeline.intervalMilliseconds)
            json.key("members")
            JSONValue.array(members).write(to: &json)
            json.key("total")
            total.write(to: &json)
            json.list("marks", marks(in: documents, outages)) { $1.pairs(of: $0) }
            json.list("periods", periods.sorted { $0.times.lowerBound < $1.times.lowerBound }) { period, json in
                json.pair("kind", period.kind)
                json.pair("start", period.times.lowerBound)
                json.pair("end", period.times.upperBound == .max ? nil : period.times.upperBound) { $1.value($0) }
            }
        }
        return response(body)
    }

    private static func objects(_ name: String, in documents: [JSONObject]) -> [JSONObject] {
        documents.flatMap { $0[name]?.array?.compactMap(\.object) ?? [] }
    }

    private static func marks(in documents: [JSONObject], _ outages: Outages) -> [Timeline.Mark] {
        // A member that was away learns of a change late, so the earliest time is the best.
        var seen: Set<String> = []
        let recorded = objects("marks", in: documents).compactMap(Timeline.Mark.init)
            .sorted { $0.time < $1.time }.filter { seen.insert($0.id).inserted }
        return (outages.marks(stops: recorded.filter { $0.kind == "stopped" }) + recorded).sorted { $0.time < $1.time }
    }

    /// The writes per second of each finished interval that some member has counted whole. A member that lags has
    /// counted fewer, so the highest count is the right one.
    private static func totalWrites(in documents: [JSONObject], now: UInt64) -> JSONValue {
        let interval = AppliedWrites.intervalMilliseconds
        var counts: [UInt64: UInt64] = [:]
        var since = UInt64.max
        for applied in documents.compactMap({ $0["applied"]?.object }) {
            since = min(since, applied["since"]?.uint64 ?? .max)
            for pair in applied["counts"]?.array?.compactMap({ $0.array?.compactMap(\.uint64) }) ?? [] {
                if pair.count == 2 { counts[pair[0]] = max(counts[pair[0]] ?? 0, pair[1]) }
            }
        }
        // The chart begins with the first sample, also if a restart has replayed older entries.
        let sampled = documents.compactMap { $0["samples"]?.object?["time"]?.array?.first?.uint64 }.min() ?? now
        let first = max(since, sampled - min(sampled, interval), now - min(now, 3_600_000))
        // The last second may be uncommitted.
        let end = now - min(now, interval + 1_000)
        let starts =
            first > end
            ? [] : Array(stride(from: (first + interval - 1) / interval * interval, through: end, by: Int(interval)))
        return [
            "time": .array(starts.map { JSONValue($0 + interval) }),
            "writes": .array(starts.map { .number(Double(counts[$0] ?? 0) * 1_000 / Double(interval)) }),
        ]
    }
}

extension Timeline.Mark {
    fileprivate init?(_ object: JSONObject) {
        guard let id = object["id"]?.string, let time = object["time"]?.uint64, let kind = object["kind"]?.string,
            let member = object["member"]?.string, let message = object["message"]?.string
        else { return nil }
        self.init(id: id, time: time, kind: kind, member: member, message: message)
    }
}

extension Observations.Span {
    fileprivate init?(_ object: JSONObject) {
        guard let subject = object["subject"]?.string.flatMap(Observations.Subject.init),
            let name = object["name"]?.string, let isUp = object["up"]?.bool, let start = object["start"]?.uint64
        else { return nil }
        self.init(subject, name: name, isUp: isUp, start: start, end: object["end"]?.uint64)
    }
}

extension JSONWriter {
    fileprivate mutating func pairs(of mark: Timeline.Mark) {
        pair("id", mark.id)
        pair("time", mark.time)
        pair("kind", mark.kind)
        pair("member", mark.member)
        pair("message", mark.message)
    }

    /// - Parameter precision: the inverse of the unit to which it is rounded.
    fileprivate mutating func value(_ number: Double?, precision: Double) {
        if let number { value((number * precision).rounded() / precision) } else { null() }
    }
}
