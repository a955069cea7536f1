import Bytes
public import Diagnostics
public import HTTP

/// The responses with the last hour of one node, and of all members.
public enum TimelineDocuments {
    /// The body of `GET /raft/timeline`. It has a column for each figure, so that no name is repeated.
    public static func body(of timeline: Timeline, nodeID: String, clusterID: String) -> [UInt8] {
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
                column("writes", &json) { $1.value($0.writes, precision: 100) }
                column("reads", &json) { $1.value($0.reads, precision: 100) }
                column("request_p99", &json) { $1.value($0.requestP99, precision: 1e5) }
                column("sync_p99", &json) { $1.value($0.syncP99, precision: 1e5) }
                column("lag", &json) { $1.value($0.lag) }
                column("cpu", &json) { $1.value($0.cpu, precision: 1e4) }
                column("memory", &json) { $1.value($0.memoryBytes) }
                column("connections", &json) { $1.value($0.connections) }
            }
            json.list("marks", timeline.marks) { mark, json in
                json.pair("id", mark.id)
                json.pair("time", mark.time)
                json.pair("kind", mark.kind)
                json.pair("member", mark.member)
                json.pair("message", mark.message)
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
        var marks: [JSONObject] = []
        for (nodeID, body) in bodies.sorted(by: { $0.nodeID < $1.nodeID }) {
            // discarded: a release before 0.10 has no timeline, and another node may respond at the address
            let document = body.flatMap { try? JSONParser.parse($0) }?.object
            let isGenuine = document?["node_id"]?.string == nodeID && document?["cluster_id"]?.string == clusterID
            members.append(["node_id": .string(nodeID), "samples": (isGenuine ? document?["samples"] : nil) ?? .null])
            if isGenuine { marks += document?["marks"]?.array?.compactMap(\.object) ?? [] }
        }
        // A member that was away learns of a change late, so the earliest time is the best.
        marks.sort { $0["time"]?.uint64 ?? 0 < $1["time"]?.uint64 ?? 0 }
        var seen: Set<String?> = []
        let document: JSONValue = [
            "time": JSONValue(now), "interval": JSONValue(Timeline.intervalMilliseconds), "members": .array(members),
            "marks": .array(marks.filter { seen.insert($0["id"]?.string).inserted }.map(JSONValue.object)),
        ]
        return response(document.encoded)
    }
}

extension JSONWriter {
    /// - Parameter precision: the inverse of the unit to which it is rounded.
    fileprivate mutating func value(_ number: Double?, precision: Double) {
        if let number { value((number * precision).rounded() / precision) } else { null() }
    }
}
