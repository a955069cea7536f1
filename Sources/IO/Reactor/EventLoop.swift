import Bytes
import CLibUV
import TLS

/// An event loop: waits for sockets, timers, signals and finished jobs, and calls back. It and everything created on it belong to one
/// thread.
///
/// A *turn* is the work between two waits. At its end the loop runs closures passed to ``defer(_:)``, then ``onTurnEnd``, then sends each
/// connection's writes with one system call.
public final class EventLoop {
    /// Called at the end of each turn. What it writes to connections is sent in the same turn.
    public var onTurnEnd: (() -> Void)?
    /// Called after each turn, before the loop waits.
    public var onTurnMeasured: ((TurnCost) -> Void)?

    /// The number of handles (timers, sockets, watchers) whose closing is not complete.
    public internal(set) var openHandles = 0

    let pointer: UnsafeMutablePointer<uv_loop_t>
    /// The buffer that every connection reads into; valid for one callback.
    let readBuffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 * 1024, alignment: 16)
    /// The buffer for what every connection decrypts; valid for one callback.
    let plaintextBuffer = UnsafeMutableRawBufferPointer.allocate(
        byteCount: 64 * 1024 + TLSSession.extraPlaintext, alignment: 16)
    /// The number of handles that are closing.
    var closingHandles = 0
    var queues: TurnQueues = TurnQueues()
    /// The end of the slice for long work, in monotonic nanoseconds; `nil` outside of it.
    var longWorkEnd: UInt64?
    var inputSlice: TimeSlice = TimeSlice()
    /// Longer than the slices that produce output. Otherwise a response often waits behind thousands of watchers.
    var outputSlice: TimeSlice = TimeSlice(milliseconds: 5)
    var meter: TurnMeter = TurnMeter()
    /// The number of the current turn.
    var turn: UInt64 = 0
    /// Weak, since workers keep their loop.
    private weak var sharedWorkers: Workers?
    /// The place where the threads of this loop leave their jobs.
    let finishedJobs: FinishedJobs
    /// The number of jobs that run on other threads. They keep the loop running.
    var runningJobs = 0 {
        didSet {
            if runningJobs == 0 { uv_unref(clibuv_handle(jobFinished)) } else { uv_ref(clibuv_handle(jobFinished)) }
        }
    }

    /// Wakes the loop when a job is finished.
    private let jobFinished = UnsafeMutablePointer<uv_async_t>.allocate(capacity: 1)
    /// Runs before the loop waits.
    private let prepare = UnsafeMutablePointer<uv_prepare_t>.allocate(capacity: 1)
    /// Runs after the loop has waited and called back.
    private let check = UnsafeMutablePointer<uv_check_t>.allocate(capacity: 1)
    /// While it is active, the loop does not wait.
    private let idle = UnsafeMutablePointer<uv_idle_t>.allocate(capacity: 1)
    private var isRunning = false
    private var isStopRequested = false
    private var isClosed = false

    /// - Throws: if the kernel has no descriptor for epoll or its events.
    public init() throws(ReactorError) {
        pointer = .allocate(capacity: 1)
        finishedJobs = FinishedJobs(waking: jobFinished)
        let status = uv_loop_init(pointer)
        guard status == 0 else {
            isClosed = true
            freeMemory()
            throw ReactorError(status: status, operation: "create an event loop")
        }
        let me = Unmanaged.passUnretained(self).toOpaque()
        pointer.pointee.data = me
        clibuv_set_data(prepare, me)
        clibuv_set_data(check, me)
        clibuv_set_data(jobFinished, me)
        // These calls always succeed: the loop has the descriptor of the first one already.
        uv_async_init(pointer, jobFinished) { handle in
            withOwner(of: handle) { (loop: EventLoop) in loop.completeJobs() }
        }
        uv_prepare_init(pointer, prepare)
        uv_check_init(pointer, check)
        uv_idle_init(pointer, idle)
        uv_prepare_start(prepare) { handle in
            withOwner(of: handle) { (loop: EventLoop) in
                loop.endTurn()
                loop.beginNextTurn()
            }
        }
        uv_check_start(check) { handle in withOwner(of: handle) { (loop: EventLoop) in loop.endTurn() } }
        // The loop's own handles must not keep it running.
        for handle in ownHandles { uv_unref(handle) }
    }

    deinit {
        // Everything created on a loop refers to it, so only the loop's own handles can be left.
        if !isClosed { dismantle() }
    }

    /// Monotonic time in nanoseconds, read from the clock at each access.
    public var nowNanoseconds: UInt64 { Self.nowNanoseconds }
    public static var nowNanoseconds: UInt64 { uv_hrtime() }

    /// The workers of this loop. Their threads last as long as somebody keeps the result.
    public var workers: Workers {
        let workers: Workers = sharedWorkers ?? Workers(on: self)
        sharedWorkers = workers
        return workers
    }

    /// Runs until ``stop()`` is called, or nothing is left to wait for.
    public func run() {
        invariant(!isClosed && !isRunning, "run() on an event loop that is closed or already running")
        isRunning = true
        meter.start(now: nowNanoseconds)
        endTurn()
        repeat {
            uv_run(pointer, UV_RUN_DEFAULT)
            // libuv calls close callbacks last. They may have added work.
            endTurn()
        } while !isStopRequested && (!queues.isEmpty || uv_loop_alive(pointer) != 0)
        isStopRequested = false
        isRunning = false
    }

    /// Makes ``run()`` return at the end of this turn. If it is not running, its next call returns at once.
    public func stop() {
        isStopRequested = true
        uv_stop(pointer)
    }

    /// Completes the closing of handles, then frees the loop. Idempotent.
    /// - Throws: `EBUSY` if a handle is open or a job is running; the loop stays usable.
    public func close() throws(ReactorError) {
        guard !isClosed else { return }
        invariant(!isRunning, "close() on a running event loop")
        while closingHandles > 0 { uv_run(pointer, UV_RUN_NOWAIT) }
        guard openHandles == 0, uv_loop_alive(pointer) == 0 else {
            let leftover = openHandles > 0 ? "\(openHandles) handles are open" : "jobs are running"
            throw ReactorError(code: EBUSY, operation: "close the event loop while \(leftover)")
        }
        dismantle()
    }

    /// Allows the loop to wait, or not while the turn has not ended.
    func setWaiting(_ mayWait: Bool) {
        if mayWait { uv_idle_stop(idle) } else { uv_idle_start(idle) { _ in } }
    }

    private func completeJobs() {
        for job in finishedJobs.takeAll() {
            runningJobs -= 1
            begin("the result of a worker")
            job.takeUnretainedValue().ended()
        }
    }

    private var ownHandles: [UnsafeMutablePointer<uv_handle_t>?] {
        [clibuv_handle(prepare), clibuv_handle(check), clibuv_handle(idle), clibuv_handle(jobFinished)]
    }

    private func dismantle() {
        isClosed = true
        queues = TurnQueues()
        for handle in ownHandles { uv_close(handle, nil) }
        uv_run(pointer, UV_RUN_NOWAIT)
        let status = uv_loop_close(pointer)
        invariant(status == 0, "libuv kept the event loop: \(status), \(openHandles) handles counted")
        freeMemory()
    }

    private func freeMemory() {
        prepare.deallocate()
        check.deallocate()
        idle.deallocate()
        jobFinished.deallocate()
        pointer.deallocate()
        readBuffer.deallocate()
        plaintextBuffer.deallocate()
    }
}
