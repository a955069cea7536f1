import Glibc
public import Raft
import Synchronization

/// Performs disk operations in order, on whatever thread asks. Each class of jobs has an executor of its own; they share
/// nothing but the directory.
///
/// A failed sync is never tried again: the kernel may have dropped what it could not write, and a second sync would call
/// that durable. From then on every job fails with the first failure; the node stops.
public final class DiskExecutor: Sendable {
    private struct State {
        var files: FileCache
        /// The sync that failed.
        var failedSync: DiskFailure?
    }

    private let state: Mutex<State>

    /// - Parameters:
    ///   - directory: the data directory.
    ///   - keepsFilesOpen: between jobs, which saves the log two calls a write. A path that other executors rename or remove must not
    ///     be kept: only the executor of the log is to.
    ///   - writesDirectly: true to bypass the page cache. A write to a segment must then be an append.
    /// - Throws: the directory cannot be opened.
    public init(directory: String, keepsFilesOpen: Bool, writesDirectly: Bool = false) throws(DiskFailure) {
        let root = try OpenFile(directory, fullPath: directory, flags: O_RDONLY | O_DIRECTORY)
        let files: FileCache = FileCache(
            root: root, directory: directory, capacity: keepsFilesOpen ? 4 : 0,
            blockBuffer: writesDirectly ? BlockBuffer() : nil)
        state = Mutex(State(files: files))
    }

    /// Performs all operations, or stops at the first that fails; what came before it is done.
    /// - Parameters:
    ///   - stallsAtAnyError: true if only a failed sync is a failure. Removing an absent file then succeeds.
    ///   - isGentle: true to write in small slices. That takes longer, and a sync of the log beside waits for one at most.
    public func perform(_ operations: [DiskOperation], stallsAtAnyError: Bool = false, isGentle: Bool = false)
        -> DiskOutcome
    {
        state.withLock { state in
            if let failure = state.failedSync { return .failed(failure) }
            var job = DiskJobExecution(files: state.files, isGentle: isGentle, toleratesAbsence: stallsAtAnyError)
            let result = Result { () throws(DiskFailure) in try job.perform(operations) }
            state.files = job.files
            state.files.trim()
            guard case .failure(let failure) = result else { return .done(job.timings) }
            if job.hasFailedToSync {
                state.failedSync = failure
                return .failed(failure)
            }
            return failure.isOutOfSpace || stallsAtAnyError
                ? .stalled(failure, completed: job.completed) : .failed(failure)
        }
    }
}

/// The result of a list of operations.
public enum DiskOutcome: Sendable, Equatable {
    case done(DiskTimings)
    /// There is no space for operation number `completed`, counted from 0: it may have been done in part and can be tried again with all
    /// that come after it. Those before it are done.
    case stalled(DiskFailure, completed: Int)
    /// Nothing is known of the operation that failed; those after it were not tried.
    case failed(DiskFailure)

    /// The timings of a job that had to succeed.
    /// - Throws: the failure of the disk.
    @discardableResult
    public func get() throws(DiskFailure) -> DiskTimings {
        switch self {
        case .done(let timings): return timings
        case .stalled(let failure, _), .failed(let failure): throw failure
        }
    }
}

/// The figures of a job, for the metrics.
public struct DiskTimings: Sendable, Equatable {
    /// The duration of each sync of a file, in nanoseconds, in order.
    public var syncNanoseconds: [UInt64] = []
    public var bytesWritten: UInt64 = 0

    public init() {}
}

/// The files of a data directory that are open for writing.
struct FileCache: Sendable {
    let root: OpenFile
    let directory: String
    /// The number of files that stay open between jobs.
    let capacity: Int
    /// `nil` if writes go through the page cache.
    let blockBuffer: BlockBuffer?
    /// The most recently used last; few, so that a scan is the fastest way.
    private var files: [(path: String, file: FileWriter)] = []

    init(root: OpenFile, directory: String, capacity: Int, blockBuffer: BlockBuffer?) {
        self.blockBuffer = blockBuffer
        self.root = root
        self.directory = directory
        self.capacity = capacity
    }

    /// An existing file, opened unless it is open.
    mutating func writer(at path: String) throws(DiskFailure) -> FileWriter {
        if let last = files.last, last.path == path { return last.file }
        if let place = files.firstIndex(where: { $0.path == path }) {
            let found = files.remove(at: place)
            files.append(found)
            return found.file
        }
        return try open(path, flags: O_WRONLY | O_NOFOLLOW)
    }

    /// A new file of mode 0600.
    /// - Throws: it exists.
    mutating func create(_ path: String) throws(DiskFailure) {
        forget(path)
        _ = try open(path, flags: O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW)
    }

    /// Closes a file whose name goes away or changes.
    mutating func forget(_ path: String) {
        files.removeAll { $0.path == path }
    }

    mutating func closeAll() { files = [] }

    /// Closes what may not stay open between jobs.
    mutating func trim() {
        files.removeFirst(max(0, files.count - capacity))
    }

    /// The path of a file in failures.
    func fullPath(_ path: String) -> String { path.isEmpty ? directory : "\(directory)/\(path)" }

    private mutating func open(_ path: String, flags: Int32) throws(DiskFailure) -> FileWriter {
        let file = FileWriter(try OpenFile(path, in: root, fullPath: fullPath(path), flags: flags, mode: 0o600))
        files.append((path, file))
        return file
    }
}
