import Bytes

/// A question about job queues. Each `now` is the asking node's Unix time in milliseconds.
public enum QueueQuery: Sendable {
    /// The queues that have jobs and that the rules may read, by name.
    case queues(startAfter: [UInt8]?, limit: Int, readableBy: AccessRules, now: UInt64)
    case stats(QueueLayout, now: UInt64)
    /// A page of the jobs in one state whose IDs have a prefix.
    case jobs(
        QueueLayout, JobState, prefix: [UInt8], startAfter: [UInt8]?, limit: Int, maxDataBytes: Int?, now: UInt64)
    case job(QueueLayout, id: [UInt8], now: UInt64)
    /// Asks whether a claim with this idempotency key would change the queue or return jobs.
    case hasWork(QueueLayout, JobClaim, key: IdempotencyKey?)
    /// The jobs of an applied claim that it still holds.
    case claimed(QueueLayout, ClaimOutcome)
}

public enum QueueAnswer: Sendable {
    /// Continue after `next`, which is `nil` at the end.
    case queues([QueueStats], next: [UInt8]?)
    case stats(QueueStats)
    case jobs([StoredJob], next: [UInt8]?)
    case job(StoredJob?)
    case hasWork(Bool)
    case claimed(taken: [StoredJob], effects: [ClaimOutcome.Effect], setAside: [StoredJob])

    /// About the bytes that it takes in a response.
    public var byteCount: Int {
        switch self {
        case .queues(let queues, _): 400 * queues.count
        case .jobs(let jobs, _): jobs.reduce(0) { $0 + $1.byteCount }
        case .job(let job): job?.byteCount ?? 0
        case .claimed(let taken, let effects, let setAside):
            (taken + setAside).reduce(10 * effects.count) { $0 + $1.byteCount }
        case .stats, .hasWork: 0
        }
    }
}

public enum JobState: String, Sendable, CaseIterable {
    case waiting, delayed, running, failed
}

public struct StoredJob: Sendable {
    public let id: [UInt8]
    public let state: JobState
    /// That of the key which gives it its state.
    public let revision: UInt64
    public let progress: JobProgress
    /// The time at which it is due, started or was set aside: Unix time in microseconds.
    public let time: UInt64
    /// True if it must run alone.
    public let isAlone: Bool
    /// `nil` if it was not asked for, or the job was cancelled.
    public let record: [UInt8]?

    var byteCount: Int { 300 + id.count + progress.reason.utf8.count + (record?.count ?? 0) }
}

public struct QueueStats: Sendable, Equatable {
    public let name: [UInt8]
    /// The number of jobs in each state.
    public let counts: [JobState: Int]
    /// The number of workers that hold a job.
    public let workers: Int
    /// In milliseconds; `nil` without such a job.
    public let oldestWait, longestRun: UInt64?
}

extension StateMachine {
    public func answer(_ query: QueueQuery) -> QueueAnswer {
        switch query {
        case .queues(let last, let limit, let rules, let now):
            let (queues, next) = queues(after: last, limit: limit, readableBy: rules, now: now)
            return .queues(queues, next: next)
        case .stats(let queue, let now): return .stats(view(of: queue).stats(at: queueTime(now)))
        case .jobs(let queue, let state, let prefix, let last, let limit, let maxDataBytes, let now):
            return view(of: queue).page(
                state, prefix: prefix, after: last, limit: limit, maxDataBytes: maxDataBytes, at: queueTime(now))
        case .job(let queue, let id, let now):
            let view = view(of: queue)
            return .job(view.current(id).map { view.stored($0, withRecord: true, at: queueTime(now)) })
        case .hasWork(let queue, let claim, let key): return .hasWork(hasWork(for: claim, key: key, in: queue))
        case .claimed(let queue, let claim):
            let view = view(of: queue)
            let held = claim.taken.compactMap(view.running).filter {
                $0.progress.token == claim.token && !$0.progress.isCancelled && view.lease(of: $0) != nil
            }
            let stored = { view.stored($0, withRecord: true, at: queueTime) }
            return .claimed(
                taken: held.map(stored), effects: claim.effects,
                setAside: claim.setAside.compactMap(view.failed).map(stored))
        }
    }

    /// - Complexity: O(queues that are skipped), and O(running jobs) of the others.
    public func queues(after last: [UInt8]?, limit: Int, readableBy rules: AccessRules, now: UInt64)
        -> (queues: [QueueStats], next: [UInt8]?)
    {
        var found: [QueueStats] = []
        var start = last.flatMap { KeyOrder.end(of: QueueLayout($0).root) }
        while let (key, _) = keys.map.first(prefix: QueueLayout.prefix, from: start) {
            start = key + [0]
            guard let queue = QueueLayout(of: key) else { continue }
            start = KeyOrder.end(of: queue.root)
            guard QueueLayout.isSegment(queue.name, limit: QueueLayout.maximumNameCount),
                rules.mayReadAll(.keys, prefix: queue.root),
                case let stats = view(of: queue).stats(at: queueTime(now)),
                stats.counts.values.contains(where: { $0 > 0 })
            else { continue }
            guard found.count < limit else { return (found, found.last?.name) }
            found.append(stats)
        }
        return (found, nil)
    }

