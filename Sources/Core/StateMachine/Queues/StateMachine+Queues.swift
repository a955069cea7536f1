import Bytes

// The commands of job queues. Jobs are keys, and each running one has a lease, which alone says who holds it.
extension StateMachine {
    func view(of queue: QueueLayout) -> QueueView {
        QueueView(queue: queue, keys: keys.map, index: keys.waitingJobs, leases: leases.leases)
    }

    /// The leader's time at the last entry, in Unix microseconds.
    var queueTime: UInt64 { min(lastTimestamp, QueueLayout.latestTime / 2000) * 1000 }

    mutating func perform(_ command: QueueCommand) -> QueueOutcome {
        let queue = command.queue
        switch command.action {
        case .add(let jobs): return .added(add(jobs, to: queue), revision: lastApplied)
        case .claim(let claim, let outcomes): return .claimed(perform(claim, after: outcomes, in: queue))
        case .retry(let id, let condition):
            guard let job = view(of: queue).failed(id), condition.holds(for: job.revision),
                view(of: queue).record(id) != nil
            else { return .retried(false) }
            var progress = JobProgress()
            progress.retries = job.progress.retries + 1
            write(job.key, nil)
            enqueue(id, progress, due: nextPosition(in: queue), in: queue)
            return .retried(true)
        case .cancel(let id, let condition):
            let holds = condition.holds(for: view(of: queue).current(id)?.revision)
            return .cancelled(count: holds ? cancel([id], in: queue) : 0, hasMore: false)
        case .cancelAll(let prefix):
            let ids = jobIDs(withPrefix: prefix, in: queue)
            return .cancelled(count: cancel(ids, in: queue), hasMore: ids.count == QueueCommand.maximumJobs)
        }
    }

    // MARK: Producers and operators

    private mutating func add(_ jobs: [NewJob], to queue: QueueLayout) -> [Bool] {
        var due = nextPosition(in: queue)
        return jobs.map { job in
            if !job.replaces, let old = view(of: queue).current(job.id), !old.progress.isCancelled,
                old.key != queue.failed(job.id), view(of: queue).record(job.id) != nil
            {
                return false
            }
            write(queue.failed(job.id), nil)
            write(queue.record(job.id), job.record)
            enqueue(job.id, JobProgress(), due: due, delayMilliseconds: job.delayMilliseconds, in: queue)
            due += 1
            return true
        }
    }

    /// The due time of a job that is added now: the jobs of one millisecond keep their order by the microseconds.
    private func nextPosition(in queue: QueueLayout) -> UInt64 {
        var due = queueTime
        let end = queue.waiting(isDelayed: false, QueueLayout.position(time: due + 100_000, id: []))
        keys.map.forEachDescending(before: end) { key, _ in
            if KeyOrder.key(key, startsWith: queue.waiting(isDelayed: false)), let last = queue.waitingJob(at: key) {
                due = max(due, last.time + 1)
            }
            return false
        }
        return due
    }

    /// Includes the IDs of keys that have lost their record, since they too may be a user's data.
    private func jobIDs(withPrefix prefix: [UInt8], in queue: QueueLayout) -> [[UInt8]] {
        let limit = QueueCommand.maximumJobs
        var ids: [[UInt8]] = []
        for folder in [queue.record(), queue.failed()] {
            let found = keys.map.keys(from: folder + prefix, count: limit).prefix { $0.starts(with: folder + prefix) }
            ids += found.map { Array($0[folder.count...]) }
        }
        let waiting = keys.waitingJobs.keys(of: prefix, isPrefix: true, in: queue, limit: limit)
        ids += waiting.compactMap { queue.waitingJob(at: $0)?.id }
        return Array(ids.prefix(limit))
    }

    /// - Returns: the number of those that existed.
    mutating func cancel(_ ids: [[UInt8]], in queue: QueueLayout) -> UInt64 {
        var count: UInt64 = 0
        var running: [JobEntry] = []
        for id in ids where write(queue.record(id), nil) {
            count += 1
            if let job = view(of: queue).running(id), !job.progress.isCancelled { running.append(job) }
        }
        for id in ids {
            write(queue.failed(id), nil)
            dequeue(id, in: queue)
        }
        // The leases of one entry share one countdown.
        let milliseconds = running.compactMap { view(of: queue).lease(of: $0)?.milliseconds }.max() ?? 0
        for job in running { awaitHandler(of: job, milliseconds: milliseconds, in: queue) }
        return count
    }

    /// Fences a cancelled job, and keeps it listed under a lease that its worker does not know.
    mutating func awaitHandler(of job: JobEntry, milliseconds: UInt64, in queue: QueueLayout) {
        guard endLease(of: job, in: queue), Key.isText(job.id) else {
            write(job.key, nil)
            return
        }
        var progress = job.progress
        progress.isCancelled = true
        progress.lease = grant(queue.cancelledLeases, for: job.id, to: queue.name, milliseconds: milliseconds)
        write(job.key, progress.encoded)
    }

    // MARK: Keys and leases

    /// - Returns: false if the lease was not held.
    @discardableResult
    mutating func endLease(of job: JobEntry, in queue: QueueLayout) -> Bool {
        guard let lease = view(of: queue).lease(of: job) else { return false }
        // discarded: the lease is held, so it ends
        _ = changeLeases(.release(lease.claim))
        return true
    }

    /// Grants a lease whose name is new under `folder`, and returns that name.
    mutating func grant(_ folder: [UInt8], for id: [UInt8], to owner: [UInt8], milliseconds: UInt64) -> String {
        var number = latestGrants?.names.count ?? 0
        while true {
            let name = folder + Array("\(lastApplied)-\(number)".utf8)
            let command = LeaseCommand.grant(name: name, owner: owner, value: id, milliseconds: milliseconds)
            if case .granted = changeLeases(command) { return String(decoding: name, as: UTF8.self) }
            // A client has acquired that name.
            number += 1
        }
    }

    /// Gives a job one waiting key, in place of those that it has.
    mutating func enqueue(
        _ id: [UInt8], _ progress: JobProgress, due: UInt64, delayMilliseconds delay: UInt64 = 0, in queue: QueueLayout
    ) {
        dequeue(id, in: queue)
        let position = QueueLayout.position(time: due + delay * 1000, id: id)
        write(queue.waiting(isDelayed: delay > 0, position), progress.encoded)
    }

    mutating func dequeue(_ id: [UInt8], in queue: QueueLayout) {
        for key in keys.waitingJobs.keys(of: id, in: queue) { write(key, nil) }
    }

    /// Puts or deletes a key as a part of the present entry.
    /// - Returns: true if the key existed.
    @discardableResult
    mutating func write(_ key: [UInt8], _ value: [UInt8]?) -> Bool {
        let position = history.position(at: lastApplied)
        guard let value else { return keys.remove(key, at: position, history: &history) != nil }
        return keys.put(key, value, at: position, history: &history) != nil
    }
}
