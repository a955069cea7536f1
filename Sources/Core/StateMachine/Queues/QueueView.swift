import Bytes

/// One queue in a state: finds its jobs, and decides which of them a worker gets.
///
/// It shares the state's keys and leases, so it must be gone before they change, or they are copied.
struct QueueView {
    /// The most keys that one claim or one page of a list examines.
    static let maximumExamined = 4000

    let queue: QueueLayout
    let keys: OrderedMap<KeyEntry>
    let index: WaitingJobIndex
    let leases: OrderedMap<Lease>

    // MARK: One job

    func record(_ id: [UInt8]) -> Versioned? { keys.get(queue.record(id))?.versioned }
    func running(_ id: [UInt8]) -> JobEntry? { entry(id, at: queue.running(id)) }
    func failed(_ id: [UInt8]) -> JobEntry? { entry(id, at: queue.failed(id)) }

    /// The newest of a job's waiting keys. A client that writes the keys itself may leave older ones.
    func waiting(_ id: [UInt8]) -> JobEntry? {
        index.keys(of: id, in: queue).compactMap { waiting(at: $0, keys.get($0)) }.max { $0.revision < $1.revision }
    }

    /// The key that gives a job its state; `nil` if there is no such job.
    func current(_ id: [UInt8]) -> JobEntry? {
        let running = running(id)
        if let running, !running.progress.isCancelled { return running }
        return record(id) == nil ? running : failed(id) ?? waiting(id) ?? running
    }

    /// The lease of a running job; `nil` if the job has died. A key cannot name a lease outside its queue.
    func lease(of job: JobEntry) -> (claim: LeaseClaim, milliseconds: UInt64)? {
        let name = Array(job.progress.lease.utf8)
        guard KeyOrder.key(name, startsWith: queue.root), let lease = leases.get(name),
            lease.token == job.progress.token || job.progress.isCancelled && name.starts(with: queue.cancelledLeases)
        else { return nil }
        return (LeaseClaim(name: name, token: lease.token), lease.milliseconds)
    }

    private func entry(_ id: [UInt8], at key: [UInt8]) -> JobEntry? {
        keys.get(key).map { JobEntry(id: id, key: key, $0.versioned) }
    }

    private func waiting(at key: [UInt8], _ stored: KeyEntry?) -> JobEntry? {
        guard let stored, let (id, time) = queue.waitingJob(at: key) else { return nil }
        return JobEntry(id: id, key: key, stored.versioned, due: time)
    }

    // MARK: Many jobs

    /// Visits the keys under `folder` whose IDs have a prefix, until `body` returns false.
    func forEach(in folder: [UInt8], prefix: [UInt8] = [], after last: [UInt8]? = nil, _ body: (JobEntry) -> Bool) {
        let start = folder + prefix
        keys.forEach(from: KeyOrder.first(prefix: start, after: last.map { folder + $0 })) { key, stored in
            KeyOrder.key(key, startsWith: start)
                && body(JobEntry(id: Array(key[folder.count...]), key: key, stored.versioned))
        }
    }

    /// Visits the jobs that are due at `now`, or else the others, by position and until `body` returns false.
    /// - Parameter now: Unix time in microseconds.
    func forEachWaiting(
        areDue: Bool, at now: UInt64, after last: [UInt8]? = nil, _ body: (JobEntry, _ position: [UInt8]) -> Bool
    ) {
        let firstDelayed = QueueLayout.position(time: now + 1, id: [])
        func next(isDelayed: Bool, from start: [UInt8]) -> (position: [UInt8], key: [UInt8], stored: KeyEntry)? {
            let folder = queue.waiting(isDelayed: isDelayed)
            guard let (key, stored) = keys.first(prefix: folder, from: folder + start) else { return nil }
            let position = Array(key[folder.count...])
            return isDelayed && areDue && !KeyOrder.precedes(position, firstDelayed) ? nil : (position, key, stored)
        }
        let start = KeyOrder.first(prefix: areDue ? [] : firstDelayed, after: last)
        var ready = areDue ? next(isDelayed: false, from: start) : nil
        var delayed = next(isDelayed: true, from: start)
        while true {
            let isDelayed =
                delayed.map { one in ready.map { KeyOrder.precedes(one.position, $0.position) } ?? true } ?? false
            guard let head = isDelayed ? delayed : ready, let job = waiting(at: head.key, head.stored),
                body(job, head.position)
            else { return }
            let following = next(isDelayed: isDelayed, from: head.position + [0])
            if isDelayed { delayed = following } else { ready = following }
        }
    }

