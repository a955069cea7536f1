import Bytes
import CLibUV

/// Runs blocking work, such as writing and syncing files, on threads of its own.
///
/// Each class has a thread, which runs one job at a time, in the order of submission. So no class waits for another.
public final class DiskWorker {
    /// The classes of jobs, by purpose.
    public enum JobClass: Int, CaseIterable, Sendable {
        /// Appends to the log, and other writes that a response waits for.
        case log
        /// Creating the next log segment ahead of time.
        case preparation
        /// Small files, and reads.
        case side
        /// Snapshots and other large files.
        case bulk
        /// The same while nothing waits for them.
        case compaction
        /// Writing, reading and hashing the chunks of heaps.
        case contents, contentReads, digests
        /// Reading archived entries, for which clients wait.
        case blockReads

        /// These give way to the loop and the log where cores are short.
        fileprivate var niceness: Int32 { [.compaction, .contents, .contentReads, .digests].contains(self) ? 10 : 0 }
    }

    private let loop: EventLoop
    /// The waiting jobs of each class.
    private var waiting = JobClass.allCases.map { _ in [Job]() }
    /// The job of each class that its thread has.
    private var running: [Job?] = JobClass.allCases.map { _ in nil }
    /// Each thread starts with the first job of its class.
    private var threads: [WorkerThread?] = JobClass.allCases.map { _ in nil }

    public init(on loop: EventLoop) {
        self.loop = loop
    }

    /// The number of jobs of the class that run or wait.
    public func pending(_ jobClass: JobClass) -> Int {
        waiting[jobClass.rawValue].count + (running[jobClass.rawValue] == nil ? 0 : 1)
    }

    /// Submits a job.
    /// - Parameters:
    ///   - work: runs on the thread of the class and must own all it uses. Its captures are released on the loop.
    ///   - completion: runs on the loop with the result; within a class in the order of submission.
    public func submit<Output: Sendable>(
        _ jobClass: JobClass,
        _ work: @escaping @Sendable () -> Output,
        completion: @escaping (Output) -> Void
    ) {
        waiting[jobClass.rawValue].append(TypedJob(jobClass, on: loop, work, completion))
        startNext(jobClass)
    }

    /// Starts the threads of these classes, so that a limit of processes is met now, and not by the first snapshot.
    public func startThreads(_ jobClasses: [JobClass] = JobClass.allCases) {
        for jobClass in jobClasses { startThread(jobClass) }
    }

    @discardableResult
    private func startThread(_ jobClass: JobClass) -> WorkerThread {
        let thread = threads[jobClass.rawValue] ?? WorkerThread(niceness: jobClass.niceness)
        threads[jobClass.rawValue] = thread
        return thread
    }

    private func startNext(_ jobClass: JobClass) {
        guard running[jobClass.rawValue] == nil, !waiting[jobClass.rawValue].isEmpty else { return }
        let job = waiting[jobClass.rawValue].removeFirst()
        job.worker = self
        running[jobClass.rawValue] = job
        loop.runningJobs += 1
        startThread(jobClass).run(job)
    }

    fileprivate func ended(_ job: Job) {
        running[job.jobClass.rawValue] = nil
        // First, so that the disk is busy while the completion runs.
        startNext(job.jobClass)
        job.complete()
    }
}

/// The base class of jobs, independent of the result type. Only its thread uses a job while it runs, otherwise only the loop.
class Job: @unchecked Sendable {
    let jobClass: DiskWorker.JobClass
    let finishedJobs: FinishedJobs
    /// Set while the job runs, to keep the worker alive.
    fileprivate var worker: DiskWorker?

    init(_ jobClass: DiskWorker.JobClass, on loop: EventLoop) {
        self.jobClass = jobClass
        finishedJobs = loop.finishedJobs
    }

    func run() { invariantFailure("a job without work") }
    func complete() { invariantFailure("a job without a result") }

    /// Runs on the loop when the thread has finished.
    func ended() {
        let worker = worker
        self.worker = nil
        worker?.ended(self)
    }
}

private final class TypedJob<Output: Sendable>: Job, @unchecked Sendable {
    private let work: @Sendable () -> Output
    private let completion: (Output) -> Void
    private var output: Output?

    init(
        _ jobClass: DiskWorker.JobClass, on loop: EventLoop, _ work: @escaping @Sendable () -> Output,
        _ completion: @escaping (Output) -> Void
    ) {
        self.work = work
        self.completion = completion
        super.init(jobClass, on: loop)
    }

    override func run() {
        output = work()
    }

    override func complete() {
        guard let output else { invariantFailure("a job ended before it ran") }
        completion(output)
    }
}
