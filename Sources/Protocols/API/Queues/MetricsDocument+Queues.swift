public import StateMachine

extension MetricsDocument {
    /// Bounds the number of series, since clients choose the names of queues.
    private static let maximumQueues = 100

    /// - Parameter now: Unix time in milliseconds.
    public mutating func addQueues(of state: StateMachine, now: UInt64) {
        let (queues, next) = state.queues(after: nil, limit: Self.maximumQueues, readableBy: .everything, now: now)
        let names = queues.map { Self.escaped($0.name) }
        let counts = zip(names, queues).flatMap { name, stats in
            JobState.allCases.map { ("queue=\"\(name)\",state=\"\($0.rawValue)\"", UInt64(stats.counts[$0] ?? 0)) }
        }
        add("raftd_queue_jobs", "gauge", "Jobs by queue and state.", series: counts)
        add(
            "raftd_queue_oldest_wait_seconds", "Time since the oldest waiting job of a queue was due.", by: "queue",
            nanoseconds: zip(names, queues).map { ($0, Self.nanoseconds($1.oldestWait)) })
        add(
            "raftd_queue_longest_run_seconds", "Time since the oldest running job of a queue started.", by: "queue",
            nanoseconds: zip(names, queues).map { ($0, Self.nanoseconds($1.longestRun)) })
        add(
            "raftd_queues_truncated", "gauge",
            "1 if some queues have no metrics, since only the first 100 do.", next == nil ? 0 : 1)
    }

    private static func nanoseconds(_ milliseconds: UInt64?) -> UInt64 { (milliseconds ?? 0) * 1_000_000 }
}
