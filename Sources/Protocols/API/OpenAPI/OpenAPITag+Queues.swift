import StateMachine

extension OpenAPITag {
    @_optimize(none)
    static var queues: OpenAPITag {
        OpenAPITag(
            name: "queues", title: "Job queues", description: "Jobs that workers run at least once.", kind: .data,
            operations: [
                .init(
                    request: "GET /v1/queues", id: "listQueues",
                    summary: "Lists the queues that have jobs, as far as the token may read them.", answer: "Queues"),
                .init(
                    request: "GET /v1/queues/{name}", id: "getQueue", summary: "Counts the jobs of a queue.",
                    answer: "Queue"),
                .init(
                    request: "POST /v1/queues/{name}/jobs", id: "addJobs", summary: "Adds jobs atomically.",
                    body: "JobsToAdd", answer: "AddedJobs"),
                .init(
                    request: "POST /v1/queues/{name}/claim", id: "claimJobs",
                    summary: "Records the outcomes of a worker's attempts, and takes due jobs, each under a lease.",
                    body: "Claim", answer: "Claimed"),
                .init(
                    request: "GET /v1/queues/{name}/jobs", id: "listJobs",
                    summary: "Lists the jobs in one state. Any page may be short or empty.", answer: "Jobs"),
                .init(
                    request: "DELETE /v1/queues/{name}/jobs", id: "cancelJobs",
                    summary: "Cancels up to \(QueueCommand.maximumJobs) jobs whose IDs have a prefix.",
                    answer: "CancelledJobs"),
                .init(
                    request: "GET /v1/queues/{name}/jobs/{id}", id: "getJob", summary: "Returns a job with its data.",
                    answer: "Job"),
                .init(
                    request: "DELETE /v1/queues/{name}/jobs/{id}", id: "cancelJob",
                    summary: "Cancels one job in any state, unless If-Match names another revision.",
                    answer: "CancelledJobs"),
                .init(
                    request: "POST /v1/queues/{name}/jobs/{id}/retry", id: "retryJob",
                    summary: "Queues a failed job again, unless If-Match names another revision.", answer: "RetriedJob"),
            ])
    }
}

extension OpenAPISchemas {
    private static let delay = #"{"type": ["number", "null"], "minimum": 0, "maximum": \#(NewJob.maximumDelay)}"#

    static let queues: String = """
        {"QueueName": {"type": "string", "minLength": 1, "maxLength": \(QueueLayout.maximumNameCount),
            "pattern": "^[^/\\\\u0000]+$", "description": "Up to \(QueueLayout.maximumNameCount) bytes of UTF-8."},
         "JobID": {"type": "string", "minLength": 1, "maxLength": \(Name.maximumCount), "pattern": "^[^\\\\u0000]+$",
            "description": "Up to \(Name.maximumCount) bytes of UTF-8."},
         "Queue": {"fields": {"name": "string", "waiting": "count", "delayed": "count", "running": "count",
            "failed": "count", "workers": "count", "oldest_wait": "number|null", "longest_run": "number|null"},
            "description": "`workers` counts those that hold a job. The times are in seconds."},
         "Queues": {"fields": {"queues": ["Queue"], "next": "string|null"}},
         "JobToAdd": {"fields": {"id": "JobID", "data": "any", "delay?": \(delay), "replace?": "boolean|null"}},
         "JobsToAdd": {"fields": {
            "jobs": {"type": "array", "minItems": 1, "maxItems": \(QueueCommand.maximumJobs), "items": "JobToAdd"}}},
         "AddedJobs": {"fields": {"added": ["boolean"], "revision": "count"},
            "description": "`false` means that a job with that ID is waiting, delayed or running, and stays."},
         "AttemptOutcome": {"fields": {"id": "Key", "token": "index",
            "result": {"type": "string", "enum": \(SchemaText.list(AttemptOutcome.results.map(\.key)))},
            "reason?": "string|null", "delay?": \(delay)}},
         "Claim": {"fields": {
            "worker": {"type": "string", "minLength": 1, "maxLength": \(QueueLayout.maximumWorkerCount),
                "pattern": "^[^/\\\\u0000]+$"},
            "count?": {"type": ["integer", "null"], "minimum": 0, "maximum": \(QueueCommand.maximumJobs)},
            "outcomes?": {"type": ["array", "null"], "maxItems": \(QueueCommand.maximumJobs), "items": "AttemptOutcome"},
            "wait?": {"type": ["number", "null"], "minimum": 0, "maximum": \(LeaseWait.maximumSeconds)},
            "lease_ttl?": "seconds|null", "attempts?": {"type": ["integer", "null"], "minimum": 1},
            "backoff?": \(delay), "concurrency?": {"type": ["integer", "null"], "minimum": 1}},
            "description": "`wait` excludes `outcomes`. With a `count` of 0 it only waits, and writes nothing."},
         "JobReply": {"fields": {"conversation": "string", "id": "string", "framework": "boolean"}},
         "ClaimedJob": {"fields": {"id": "string", "attempt": "count", "deaths": "count", "retries": "count",
            "alone": "boolean", "lease": {"fields": {"name": "string", "token": "count"}}, "data?": "any",
            "reply?": "JobReply"}, "description": "`data` is absent if the job cannot be decoded."},
         "Claimed": {"fields": {"jobs": ["ClaimedJob"],
            "outcomes": [{"type": "string", "enum": \(SchemaText.list(ClaimOutcome.Effect.allCases.map(\.name)))}],
            "failed": [{"fields": {"id": "string", "reason": "string", "reply?": "JobReply"}}], "due?": "boolean"}},
         "Job": {"fields": {"id": "string",
            "state": {"type": "string", "enum": \(SchemaText.list(JobState.allCases.map(\.rawValue)))},
            "revision": "count", "failures": "count", "deaths": "count", "retries": "count", "time": "number",
            "age": "number", "worker?": "string", "reason?": "string", "cancelled?": "boolean", "data?": "any",
            "reply?": "JobReply"},
            "description": "`time` is when it is due, started or was set aside, in Unix milliseconds. `age` is the \
        seconds since then."},
         "Jobs": {"fields": {"jobs": ["Job"], "next": "string|null"}},
         "CancelledJobs": {"fields": {"cancelled": "count", "more": "boolean"}},
         "RetriedJob": {"fields": {"retried": "boolean"}}}
        """
}

extension QueryParameter {
    static let jobState = QueryParameter(
        "state", #"{"type": "string", "enum": \#(SchemaText.list(JobState.allCases.map(\.rawValue)))}"#,
        "The state of the jobs.", isRequired: true)
    static let jobData = QueryParameter("data", "boolean", "Include each job's `data` and `reply`.")
    static let jobPrefix = QueryParameter("prefix", "Key", "Only jobs whose IDs have this prefix.", isRequired: true)
}
