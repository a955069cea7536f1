import Bytes
import Raft

// The claims of workers: the start of an attempt, its outcome, and the death of its worker.
extension StateMachine {
    /// The reason of a job that was set aside for its deaths.
    private static let deathReason = "its worker died or stalled"
    private static let maximumBackoffMilliseconds: UInt64 = 3_600_000
    /// Bounds what claims add to a full state: the running jobs of a queue, and the Unicode scalars of a reason.
    private static let limitsWhenFull = (running: 1000, reason: 100)

    mutating func perform(_ claim: JobClaim, after outcomes: [AttemptOutcome], in queue: QueueLayout)
        -> ClaimOutcome
    {
        var result = ClaimOutcome(token: lastApplied)
        result.effects = outcomes.map { record($0, by: claim, in: queue) }
        for job in view(of: queue).orphans { bury(job, in: queue) }
        // A broken worker must not use up a job's attempts before the others have had a chance.
        let failed = Set(outcomes.lazy.filter { $0.result == .error }.map(\.id))
        let (steps, examined) = steps(of: claim, count: Int(claim.count), skipping: failed, in: queue, at: queueTime)
        noteWork(on: examined)
        for step in steps {
            switch step {
            case .drop(let job): write(job.key, nil)
            case .setAside(let job):
                setAside(job.id, job.progress.ended, reason: Self.deathReason, in: queue)
                result.setAside.append(job.id)
            case .take(let job, let isAlone):
                start(job, isAlone: isAlone, for: claim, in: queue)
                result.taken.append(job.id)
            }
        }
        noteIsolation(of: claim.worker, in: queue)
        return result
    }

    func steps(
        of claim: JobClaim, count: Int, skipping skipped: Set<[UInt8]> = [], in queue: QueueLayout, at now: UInt64
    ) -> (steps: [QueueView.Step], examined: Int) {
        let free = isFull ? Self.limitsWhenFull.running - keys.map.count(prefix: queue.running()) : count
        return view(of: queue).steps(of: claim, count: min(count, free), skipping: skipped, at: now)
    }

    private var isFull: Bool { members.smallestStateLimit > 0 && contentBytes > members.smallestStateLimit }

    private mutating func start(_ job: JobEntry, isAlone: Bool, for claim: JobClaim, in queue: QueueLayout) {
        var progress = job.progress.ended
        let folder = isAlone ? queue.aloneLeases : queue.leases(of: claim.worker, deaths: progress.deaths)
        progress.lease = grant(folder, for: job.id, to: claim.worker, milliseconds: claim.leaseMilliseconds)
        progress.token = lastApplied
        progress.worker = String(decoding: claim.worker, as: UTF8.self)
        progress.time = job.due
        progress.started = queueTime
        dequeue(job.id, in: queue)
        write(queue.running(job.id), progress.encoded)
    }

    /// Marks the job that is to run alone, once its worker holds no other. Only then does its death count.
    private mutating func noteIsolation(of worker: [UInt8], in queue: QueueLayout) {
        guard let (_, lease) = leases.leases.first(prefix: queue.aloneLeases), lease.owner == worker,
            leases.leases.first(prefix: queue.leases(of: worker)) == nil,
            let job = view(of: queue).running(lease.value), !job.progress.isAlone, job.progress.token == lease.token
        else { return }
        var progress = job.progress
        progress.isAlone = true
        write(job.key, progress.encoded)
    }

    private mutating func record(_ outcome: AttemptOutcome, by claim: JobClaim, in queue: QueueLayout)
        -> ClaimOutcome.Effect
    {
        guard let job = view(of: queue).running(outcome.id) else { return recordLate(outcome, in: queue) }
        guard job.progress.token == outcome.token else { return .stale }
        switch outcome.result {
        case .stopping:
            if job.progress.isCancelled { awaitHandler(of: job, milliseconds: claim.leaseMilliseconds, in: queue) }
            return .stale
        case .died: return bury(job, in: queue)
        case .done, .error, .fatal, .release: break
        }
        guard let record = end(job, in: queue), view(of: queue).waiting(job.id) == nil else { return .stale }
        var progress = job.progress.ended
        // An outcome applies only to the record that was claimed.
        guard outcome.result != .release, record.revision < outcome.token else {
            requeue(job, progress, delayMilliseconds: outcome.delayMilliseconds ?? 0, in: queue)
            return outcome.result == .release ? .waiting : .stale
        }
        guard outcome.result != .done else {
            write(queue.record(job.id), nil)
            return .done
        }
        progress.failures += 1
        progress.reason =
            isFull ? String(outcome.reason.unicodeScalars.prefix(Self.limitsWhenFull.reason)) : outcome.reason
        guard outcome.result == .error, progress.failures < claim.attempts else {
            setAside(job.id, progress, reason: progress.reason, in: queue)
            return .failed
        }
        let delay = outcome.delayMilliseconds ?? backoff(of: job, from: claim.backoffMilliseconds)
        requeue(job, progress, delayMilliseconds: delay, in: queue)
        return .waiting
    }

