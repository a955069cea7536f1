import Bytes
import CLibUV
import Glibc
import Synchronization

/// A thread that runs one job at a time for an event loop.
///
/// libuv's own pool wakes another thread each time, whose caches are cold, and which then waits for a lock that the loop still holds
/// (docs/internals/event-loop.md#threads has figures).
final class WorkerThread {
    /// The memory that the thread shares with its owner. The semaphore orders their accesses.
    private struct Mailbox {
        /// Posted once for each job, and for the end.
        var filled = uv_sem_t()
        /// Nil ends the thread.
        var job: Unmanaged<Job>?
        let niceness: Int32
    }

    private let mailbox = UnsafeMutablePointer<Mailbox>.allocate(capacity: 1)
    private var thread = uv_thread_t()

    /// The process must be allowed another thread.
    /// - Parameter niceness: added to that of the process, as by nice(2).
    init(niceness: Int32) {
        mailbox.initialize(to: Mailbox(niceness: niceness))
        let initialised = uv_sem_init(&mailbox.pointee.filled, 0)
        invariant(initialised == 0, "a semaphore of 0 is always made, but: \(initialised)")
        let status = uv_thread_create(
            &thread, { WorkerThread.run($0?.assumingMemoryBound(to: Mailbox.self)) }, mailbox)
        invariant(status == 0, "no thread can be started: raise the limit of processes (\(status))")
    }

    /// Waits for the thread, which has nothing to do: a job that runs keeps the worker alive, and so this thread.
    deinit {
        mailbox.pointee.job = nil
        uv_sem_post(&mailbox.pointee.filled)
        uv_thread_join(&thread)
        uv_sem_destroy(&mailbox.pointee.filled)
        mailbox.deallocate()
    }

    /// Runs `job`, which the caller keeps until it is finished. The job before it must be.
    func run(_ job: Job) {
        mailbox.pointee.job = .passUnretained(job)
        uv_sem_post(&mailbox.pointee.filled)
    }

    private static func run(_ mailbox: UnsafeMutablePointer<Mailbox>?) {
        guard let mailbox else { invariantFailure("a thread without its mailbox") }
        // On Linux this concerns one thread. Where it is forbidden, the thread runs like the others.
        if mailbox.pointee.niceness > 0 { nice(mailbox.pointee.niceness) }
        while true {
            uv_sem_wait(&mailbox.pointee.filled)
            guard let job = mailbox.pointee.job else { return }
            let finishedJobs = job._withUnsafeGuaranteedRef { job in
                job.run()
                return job.finishedJobs
            }
            // From here on the loop may release the job.
            finishedJobs.add(job)
        }
    }
}

/// The jobs that are finished, on their way from their threads to the event loop.
final class FinishedJobs: @unchecked Sendable {
    private let jobs = Mutex<[Unmanaged<Job>]>([])
    /// Wakes the loop. libuv allows its use from any thread.
    private let wakeUp: UnsafeMutablePointer<uv_async_t>

    init(waking wakeUp: UnsafeMutablePointer<uv_async_t>) {
        self.wakeUp = wakeUp
    }

    func add(_ job: Unmanaged<Job>) {
        jobs.withLock { jobs in
            jobs.append(job)
            // Before another thread can take the job, since after the last one the loop may be closed.
            uv_async_send(wakeUp)
        }
    }

    func takeAll() -> [Unmanaged<Job>] {
        jobs.withLock { jobs in
            defer { jobs = [] }
            return jobs
        }
    }
}