    /// The number of waiting keys that are due at `now`, in microseconds.
    func dueCount(at now: UInt64) -> Int {
        let end = queue.waiting(isDelayed: true, QueueLayout.position(time: now + 1, id: []))
        return keys.count(prefix: queue.waiting(isDelayed: false))
            + keys.count(from: queue.waiting(isDelayed: true), to: end)
    }

    /// The running jobs whose leases ended without putting them back, or never existed, as after an import.
    /// - Complexity: O(log n) while each running job has a lease from a claim.
    var orphans: [JobEntry] {
        guard keys.count(prefix: queue.running()) > leases.count(prefix: queue.leases) else { return [] }
        var found: [JobEntry] = []
        forEach(in: queue.running()) { job in
            if lease(of: job) == nil { found.append(job) }
            return found.count < QueueCommand.maximumJobs
        }
        return found
    }

    // MARK: Claims

    enum Step {
        case take(JobEntry, isAlone: Bool)
        /// The job has died alone, and has no run left.
        case setAside(JobEntry)
        /// The waiting key belongs to no job.
        case drop(JobEntry)
    }

    /// A claim takes no more jobs once their records have so many bytes.
    private static let maximumClaimedBytes = 4 << 20

    /// The changes that a claim of `count` jobs makes to the waiting keys at `now`, in microseconds, and the number
    /// of keys that it examines.
    func steps(of claim: JobClaim, count: Int, skipping skipped: Set<[UInt8]>, at now: UInt64)
        -> (steps: [Step], examined: Int)
    {
        let alone = leases.first(prefix: queue.aloneLeases)
        guard count > 0, alone?.value.owner != claim.worker else { return ([], 0) }
        var isolation = Isolation(claim, mayTakeAlone: alone == nil)
        var steps: [Step] = []
        var (taken, bytes, examined) = (0, 0, 0)
        forEachWaiting(areDue: true, at: now) { job, _ in
            examined += 1
            guard let record = record(job.id), isCurrent(job) else {
                steps.append(.drop(job))
                return examined < Self.maximumExamined
            }
            if skipped.contains(job.id) || keys.contains(queue.running(job.id)) {
                // A job that replaces a running one waits for the end of that attempt.
            } else if isolation.isFatal(job.progress) {
                steps.append(.setAside(job))
            } else if let isAlone = isolation.admit(
                job.progress, held: { leases.count(prefix: queue.leases(of: claim.worker, deaths: $0)) })
            {
                steps.append(.take(job, isAlone: isAlone))
                taken += 1
                bytes += record.value.count
            }
            return taken < count && bytes < Self.maximumClaimedBytes && examined < Self.maximumExamined
        }
        return (steps, examined)
    }

    /// False for a waiting key that a failed key or a newer waiting key overrides, or whose ID no worker could report.
    private func isCurrent(_ job: JobEntry) -> Bool {
        guard QueueLayout.isJobID(job.id), !keys.contains(queue.failed(job.id)) else { return false }
        return index.keys(of: job.id, in: queue).count == 1 || waiting(job.id)?.key == job.key
    }
}

/// Finds the job that kills its workers, without setting aside or serializing the jobs that die beside it.
///
/// After one death a job runs like any other. With each further death, a worker may hold at most half as many such
/// jobs. The last run is alone, and only a death there sets the job aside.
struct Isolation {
    /// The number of deaths at which a job is set aside.
    private let limit: UInt64
    private let concurrency: UInt64
    private var mayTakeAlone: Bool
    /// The jobs that the worker holds, by their deaths. Never iterated.
    private var counts: [UInt64: Int] = [:]

    init(_ claim: JobClaim, mayTakeAlone: Bool) {
        limit = min(max(claim.attempts, 3), 5)
        concurrency = max(claim.concurrency, 1)
        self.mayTakeAlone = mayTakeAlone
    }

    func isFatal(_ job: JobProgress) -> Bool { job.isAlone && job.deaths >= limit }

    /// - Parameter held: counts the jobs with so many deaths that the worker had before this claim.
    /// - Returns: true if the job must run alone; `nil` if this worker may not take it now.
    mutating func admit(_ job: JobProgress, held: (UInt64) -> Int) -> Bool? {
        guard job.deaths >= 2 else { return false }
        if job.deaths + 1 >= limit { return exchange(&mayTakeAlone, with: false) ? true : nil }
        // Falls geometrically from the concurrency to 1: 16, 4, 2, or 1,000, 64, 8.
        let capacity = 1 << (Int(4 - job.deaths) * (63 - concurrency.leadingZeroBitCount) / 3)
        let count = counts[job.deaths] ?? held(job.deaths)
        counts[job.deaths] = min(count + 1, max(count, capacity))
        return count < capacity ? false : nil
    }
}
