import Glibc
import Raft
import Reactor
import Replica
import Storage
import TLS

/// Writes, reads and hashes the chunks of heaps. Work on the disk waits while a sync of the log is late.
extension DiskRunner {
    func perform(_ job: ChunkJob, completion: @escaping (ChunkJob.Result) -> Void) {
        let work = { @Sendable [image] in job.perform(in: image, digest: ContentDigest.sha256) }
        guard case .read = job else { return run(.digests, work, completion) }
        throttle.schedule { [worker] in worker.submit(.contentReads, work, completion: completion) }
    }

    /// Changes `contents/`, and makes it anew if it is gone. Only a failed sync is a failure: the log does not depend on this folder.
    func changeContents(_ operations: [DiskOperation], completion: @escaping (DiskOutcome) -> Void) {
        let (executor, folder) = (executor(for: .contents), "\(image.directory)/\(ChunkFile.directory)")
        let bytes = operations.reduce(0) { if case .write(_, _, let bytes) = $1 { $0 + bytes.count } else { $0 } }
        let reserve = reservedBytes?() ?? 0
        let isGentle = contention.isLogInUse(now: loop.nowNanoseconds)
        let work = { @Sendable () -> DiskOutcome in
            do throws(DiskFailure) {
                try PrivateFolder.make(folder)
                guard bytes == 0 || FreeSpace.bytes(of: folder) ?? 0 >= reserve + UInt64(bytes) else {
                    throw DiskFailure(
                        operation: "keep \(reserve >> 20) MiB free for the log beside", path: folder, code: ENOSPC)
                }
            } catch {
                return .stalled(error, completed: 0)
            }
            return executor.perform(operations, stallsAtAnyError: true, isGentle: isGentle)
        }
        throttle.schedule { [self] in run(.contents, work, completion) }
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
        guard let digest = ContentDigest(bytes: digest) else { preconditionFailure("a SHA-256 has 32 bytes") }
        self = digest
    }

    static func sha256(_ bytes: [UInt8]) -> ContentDigest { ContentDigest(sha256: SHA256.digest(bytes)) }
}
