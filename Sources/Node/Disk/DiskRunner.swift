import Bytes
import Compaction
import Raft
import Reactor
import Replica
import Startup
import Storage

/// Performs the replica's disk jobs on a `DiskWorker`, with separate open files for each class of jobs.
final class DiskRunner {
    let loop: EventLoop
    let worker: DiskWorker
    let image: FileDirectoryImage
    /// Delays large jobs while a sync of the log is late.
    let throttle: DiskThrottle
    var contention = LogContention()
    private let executors: [DiskWorker.JobClass: DiskExecutor]
    /// The durations of log syncs.
    private(set) var syncs = RecentDurations()
    private var slowSyncs = SlowSyncs()
    /// In nanoseconds.
    private static let measurementInterval: UInt64 = 2_000_000_000
    /// The number of jobs that failed for lack of space.
    var stalls: UInt64 = 0
    var snapshots = SnapshotCounters()
    let allowance = StopAllowance()
    /// Called with the duration of each slow log sync, in milliseconds.
    var onSlowSync: ((UInt64) -> Void)?

    /// All bytes that were written to the log.
    private(set) var logBytes: UInt64 = 0
    var isCompactionUrgent: () -> Bool = { true }
    var isCompactionTurn: () -> Bool = { true }

    var logReserve: () -> LogReserve = { LogReserve() }
    /// Called when the free space was measured.
    var onSpaceMeasured: (() -> Void)?
    private let root: OpenFile
    private var isCheckingDirectory = false

    /// Measured every few seconds while the node writes or is asked for its health, and after each change of contents.
    private(set) var space: FreeSpace
    private var nextMeasurement: UInt64 = 0

    /// - Throws: if the directory cannot be opened.
    init(on loop: EventLoop, directory: DataDirectory) throws(StartFailure) {
        self.loop = loop
        worker = DiskWorker(on: loop)
        worker.startThreads()
        throttle = DiskThrottle(now: { loop.nowNanoseconds })
        image = directory.image
        root = directory.root
        space = FreeSpace(of: directory.path) ?? FreeSpace()
        executors = try DiskFailure.atStart { () throws(DiskFailure) in
            var executors: [DiskWorker.JobClass: DiskExecutor] = [:]
            for jobClass in [DiskWorker.JobClass.log, .preparation, .side, .bulk, .contents] {
                executors[jobClass] = try DiskExecutor(
                    directory: directory.path, keepsFilesOpen: jobClass == .log,
                    writesDirectly: [.log, .preparation, .bulk].contains(jobClass))
            }
            return executors
        }
    }

    func perform(_ job: DiskJob, completion: @escaping (DiskOutcome) -> Void) {
        switch job.jobClass {
        case .contents: changeContents(job, completion: completion)
        case .bulk: throttle.schedule { [self] in submit(job.operations, .bulk, completion) }
        case .log:
            throttle.logJobBegins()
            submit(job.operations, .log) { [self, began = loop.nowNanoseconds] outcome in
                contention.logJobEnds(began: began, now: loop.nowNanoseconds)
                throttle.logJobEnds()
                if case .done(let timings) = outcome { note(timings) }
                measureSpace()
                completion(outcome)
            }
        case .preparation:
            submit(job.operations, .preparation) { [self] outcome in
                measureSpace(isUrgent: true)
                completion(outcome)
            }
        case .side: performSideJob(job.operations, completion: completion)
        }
    }

    /// Reports whether a new segment would leave the reserve free.
    func check(_ reserve: SnapshotReserve, completion: @escaping (Bool) -> Void) {
        let isAdmitted = { @Sendable [image] () -> Bool in
            // discarded: without that size, the segment is only withheld sooner
            let written = (try? image.size(of: SnapshotFile.writingPath)) ?? 0
            guard let space = FreeSpace(of: image.directory), space.capacity > 0 else { return true }
            return reserve.admitsSegment(freeBytes: space.bytes + written)
        }
        worker.submit(.preparation, isAdmitted, completion: completion)
    }

