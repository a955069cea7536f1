import Bytes
public import HTTP

/// The turns of agents. Each appends a step with heap tags to the next session log, and then reads that log's tail.
public final class SessionWorkload: Workload {
    /// The kind of error for a tail that lacks the step that its turn has appended.
    public static let staleRead: String = "stale read"
    private static let tailQuery: String = "?order=desc&limit=5"
    private static let headers: [HTTPHeader] = [HTTPHeader("Content-Type", "application/json")]

    public let run: SessionRun
    let plan: LoadPlan
    private(set) var ledger: SessionLedger

    public init(plan: LoadPlan, run: SessionRun) {
        self.plan = plan
        self.run = run
        ledger = SessionLedger(logCount: plan.items)
    }

    public var highestRevision: UInt64 { ledger.highestRevision }

    /// The numbers of the logs that an append has written, or may have written.
    public var writtenLogs: [Int] {
        (0..<ledger.logCount).filter { ledger.sequences(of: $0).contains { ledger.appends[$0].mayBeStored } }
    }

    /// The number of heaps that an append has tagged, or may have tagged.
    public var taggedHeapCount: Int { ledger.appends.count(where: \.mayBeStored) }

    /// The path of a log's entries.
    public func path(ofLog number: Int) -> String {
        "/v1/sessions/\(RequestTarget.percentEncoded(run.log(number).utf8))/entries"
    }

    public func begin(_ sequence: Int) -> LoadRequest {
        ledger.send()
        let log = sequence % plan.items
        let http = HTTPClientRequest(.post, path(ofLog: log), headers: Self.headers, body: step(sequence, in: log))
        return LoadRequest(http: http, sequence: sequence, item: log)
    }

    public func accept(_ response: HTTPClientResponse, to request: LoadRequest) -> LoadProgress {
        // discarded: a body that is not JSON lacks the fields, which is reported below
        let document = (try? JSONParser.parse(response.body))?.object
        guard request.isWrite else {
            guard let next = document?["next_index"]?.uint64, let own = ledger.appends[request.sequence].index else {
                return .failed("\(response.status.code) without next_index")
            }
            return own < next ? .completed : .failed(Self.staleRead)
        }
        guard let index = document?["index"]?.uint64, index < .max, let revision = document?["revision"]?.uint64 else {
            markUncertain(request)
            return .failed("\(response.status.code) without an index")
        }
        ledger.acknowledge(request.sequence, index: index, revision: revision)
        let read = HTTPClientRequest(.get, request.http.target + Self.tailQuery)
        return .continues(LoadRequest(http: read, sequence: request.sequence, item: request.item))
    }

    public func markUncertain(_ request: LoadRequest) { ledger.markUncertain(request.sequence) }

    private func step(_ sequence: Int, in log: Int) -> [UInt8] {
        var json = JSONWriter(reserving: plan.valueSize + 256)
        json.beginObject()
        if sequence >= plan.items {
            json.key("input_heap")
            json.value(run.heap(sequence - plan.items))
        }
        json.key("output_heap")
        json.value(run.heap(sequence))
        json.key("code")
        json.value(utf8: plan.value(sequence))
        json.key("tags")
        let tags: JSONValue = ["session": .string(run.log(log)), "step": .string(String(sequence))]
        tags.write(to: &json)
        json.endObject()
        return json.bytes
    }
}
