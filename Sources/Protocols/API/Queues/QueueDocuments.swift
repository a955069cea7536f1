import Bytes
import StateMachine

// The JSON of `/v1/queues`.

// MARK: Requests

extension NewJob {
    private static let head = Array(#"{"data":"#.utf8)

    /// - Parameter value: its `data` is a string with the JSON text.
    init(_ value: JSONValue) throws(ArgumentFailure) {
        guard let object = value.object else {
            throw ArgumentFailure("jobs", "must contain objects with `id` and `data`")
        }
        let arguments = try Arguments(object, allowed: ["id", "data", "delay", "replace"])
        let id = try arguments.requiredName("id")
        guard Key.isText(id) else { throw ArgumentFailure("id", "must not contain a NUL character") }
        self.init(
            id: id, record: Self.head + (try arguments.requiredText("data")) + [UInt8(ascii: "}")],
            delayMilliseconds: try arguments.time("delay", within: 0...Self.maximumDelay) ?? 0,
            replaces: try arguments.boolean("replace") ?? false)
    }

    var dataByteCount: Int { record.count - Self.head.count - 1 }
}

extension JobClaim {
    static let members = ["worker", "count", "lease_ttl", "attempts", "backoff", "concurrency"]

    init(_ arguments: Arguments) throws(ArgumentFailure) {
        func number(_ name: String, within range: ClosedRange<UInt64>) throws(ArgumentFailure) -> UInt64? {
            guard let value = arguments.value(name) else { return nil }
            if let number = value.wholeNumber, range.contains(number) { return number }
            let bounds = range.upperBound == .max ? "at least \(range.lowerBound)" : "0 to \(range.upperBound)"
            throw ArgumentFailure(name, "must be a whole number, \(bounds)")
        }
        let worker = try arguments.requiredText("worker")
        guard QueueLayout.isSegment(worker, limit: QueueLayout.maximumWorkerCount) else {
            throw ArgumentFailure("worker", "must have 1 to \(QueueLayout.maximumWorkerCount) bytes, and no slash")
        }
        self.init(worker: worker)
        count = try number("count", within: 0...UInt64(QueueCommand.maximumJobs)) ?? count
        leaseMilliseconds = try arguments.time("lease_ttl", within: Lease.seconds) ?? leaseMilliseconds
        attempts = try number("attempts", within: 1 ... .max) ?? attempts
        backoffMilliseconds = try arguments.time("backoff", within: 0...NewJob.maximumDelay) ?? backoffMilliseconds
        concurrency = try number("concurrency", within: 1 ... .max) ?? concurrency
    }
}

extension AttemptOutcome {
    static let results: KeyValuePairs<String, Result> = [
        "done": .done, "error": .error, "fatal": .fatal, "release": .release, "died": .died, "stopping": .stopping,
    ]

    init(_ value: JSONValue) throws(ArgumentFailure) {
        guard let object = value.object else {
            throw ArgumentFailure("outcomes", "must contain objects with `id`, `token` and `result`")
        }
        let arguments = try Arguments(object, allowed: ["id", "token", "result", "reason", "delay"])
        let id = try arguments.requiredText("id")
        do { try Key.validate(id) } catch { throw ArgumentFailure("id", "must be the ID of a job") }
        let name = object["result"]?.string
        guard let result = Self.results.first(where: { $0.key == name })?.value else {
            throw ArgumentFailure("result", "must be one of \(Self.results.map(\.key).joined(separator: ", "))")
        }
        self.init(
            id: id, token: try arguments.requiredLeaseToken("token"), result,
            reason: String(decoding: try arguments.text("reason") ?? [], as: UTF8.self),
            delayMilliseconds: try arguments.time("delay", within: 0...NewJob.maximumDelay))
    }
}

// MARK: Responses

extension ClaimOutcome.Effect {
    var name: String {
        switch self {
        case .done: "done"
        case .waiting: "waiting"
        case .failed: "failed"
        case .stale: "stale"
        }
    }
}

extension JSONWriter {
    mutating func pair(_ name: StaticString, _ value: JSONValue) {
        key(constant: name)
        value.write(to: &self)
    }

    mutating func pairs(of stats: QueueStats) {
        pair("name", utf8: stats.name)
        for state in JobState.allCases {
            key(state.rawValue)
            value(stats.counts[state] ?? 0)
        }
        pair("workers", UInt64(stats.workers))
        pair("oldest_wait", stats.oldestWait) { $1.value(Double($0) / 1000) }
        pair("longest_run", stats.longestRun) { $1.value(Double($0) / 1000) }
    }

    /// - Parameter now: Unix time in milliseconds.
    mutating func pairs(of job: StoredJob, now: UInt64) {
        let progress = job.progress
        pair("id", utf8: job.id)
        pair("state", job.state.rawValue)
        pair("revision", job.revision)
        pair("failures", progress.failures)
        pair("deaths", progress.deaths)
        pair("retries", progress.retries)
        pair("time", JSONValue.number(Double(job.time) / 1000))
        let age = (Double(now) - Double(job.time / 1000)) / 1000
        pair("age", JSONValue.number(job.state == .delayed ? age : max(age, 0)))
        if job.state == .running { pair("worker", progress.worker) }
        if !progress.reason.isEmpty || job.state == .failed { pair("reason", progress.reason) }
        if progress.isCancelled { pair("cancelled", true) }
        pairs(ofRecord: job.record, withData: true)
    }

    mutating func pairs(taken: [StoredJob], _ effects: [ClaimOutcome.Effect], setAside: [StoredJob]) {
        list("jobs", taken) { job, json in
            let progress = job.progress
            json.pair("id", utf8: job.id)
            json.pair("attempt", progress.failures + progress.deaths + 1)
            json.pair("deaths", progress.deaths)
            json.pair("retries", progress.retries)
            json.pair("alone", job.isAlone)
            json.pair("lease") { lease in
                lease.pair("name", progress.lease)
                lease.pair("token", progress.token)
            }
            json.pairs(ofRecord: job.record, withData: true)
        }
        list("outcomes", effects.map(\.name))
        list("failed", setAside) { job, json in
            json.pair("id", utf8: job.id)
            json.pair("reason", job.progress.reason)
            json.pairs(ofRecord: job.record, withData: false)
        }
    }

    /// Writes `data` as its producer wrote it, and `reply`, as far as the record has valid ones.
    private mutating func pairs(ofRecord record: [UInt8]?, withData: Bool) {
        // discarded: the absence of `data` reports it
        guard let record, let object = (try? JSONParser.parse(record, tolerance: .verbatim("data")))?.object else {
            return
        }
        if withData, let data = object["data"]?.string {
            key(constant: "data")
            value(json: Array(data.utf8))
        }
        guard let reply = object["reply"]?.object, let conversation = reply["conversation"]?.string,
            let id = reply["id"]?.string, let isFramework = reply["framework"]?.bool, !conversation.isEmpty, !id.isEmpty
        else { return }
        pair(
            "reply",
            ["conversation": .string(conversation), "id": .string(id), "framework": .bool(isFramework)] as JSONValue)
    }
}