    /// Reads part of a file, concurrently with writes.
    func read(
        _ path: String, offset: UInt64, count: Int, completion: @escaping (Result<[UInt8], DiskReadFailure>) -> Void
    ) {
        let image = image
        let work = { @Sendable in
            Result { () throws(DiskReadFailure) in try image.read(path, offset: offset, count: count) }
        }
        worker.submit(.side, work, completion: completion)
    }

    func findLeftovers(completion: @escaping ([String]) -> Void) {
        worker.submit(.side, { [image] in NodeDirectory.leftovers(beside: image.directory) }, completion: completion)
    }

    func executor(for jobClass: DiskWorker.JobClass) -> DiskExecutor {
        guard let executor = executors[jobClass] else { invariantFailure("no executor for \(jobClass)") }
        return executor
    }

    private func submit(
        _ operations: [DiskOperation], _ jobClass: DiskWorker.JobClass, _ completion: @escaping (DiskOutcome) -> Void
    ) {
        let executor = executor(for: jobClass)
        worker.submit(jobClass) {
            executor.perform(operations)
        } completion: { [self] outcome in
            if case .stalled = outcome { stalls += 1 }
            completion(outcome)
        }
    }

    private func note(_ timings: DiskTimings) {
        logBytes += timings.bytesWritten
        for sync in timings.syncNanoseconds {
            syncs.record(nanoseconds: sync, now: loop.nowNanoseconds)
            if slowSyncs.note(milliseconds: sync / 1_000_000, now: loop.nowNanoseconds) {
                onSlowSync?(sync / 1_000_000)
            }
        }
    }

    /// The duration of the last slow sync, while the disk is slow; else `nil`.
    var slowSyncMilliseconds: UInt64? { slowSyncs.slowness(now: loop.nowNanoseconds) }

    /// Calls `onDetached` if the path no longer leads to the directory that the node writes to.
    func checkDirectory(onDetached: @escaping () -> Void) {
        guard !isCheckingDirectory else { return }
        isCheckingDirectory = true
        worker.submit(.side, { [root, image] in root.isDetached(from: image.directory) }) { [self] isDetached in
            isCheckingDirectory = false
            if isDetached { onDetached() }
        }
    }

    func measureSpace(isUrgent: Bool = false) {
        guard isUrgent || loop.nowNanoseconds >= nextMeasurement else { return }
        nextMeasurement = loop.nowNanoseconds + DiskRunner.measurementInterval
        let directory = image.directory
        worker.submit(.side, { FreeSpace(of: directory) }) { [self] measured in
            guard let measured else { return }
            space = measured
            onSpaceMeasured?()
        }
    }
}

/// Tells a slow disk from one that had a bad moment.
struct SlowSyncs {
    /// A sync of this time is slow: followers begin an election after 300 ms without a word.
    private static let slowMilliseconds: UInt64 = 100
    /// A single sync of this time tells enough.
    private static let hangingMilliseconds: UInt64 = 500

    /// In nanoseconds: a disk that nobody has used since may be fast again.
    private static let memory: UInt64 = 60_000_000_000

    /// A bit for each of the last 16 syncs, set for a slow one.
    private var slow: UInt16 = 0
    private var last: (milliseconds: UInt64, at: UInt64) = (0, 0)

    /// The duration of the last slow sync in milliseconds, if three of the last 16 were slow.
    func slowness(now: UInt64) -> UInt64? {
        slow.nonzeroBitCount >= 3 && now - last.at < SlowSyncs.memory ? last.milliseconds : nil
    }

    /// - Parameter now: monotonic time in nanoseconds.
    /// - Returns: true if the operator should know of this one.
    mutating func note(milliseconds: UInt64, now: UInt64) -> Bool {
        let isSlow = milliseconds >= SlowSyncs.slowMilliseconds
        slow = slow << 1 | (isSlow ? 1 : 0)
        if isSlow { last = (milliseconds, now) }
        return isSlow && slowness(now: now) != nil || milliseconds >= SlowSyncs.hangingMilliseconds
    }
}
