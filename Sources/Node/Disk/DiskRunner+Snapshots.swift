import Bytes
import Raft
import Reactor
import Replica
import StateMachine
import Storage
import Synchronization

/// Writes and loads snapshots. Workers own the large values, since freeing them takes too long for the event loop.
extension DiskRunner {
    /// The result of writing a snapshot.
    enum SnapshotOutcome: Sendable {
        case written(SnapshotWriter.Result)
        /// There is no space left; the partial file was removed.
        case stalled(DiskFailure)
        case failed(DiskFailure)
        /// The node is stopping; the partial file was removed.
        case abandoned
    }

    /// The result of one slice of a large job.
    enum Slice<Outcome: Sendable>: Sendable {
        /// The job continues. The cost is in bytes written.
        case more(cost: Int)
        case last(Outcome)
    }

    /// The interval at which a paused job checks whether it may continue.
    private static let pollMilliseconds: UInt64 = 10
    /// Each takes a file descriptor until it is freed. Further files of the same job are freed at once.
    private static let maximumLargeFiles: Int = 16

    /// Writes a snapshot in slices, between which other jobs may use the disk.
    func write(_ writer: SnapshotWriter, completion: @escaping (SnapshotOutcome) -> Void) {
        let writing = SnapshotWriting(writer, with: executor(for: .bulk), allowance)
        runPaced(writing.step) { [self] outcome in
            switch outcome {
            case .written: snapshots.written += 1
            case .stalled: stalls += 1
            case .failed, .abandoned: break
            }
            completion(outcome)
        }
    }

    /// Performs a job of the side class. If it removes large files, it completes once their blocks are free.
    func performSideJob(_ operations: [DiskOperation], completion: @escaping (DiskOutcome) -> Void) {
        worker.submit(.side) { [image, executor = executor(for: .side)] () -> ([LargeFile], DiskOutcome) in
            var files: [LargeFile] = []
            for case .remove(let path) in operations.prefix(Self.maximumLargeFiles) {
                if let file = LargeFile("\(image.directory)/\(path)") { files.append(file) }
            }
            return (files, executor.perform(operations))
        } completion: { [self] files, outcome in
            if case .stalled = outcome { stalls += 1 }
            guard !files.isEmpty, case .done = outcome else { return completion(outcome) }
            // A freed slice counts as 2 MiB, so old files are freed four times as fast as a snapshot is written.
            runPaced(
                { files.contains { $0.freeSlice() } ? .more(cost: 2 << 20) : .last(outcome) }, completion: completion)
        }
    }

    /// Runs the slices of a job on a worker. It runs at full speed while it is urgent, or the log is idle.
    private func runPaced<Outcome>(
        _ slice: @escaping @Sendable () -> Slice<Outcome>, completion: @escaping (Outcome) -> Void
    ) {
        var pace = CompactionPace(logBytes: logBytes, now: loop.nowNanoseconds / 1_000_000)
        var timer: Timer?
        func step() {
            let now = loop.nowNanoseconds
            guard
                !contention.isLogInUse(now: now) || isCompactionUrgent()
                    || pace.mayContinue(isOwnTurn: isCompactionTurn(), logBytes: logBytes, now: now / 1_000_000)
            else {
                timer?.start(afterMilliseconds: Self.pollMilliseconds)
                return
            }
            let mayYield: Bool = !isCompactionUrgent() && !pace.isOutrun(logBytes: logBytes)
            throttle.schedule { [worker] in
                worker.submit(mayYield ? .compaction : .bulk, slice) { result in
                    switch result {
                    case .more(let cost):
                        pace.note(cost)
                        step()
                    case .last(let outcome):
                        timer.take()?.close()
                        completion(outcome)
                    }
                }
            }
        }
        timer = Timer(on: loop, step)
        step()
    }

    /// Reads and verifies a snapshot. `completion` is not called if the node stops meanwhile.
    func perform(_ load: SnapshotLoad, completion: @escaping (Result<PreparedSnapshot, RecoveryFailure>) -> Void) {
        let image = StopAllowance.Image(base: image, allowance: allowance)
        worker.submit(.bulk) {
            load.perform(on: image)
        } completion: { [self] result in
            guard !allowance.isSpent else { return }
            if case .success = result { snapshots.loaded += 1 }
            completion(result)
        }
    }

    /// Frees a large value on a worker. The caller must hold the only reference to it.
    func release<Value: Sendable>(_ value: inout Value?, then completion: @escaping () -> Void) {
        let released = Released(value.take())
        worker.submit(.side) {
            released.free()
        } completion: {
            completion()
        }
    }
}

/// Counters for the metrics.
struct SnapshotCounters {
    var written: UInt64 = 0
    var loaded: UInt64 = 0
    /// Pieces that were read for followers.
    var piecesRead: UInt64 = 0
}

/// A snapshot that is being written. The worker frees the writer at the end.
private final class SnapshotWriting: Sendable {
    private let writer: Mutex<SnapshotWriter?>
    private let executor: DiskExecutor
    private let allowance: StopAllowance

    init(_ writer: SnapshotWriter, with executor: DiskExecutor, _ allowance: StopAllowance) {
        self.writer = Mutex(writer)
        self.executor = executor
        self.allowance = allowance
    }

    /// Writes one slice.
    func step() -> DiskRunner.Slice<DiskRunner.SnapshotOutcome> {
        writer.withLock { writer in
            if allowance.isSpent, writer?.isDurable == false { return .last(abandon(&writer, as: .abandoned)) }
            guard let operations = writer?.next() else {
                guard let result = writer?.result else { invariantFailure("a snapshot goes on after its end") }
                writer = nil
                return .last(.written(result))
            }
            switch executor.perform(operations) {
            case .done(let timings):
                allowance.spend(Int(timings.bytesWritten))
                return .more(cost: Int(timings.bytesWritten))
            case .stalled(let failure, _): return .last(abandon(&writer, as: .stalled(failure)))
            case .failed(let failure):
                writer = nil
                return .last(.failed(failure))
            }
        }
    }

    /// - Returns: `outcome`, unless the partial file cannot be removed.
    private func abandon(_ writer: inout SnapshotWriter?, as outcome: DiskRunner.SnapshotOutcome)
        -> DiskRunner.SnapshotOutcome
    {
        let cleanUp = writer?.abandon() ?? []
        writer = nil
        switch executor.perform(cleanUp) {
        case .done: return outcome
        case .stalled(let failure, _), .failed(let failure): return .failed(failure)
        }
    }
}

/// A value that is freed on a worker.
private final class Released<Value: Sendable>: Sendable {
    private let value: Mutex<Value?>

    init(_ value: sending Value?) {
        self.value = Mutex(value)
    }

    func free() {
        value.withLock { $0 = nil }
    }
}