    /// Without a delay, the job keeps its position.
    private mutating func requeue(
        _ job: JobEntry, _ progress: JobProgress, delayMilliseconds delay: UInt64 = 0, in queue: QueueLayout
    ) {
        enqueue(job.id, progress, due: delay > 0 ? queueTime : job.progress.time, delayMilliseconds: delay, in: queue)
    }

    /// A success counts after the lease has expired, unless another attempt has begun or the job was replaced.
    private mutating func recordLate(_ outcome: AttemptOutcome, in queue: QueueLayout) -> ClaimOutcome.Effect {
        guard outcome.result == .done, view(of: queue).current(outcome.id)?.progress.token == outcome.token,
            view(of: queue).record(outcome.id)?.revision ?? .max < outcome.token
        else { return .stale }
        return cancel([outcome.id], in: queue) > 0 ? .done : .stale
    }

    /// Doubles with each failure. Up to a quarter is added, so that jobs which failed together are retried apart.
    private func backoff(of job: JobEntry, from first: UInt64) -> UInt64 {
        let delay = min(min(first, Self.maximumBackoffMilliseconds) << min(job.progress.failures, 32), 1 << 40)
        var hash = FNV1a()
        hash.add(job.id)
        let share = (hash.value &+ lastApplied &* 97) % 256
        return min(delay + delay * share / 1024, Self.maximumBackoffMilliseconds)
    }

    // MARK: Deaths

    /// Puts back the job of a lease that has just expired or was released.
    mutating func recoverJob(ofLease name: [UInt8], _ lease: Lease) {
        guard let queue = QueueLayout(of: name), KeyOrder.key(name, startsWith: queue.leases),
            let job = view(of: queue).running(lease.value), job.progress.lease.utf8.elementsEqual(name)
        else { return }
        bury(job, in: queue)
    }

    /// Ends an attempt whose worker has died, and counts the death.
    @discardableResult
    private mutating func bury(_ job: JobEntry, in queue: QueueLayout) -> ClaimOutcome.Effect {
        guard end(job, in: queue) != nil else { return .stale }
        // A claim would drop its waiting key, which may also be longer than any API allows.
        guard QueueLayout.isJobID(job.id) || diskFormat < .v11 else { return .stale }
        // A job that was to run alone has not started while its worker held others.
        let hasRun = job.progress.isAlone || !job.progress.lease.utf8.starts(with: queue.aloneLeases)
        let deaths = job.progress.deaths + (hasRun ? 1 : 0)
        // A job that has replaced itself passes its deaths on, or a fatal one would never be found.
        if let successor = view(of: queue).waiting(job.id) {
            var progress = successor.progress
            progress.deaths = deaths
            progress.isAlone = job.progress.isAlone
            write(successor.key, progress.encoded)
            return .stale
        }
        var progress = job.progress.ended
        progress.deaths = deaths
        progress.isAlone = job.progress.isAlone
        requeue(job, progress, in: queue)
        return .waiting
    }

    /// Ends a running job's lease, and deletes its running key.
    /// - Returns: its record; `nil` if the job was cancelled or deleted.
    private mutating func end(_ job: JobEntry, in queue: QueueLayout) -> Versioned? {
        write(job.key, nil)
        endLease(of: job, in: queue)
        return job.progress.isCancelled ? nil : view(of: queue).record(job.id)
    }

    private mutating func setAside(_ id: [UInt8], _ progress: JobProgress, reason: String, in queue: QueueLayout) {
        var progress = progress
        progress.reason = reason
        progress.time = queueTime
        dequeue(id, in: queue)
        write(queue.failed(id), progress.encoded)
    }
}
