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
    }

    /// Writes a snapshot in slices, between which other jobs may use the disk.
    func write(_ writer: SnapshotWriter, completion: @escaping (SnapshotOutcome) -> Void) {
        step(SnapshotWriting(writer, with: executor(for: .bulk)), completion)
    }

    private func step(_ writing: SnapshotWriting, _ completion: @escaping (SnapshotOutcome) -> Void) {
        throttle.schedule { [self] in
            worker.submit(.bulk) {
                writing.step()
            } completion: { [self] outcome in
                guard let outcome else { return step(writing, completion) }
                switch outcome {
                case .written: snapshots.written += 1
                case .stalled: stalls += 1
                case .failed: break
                }
                completion(outcome)
            }
        }
    }

    /// Removes a snapshot, and completes once its blocks are free.
    func removeSnapshot(at path: String, by operations: [DiskOperation], completion: @escaping (DiskOutcome) -> Void) {
        worker.submit(.side) { [image, executor = executor(for: .side)] in
            (LargeFile("\(image.directory)/\(path)"), executor.perform(operations))
        } completion: { [self] file, outcome in
            if case .stalled = outcome { stalls += 1 }
            guard let file, case .done = outcome else { return completion(outcome) }
            free(file) { completion(outcome) }
        }
    }

    private func free(_ file: LargeFile, then completion: @escaping () -> Void) {
        throttle.schedule { [self] in
            worker.submit(.bulk) {
                file.freeSlice()
            } completion: { [self] hasMore in
                if hasMore { free(file, then: completion) } else { completion() }
            }
        }
    }

    /// Reads and verifies a snapshot.
    func perform(_ load: SnapshotLoad, completion: @escaping (Result<PreparedSnapshot, RecoveryFailure>) -> Void) {
        let image = image
        worker.submit(.bulk) {
            load.perform(on: image)
        } completion: { [self] result in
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

    init(_ writer: SnapshotWriter, with executor: DiskExecutor) {
        self.writer = Mutex(writer)
        self.executor = executor
    }

    /// Writes one slice.
    /// - Returns: nil while there is more to do.
    func step() -> DiskRunner.SnapshotOutcome? {
        writer.withLock { writer in
            guard let operations = writer?.next() else {
                guard let result = writer?.result else { preconditionFailure("a snapshot goes on after its end") }
                writer = nil
                return .written(result)
            }
            switch executor.perform(operations) {
            case .done: return nil
            case .stalled(let failure, _): return abandon(&writer, after: failure)
            case .failed(let failure):
                writer = nil
                return .failed(failure)
            }
        }
    }

    private func abandon(_ writer: inout SnapshotWriter?, after failure: DiskFailure) -> DiskRunner.SnapshotOutcome {
        let cleanUp = writer?.abandon() ?? []
        writer = nil
        switch executor.perform(cleanUp) {
        case .done: return .stalled(failure)
        case .stalled(let second, _), .failed(let second): return .failed(second)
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
