import Raft
import Replay
import StateMachine

/// Takes backups beside the shipper, one at a time.
public protocol BackupRunner: AnyObject {
    var isRunning: Bool { get }

    func start()
}

/// Keeps the end of a shipper's chain restorable: it takes a backup if there is none to continue from.
struct ChainBase {
    /// In intervals.
    private static let probeIntervals: UInt64 = 12
    private static let retryIntervals: UInt64 = 60

    private let backups: any BackupRunner
    private let interval: UInt64
    private let report: (String) -> Void
    /// Two objects whose loss would show that the repository was emptied, unmounted, or given another password.
    private var backup: BackupID?
    private var segment: SegmentName?
    /// Unix times in milliseconds.
    private var nextProbe: UInt64 = 0
    private var nextBackup: UInt64 = 0
    private var awaitsRunner: Bool = false

    /// - Parameter interval: in milliseconds.
    init(_ backups: any BackupRunner, interval: UInt64, report: @escaping (String) -> Void) {
        self.backups = backups
        self.interval = interval
        self.report = report
    }

    /// For another chain, or after a takeover.
    mutating func reset() { self = ChainBase(backups, interval: interval, report: report) }

    mutating func noteSegment(_ name: SegmentName) { segment = segment ?? name }

    /// - Returns: the new value of ``Shipment/neededBackup``.
    mutating func check(_ shipment: Shipment, of cluster: ClusterID, in repository: Repository, now: UInt64) throws
        -> LogIndex?
    {
        let loss: LogIndex? = shipment.neededBackup == nil && now >= nextProbe ? try probe(repository, now: now) : nil
        guard let needed = loss ?? shipment.neededBackup else { return nil }
        guard loss != nil || (awaitsRunner ? !backups.isRunning : now >= nextBackup) else { return needed }
        let catalog = try repository.catalog(indexes: [:]) { $0.cluster == cluster && $0.revision >= needed }
        // After an error, the probe is repeated.
        nextProbe = now + Self.probeIntervals * interval
        segment = nil
        awaitsRunner = false
        if let found = Inventory(of: cluster, catalog, LogListing()).backups(of: shipment.chain).last {
            backup = found.id
            return nil
        }
        if loss != nil {
            report(
                "objects have disappeared from \(repository.location): check its password, its mount, and what deletes there"
            )
            nextBackup = 0
        }
        awaitsRunner = backups.isRunning || now >= nextBackup
        if awaitsRunner, !backups.isRunning {
            backups.start()
            nextBackup = now + Self.retryIntervals * interval
        }
        return loss == nil ? needed : shipment.through
    }

    /// - Returns: if an object is gone, the revision of a backup that would explain that by a prune.
    private mutating func probe(_ repository: Repository, now: UInt64) throws -> LogIndex? {
        if let segment, case .failure? = try repository.download([segment])["\(segment)"] {
            return segment.end.revision
        }
        if let backup, try !repository.finishedBackups().contains(backup) { return backup.revision }
        nextProbe = now + Self.probeIntervals * interval
        segment = nil
        return nil
    }
}
