import DataFiles
import Formation
import Logging
import Raft
import Reactor
import Replica
import Startup
import Storage

/// Reads the log and the newest snapshot at the start of a node, on a worker: the ports answer meanwhile.
struct LogReading {
    private static let noticeMilliseconds: UInt64 = 10_000

    private let loop: EventLoop
    private let directory: DataDirectory
    private let options: Options
    private let image: RecoveryProgress

    /// - Throws: if the directory cannot be read.
    init(of directory: DataDirectory, _ options: Options, on loop: EventLoop) throws(StartFailure) {
        self.loop = loop
        self.directory = directory
        self.options = options
        do throws(DiskReadFailure) {
            image = try RecoveryProgress(directory.image)
        } catch {
            throw RecoveryFailure.disk(error).startFailure(in: directory.path)
        }
    }

    /// The progress, in words.
    var progress: String { "reading the log, \(image.percent) % done" }

    /// Runs the loop until everything is read.
    /// - Throws: exit 65 for damaged data, 1 for a disk failure or a directory that was replaced meanwhile.
    func run(_ logger: Logger, _ notifier: ServiceNotifier?) throws(StartFailure) -> ReplicaStart {
        let startedAt = loop.nowNanoseconds
        let (identity, format, image) = (directory.identity, directory.format, image)
        var formation: Formation = options.formation(identity)
        if let record = directory.record, record.wasMember { formation.membershipRecord = record.path }
        let notices = Timer(on: loop) {
            logger.info("\(progress)")
            notifier?.starting(progress)
        }
        notices.start(afterMilliseconds: Self.noticeMilliseconds, repeatingMilliseconds: Self.noticeMilliseconds)
        var read: Result<ReplicaStart, RecoveryFailure>?
        DiskWorker(on: loop).submit(.bulk) { [formation, settings = options.logSettings] in
            Result { () throws(RecoveryFailure) in
                try ReplicaStart.recover(
                    identity: identity, formation: formation, cluster: format.clusterID,
                    formerCluster: format.formerClusterID, inviter: format.invitation?.address,
                    diskFormat: format.diskFormat,
                    image: image, settings: settings)
            }
        } completion: { [loop] in
            read = $0
            notices.close()
            loop.stop()
        }
        while read == nil { loop.run() }
        // Files from two directories look damaged or incomplete, and must not be repaired.
        guard !directory.root.isDetached(from: directory.path) else {
            throw StartFailure(DataDirectory.detachment(of: directory.path, nodeID: identity.nodeID))
        }
        let start = try read!.mapError { $0.startFailure(in: directory.path) }.get()
        try DiskFailure.atStart { () throws(DiskFailure) in
            _ = try DiskExecutor(directory: directory.path, keepsFilesOpen: false).perform(start.repairs).get()
        }
        if let torn = start.tornTail {
            logger.warning(
                "\(torn.path): truncated a torn write at offset \(torn.offset); none of it was acknowledged")
        }
        let milliseconds = (loop.nowNanoseconds - startedAt) / 1_000_000
        logger.info("recovered \(start.commitIndex) committed entries in \(milliseconds) ms")
        return start
    }
}
