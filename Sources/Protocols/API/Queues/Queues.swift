import Bytes
import HTTP
import ReplicaTypes
import StateMachine

/// `/v1/queues`: jobs that workers run at least once.
enum Queues {
    /// The largest `data` of a job, in bytes of JSON.
    static let maximumDataBytes = 1 << 20

    // MARK: Reads

    static func list(_ request: APIRequest) throws(APIError) -> APICall {
        let query = QueueQuery.queues(
            startAfter: request.parameters.first("start_after"), limit: try request.limit(),
            readableBy: request.caller.rules, now: request.clock())
        return APICall(.read(.queue(query), try request.consistency())) { answer in
            guard case .queue(.queues(let queues, let next)) = answer else { return answer.refusal }
            return .object(reserving: 64 + answer.byteCount) { json in
                json.list("queues", queues) { $1.pairs(of: $0) }
                json.pair("next", optional: next)
            }
        }
    }

    static func stats(_ request: APIRequest) throws(APIError) -> APICall {
        APICall(.read(.queue(.stats(try request.queue(), now: request.clock())), try request.consistency())) { answer in
            guard case .queue(.stats(let stats)) = answer else { return answer.refusal }
            return .object(reserving: 256) { $0.pairs(of: stats) }
        }
    }

    static func jobs(_ request: APIRequest) throws(APIError) -> APICall {
        guard let state = JobState(rawValue: String(decoding: request.parameters.first("state") ?? [], as: UTF8.self))
        else { throw .badRequest("invalid_query", "give state=waiting, delayed, running or failed") }
        let now = request.clock()
        let query = QueueQuery.jobs(
            try request.queue(), state, prefix: request.parameters.first("prefix") ?? [],
            startAfter: request.parameters.first("start_after"), limit: try request.limit(),
            maxDataBytes: try request.flag("data") == true ? PageLimit.maxBytes : nil, now: now)
        return APICall(.read(.queue(query), try request.consistency())) { answer in
            guard case .queue(.jobs(let jobs, let next)) = answer else { return answer.refusal }
            return .object(reserving: 64 + answer.byteCount) { json in
                json.list("jobs", jobs) { $1.pairs(of: $0, now: now) }
                json.pair("next", optional: next)
            }
        }
    }

    static func job(_ request: APIRequest) throws(APIError) -> APICall {
        let now = request.clock()
        let query = QueueQuery.job(try request.queue(), id: try request.jobID(), now: now)
        return APICall(.read(.queue(query), try request.consistency())) { answer in
            guard case .queue(.job(let job)) = answer else { return answer.refusal }
            guard let job else { return APIError(.notFound, "not_found", "the queue has no job with this ID").response }
            return .object(reserving: answer.byteCount) { $0.pairs(of: job, now: now) }
        }
    }

    // MARK: Writes

    static func add(_ request: APIRequest) throws(APIError) -> APICall {
        let jobs = try request.readObject("invalid_body", tolerance: .verbatim("data")) { object in
            let jobs = try Arguments(object, allowed: ["jobs"]).list("jobs", maximum: QueueCommand.maximumJobs)
            guard !jobs.isEmpty else { throw ArgumentFailure("jobs", "must be a list of at least one job") }
            return try jobs.map(NewJob.init)
        }
        for job in jobs {
            try request.checkSize(job.record.count, of: "a job")
            guard job.dataByteCount > maximumDataBytes else { continue }
            throw .tooLarge(
                code: "value_too_large",
                "the data of a job exceeds \(maximumDataBytes) bytes: store it in a heap, and pass its name",
                limit: maximumDataBytes)
        }
        return try write(.add(jobs), request)
    }

    static func claim(_ request: APIRequest) throws(APIError) -> APICall {
        let (claim, outcomes, wait) = try request.readObject("invalid_body", tolerance: .surrogates) { object in
            let arguments = try Arguments(object, allowed: JobClaim.members + ["outcomes", "wait"])
            let outcomes = try arguments.list("outcomes", maximum: QueueCommand.maximumJobs).map(AttemptOutcome.init)
            let wait = try arguments.time("wait", within: 0...LeaseWait.maximumSeconds)
            guard outcomes.isEmpty || wait ?? 0 == 0 else {
                throw ArgumentFailure("wait", "cannot be combined with `outcomes`: report them first, and then wait")
            }
            return (try JobClaim(arguments), outcomes, wait)
        }
        var call = try write(.claim(claim, outcomes: outcomes), request)
        if outcomes.isEmpty, case .write(_, let key) = call.question {
            call.jobWait = JobWait(queue: try request.queue(), claim: claim, key: key, milliseconds: wait)
        }
        return call
    }

    static func retry(_ request: APIRequest) throws(APIError) -> APICall {
        try write(.retry(id: try request.jobID(), try request.ifMatch()), request)
    }

    static func cancel(_ request: APIRequest) throws(APIError) -> APICall {
        try write(.cancel(id: try request.jobID(), try request.ifMatch()), request)
    }

    static func cancelAll(_ request: APIRequest) throws(APIError) -> APICall {
        let prefix = request.parameters.first("prefix") ?? []
        try APIError.unlessRead("invalid_query", "give a prefix of job IDs: ") { try Key.validate(prefix) }
        return try write(.cancelAll(prefix: prefix), request)
    }

    private static func write(_ action: QueueCommand.Action, _ request: APIRequest) throws(APIError) -> APICall {
        let queue = try request.queue()
        // The queue's name may be in the query.
        let key = try request.idempotencyKey(path: queue.root + (RequestTarget.percentDecoded(request.http.path) ?? []))
        return APICall(.write(.queue(QueueCommand(queue, action)), key: key), written)
    }

    @Sendable private static func written(_ answer: Answer) -> HTTPResponse {
        switch answer {
        case .outcome(.queue(.added(let flags, let revision))):
            return .object { json in
                json.pair("added", .array(flags.map(JSONValue.bool)))
                json.pair("revision", revision)
            }
        case .outcome(.queue(.retried(let isRetried))): return .object { $0.pair("retried", isRetried) }
        case .outcome(.queue(.cancelled(let count, let hasMore))):
            return .object { json in
                json.pair("cancelled", count)
                json.pair("more", hasMore)
            }
        case .queue(.claimed(let taken, let effects, let setAside)):
            return .object(reserving: 64 + answer.byteCount) { $0.pairs(taken: taken, effects, setAside: setAside) }
        case .queue(.hasWork(let isDue)):
            return .object { json in
                json.pairs(taken: [], [], setAside: [])
                json.pair("due", isDue)
            }
        default: return answer.refusal
        }
    }
}

extension APIRequest {
    fileprivate func queue() throws(APIError) -> QueueLayout {
        let name = try name()
        guard QueueLayout.isSegment(name, limit: QueueLayout.maximumNameCount) else {
            throw .badRequest(
                "invalid_name", "the name of a queue must have 1 to \(QueueLayout.maximumNameCount) bytes, and no slash"
            )
        }
        return QueueLayout(name)
    }

    fileprivate func jobID() throws(APIError) -> [UInt8] {
        guard let id = member.flatMap(RequestTarget.percentDecoded) else {
            throw .badRequest("invalid_name", "the ID of the job has invalid percent-encoding")
        }
        try APIError.unlessRead("invalid_name", "the ID of the job is invalid: ") { try Key.validate(id) }
        return id
    }
}