    /// True if a claim would change the queue, or is the retry of one that has.
    /// - Parameter now: Unix time in milliseconds, if the leader's may have advanced since the last entry.
    public func hasWork(for claim: JobClaim, key: IdempotencyKey?, in queue: QueueLayout, now: UInt64 = 0) -> Bool {
        key.flatMap { idempotencyTable.fingerprint(of: $0.scope) } != nil
            || !steps(of: claim, count: 1, in: queue, at: queueTime(now)).steps.isEmpty
            || !view(of: queue).orphans.isEmpty
    }

    /// An upper bound for the jobs that claims could take at `now`.
    public func dueJobCount(in queue: QueueLayout, now: UInt64 = 0) -> Int {
        view(of: queue).dueCount(at: queueTime(now)) + view(of: queue).orphans.count
    }

    /// The name of a queue for each job that has begun to wait after an entry; `nil` if that is no longer known.
    public func queues(withArrivalsAfter index: UInt64) -> [[UInt8]]? {
        keys.waitingJobs.arrivals.subjects(changedAfter: index)
    }

    private func queueTime(_ now: UInt64) -> UInt64 { max(queueTime, min(now, QueueLayout.latestTime / 2000) * 1000) }
}

extension QueueView {
    fileprivate func stored(_ job: JobEntry, withRecord: Bool, at now: UInt64) -> StoredJob {
        let state: JobState
        var time = job.progress.time
        if job.key == queue.running(job.id) {
            state = .running
            if job.progress.started > 0 { time = job.progress.started }
        } else if job.key == queue.failed(job.id) {
            state = .failed
        } else {
            state = job.due > now && job.key.starts(with: queue.waiting(isDelayed: true)) ? .delayed : .waiting
            time = job.due
        }
        return StoredJob(
            id: job.id, state: state, revision: job.revision, progress: job.progress, time: time,
            isAlone: job.progress.lease.utf8.starts(with: queue.aloneLeases),
            record: withRecord && !job.progress.isCancelled ? record(job.id)?.value : nil)
    }

    /// - Complexity: O(running jobs), and O(1) for every leaf of the other keys.
    fileprivate func stats(at now: UInt64) -> QueueStats {
        var workers: Set<String> = []
        var (running, longest): (Int, UInt64?) = (0, nil)
        forEach(in: queue.running()) { job in
            running += 1
            workers.insert(job.progress.worker)
            let start = job.progress.started > 0 ? job.progress.started : job.progress.time
            longest = max(longest ?? 0, (now - min(now, start)) / 1000)
            return true
        }
        var oldest: UInt64?
        forEachWaiting(areDue: true, at: now) { job, _ in
            oldest = (now - min(now, job.due)) / 1000
            return false
        }
        let due = dueCount(at: now)
        let all =
            keys.count(prefix: queue.waiting(isDelayed: false)) + keys.count(prefix: queue.waiting(isDelayed: true))
        return QueueStats(
            name: queue.name,
            counts: [
                .waiting: due, .delayed: all - due, .running: running, .failed: keys.count(prefix: queue.failed()),
            ],
            workers: workers.count, oldestWait: oldest, longestRun: longest)
    }

    fileprivate func page(
        _ state: JobState, prefix: [UInt8], after last: [UInt8]?, limit: Int, maxDataBytes: Int?, at now: UInt64
    ) -> QueueAnswer {
        var fill = PageFill(limit: limit, maxBytes: maxDataBytes ?? .max)
        var jobs: [StoredJob] = []
        var (examined, cursor, isCut): (Int, [UInt8]?, Bool) = (0, nil, false)
        func visit(_ entry: JobEntry, at position: [UInt8]) -> Bool {
            examined += 1
            isCut = examined > Self.maximumExamined
            // Only etcd's clients can write a key that is no text, and no response could name it.
            guard !isCut, Key.isText(position) else { return !isCut }
            if entry.id.starts(with: prefix), state == .running || record(entry.id) != nil {
                let job = stored(entry, withRecord: maxDataBytes != nil, at: now)
                isCut = !fill.admits(job.byteCount)
                guard !isCut else { return false }
                jobs.append(job)
            }
            cursor = position
            return true
        }
        switch state {
        case .waiting, .delayed: forEachWaiting(areDue: state == .waiting, at: now, after: last, visit)
        case .running, .failed:
            let folder = state == .running ? queue.running() : queue.failed()
            forEach(in: folder, prefix: prefix, after: last) { visit($0, at: $0.id) }
        }
        return .jobs(jobs, next: isCut ? cursor : nil)
    }
}
