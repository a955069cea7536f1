import Bytes
import Chunks
import DataFiles
import Raft
import Reactor
import Replica
import Storage
import TLS

/// Writes, reads and hashes the chunks of heaps. Work on the disk waits while a sync of the log is late.
extension DiskRunner {
    /// The size up to which hashing a chunk on the event loop costs less than handing it to a thread.
    private static let loopDigestBytes: Int = 16 << 10

    func perform(_ job: ChunkJob, completion: @escaping (ChunkJob.Result) -> Void) {
        let work = { @Sendable [image] in job.perform(in: image, digest: ContentDigest.sha256) }
        if case .digest(let bytes) = job, bytes.count <= Self.loopDigestBytes {
            return loop.deferFairly { completion(work()) }
        }
        if case .archive(.load) = job { return worker.submit(.blockReads, work, completion: completion) }
        guard case .read = job else { return run(.digests, work, completion) }
        throttle.schedule { [worker] in worker.submit(.contentReads, work, completion: completion) }
    }

    /// Changes `contents/`, and makes it anew if it is gone. Only a failed sync is a failure: the log does not depend on this folder.
    func changeContents(_ job: DiskJob, completion: @escaping (DiskOutcome) -> Void) {
        let work = change(
            job.operations, usesReserve: job.usesReserve, isGentle: contention.isLogInUse(now: loop.nowNanoseconds))
        throttle.schedule { [self] in
            run(.contents, work) { [self] outcome in
                measureSpace(isUrgent: true)
                completion(outcome)
            }
        }
    }

    /// Spool files are never synced, and most are removed before the kernel writes them back. So their jobs are not throttled.
    func perform(_ job: SpoolJob, completion: @escaping (SpoolJob.Result) -> Void) {
        let change = change(job.operations, usesReserve: false, isGentle: false)
        worker.submit(.contents, { [image] in job.perform(in: image, change) }, completion: completion)
    }

    private func change(_ operations: [DiskOperation], usesReserve: Bool, isGentle: Bool) -> @Sendable () -> DiskOutcome
    {
        let (executor, folder) = (executor(for: .contents), "\(image.directory)/\(ChunkFile.directory)")
        let bytes = operations.reduce(0) { if case .write(_, _, let bytes) = $1 { $0 + bytes.count } else { $0 } }
        let files = operations.count { if case .create = $0 { true } else { false } }
        let reserve = usesReserve ? logReserve().half : logReserve()
        return {
            do throws(DiskFailure) {
                try PrivateFolder.make(folder)
                try reserve.check(files: files, bytes: bytes, in: folder)
            } catch {
                return .stalled(error, completed: 0)
            }
            return executor.perform(operations, stallsAtAnyError: true, isGentle: isGentle)
        }
    }

    /// Runs work that uploads cause, here or at another node.
    private func run<Output: Sendable>(
        _ jobClass: DiskWorker.JobClass, _ work: @escaping @Sendable () -> Output,
        _ completion: @escaping (Output) -> Void
    ) {
        contention.chunkJobBegins()
        worker.submit(jobClass, work) { [self] in
            contention.chunkJobEnds(now: loop.nowNanoseconds)
            completion($0)
        }
    }
}

extension ContentDigest {
    init(sha256 digest: [UInt8]) {
        guard let digest = ContentDigest(bytes: digest) else { invariantFailure("a SHA-256 has 32 bytes") }
        self = digest
    }

    static func sha256(_ bytes: [UInt8]) -> ContentDigest { ContentDigest(sha256: SHA256.digest(bytes)) }
}
