import Bytes
import CLinux
import Synchronization

/// Threads for computations that would take too long on the event loop: docs/internals/event-loop.md#bounded-turns.
public final class Workers {
    /// Each lane has a thread, so that short jobs never wait for long ones.
    public enum Lane: Int, Sendable {
        /// Jobs of up to some tens of milliseconds.
        case short
        case long
        /// Log entries, which must not wait for reads.
        case apply

        fileprivate var jobClass: DiskWorker.JobClass { self == .short ? .side : self == .long ? .bulk : .log }
        /// The jobs handed to the thread in advance, which can no longer be cancelled.
        fileprivate var depth: Int { self == .short ? 8 : 1 }
    }

    private let loop: EventLoop
    private let threads: DiskWorker
    /// For each lane, closures that submit a job.
    private var waiting: [Deque<() -> Void>] = [Deque(), Deque(), Deque()]

    init(on loop: EventLoop) {
        self.loop = loop
        threads = DiskWorker(on: loop)
    }

    /// Runs `work` on a worker, which also releases its captures, and then `completion` on the loop.
    /// - Parameter isWanted: checked before and after the work; if false, the rest is skipped.
    public func run<Output: Sendable>(
        _ lane: Lane, while isWanted: @escaping () -> Bool = { true }, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void
    ) {
        let pending: PendingWork<Output> = PendingWork(work)
        waiting[lane.rawValue].append { [self] in
            let runs: Bool = isWanted()
            threads.submit(lane.jobClass) {
                pending.finish(running: runs)
            } completion: { [self] output in
                if let output, isWanted() { completion(output) }
                submit(lane)
            }
        }
        submit(lane)
    }

    /// Runs `work` on the lane for short jobs if `isLarge`, and else at once.
    public func run<Output: Sendable>(
        if isLarge: Bool, _ work: @escaping @Sendable () -> Output, then completion: @escaping (Output) -> Void
    ) {
        if isLarge { run(.short, work, then: completion) } else { completion(work()) }
    }

    /// Frees a value on a worker, if the caller drops its references within this turn.
    public func release(_ value: some Sendable, then completion: @escaping () -> Void) {
        let pending: PendingWork<Void> = PendingWork { withExtendedLifetime(value) {} }
        loop.deferLong { [self] in run(.short, { pending.finish(running: false) ?? () }, then: completion) }
    }

    /// Returns the allocator's free pages to the system. The loop's allocations wait meanwhile, so this is for rare use.
    public func returnFreeMemory() {
        run(.long, { allocator_trim() }, then: {})
    }

    private func submit(_ lane: Lane) {
        while threads.pending(lane.jobClass) < lane.depth, let next = waiting[lane.rawValue].popFirst() { next() }
    }
}

/// A closure that the worker takes over, so that the loop does not free what it captures.
private final class PendingWork<Output>: Sendable {
    private let work: Mutex<(@Sendable () -> Output)?>

    init(_ work: @escaping @Sendable () -> Output) { self.work = Mutex(work) }

    func finish(running: Bool) -> Output? {
        let work: (@Sendable () -> Output)? = self.work.withLock { $0.take() }
        return running ? work?() : nil
    }
}
