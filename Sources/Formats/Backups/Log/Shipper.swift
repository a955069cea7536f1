import Bytes
public import Raft
import Replay
public import StateMachine

/// A cluster whose log is shipped.
public protocol ShippedCluster: LiveLog {
    func record(_ shipment: Shipment) throws
}

/// Copies a cluster's log to a repository (docs/internals/backups.md#continuous-backup). Several shippers may run: one
/// is active, and two that both are only store entries twice.
public final class Shipper {
    /// The end of the chain in the repository.
    private struct Position {
        let cluster: ClusterID
        /// The position in the cluster's record when the repository was listed.
        let recorded: LogIndex
        var shipment: Shipment
        /// Of the last shipped entry; `nil` while the chain is empty.
        var checksum: UInt32?
        var list: SegmentList

        /// False if the page is known to follow another entry. If that entry is compacted, only the cluster's record
        /// shows that it is the shipped one.
        func isContinued(by page: LogPage?) -> Bool {
            guard let checksum, let page else { return true }
            return page.previous.map { $0 == checksum } ?? (page.head.shipping?.latest.through ?? 0 >= shipment.through)
        }
    }

    /// Another shipper has reported first, so the nodes may have released the chunks of this one's page.
    private struct Overtaken: Error {}

    /// Time limits, in intervals. An idle cluster is shipped less often.
    private static let idleIntervals: UInt64 = 3
    private static let takeoverIntervals: UInt64 = 6
    /// Before a gap is accepted, the shipper of a member that still has the entries can take over.
    private static let gapIntervals: UInt64 = 12
    private static let surveyIntervals: UInt64 = 12

    private let identity: Shipment
    private var base: ChainBase
    private let report: (String) -> Void
    private var position: Position?
    /// An earlier process with the same host and repository, whose place this one takes at once.
    private var predecessor: UInt64?
    /// The cluster's record, and the time at which it was first seen.
    private var seen: (record: Shipping?, at: UInt64)?
    private var lastUpload: UInt64 = 0
    private var lastReport: String?
    /// The location of a shipper that has made progress while this one stood by.
    private var activeLocation: String?
    /// The record of a log in another repository, which this shipper leaves alone.
    private var declined: Shipping?
    private var catalog: Catalog = .empty
    private var lastSurvey: UInt64 = 0

    /// - Parameter identity: without a position.
    public init(_ identity: Shipment, backups: any BackupRunner, report: @escaping (String) -> Void) {
        self.identity = identity
        base = ChainBase(backups, interval: identity.interval, report: report)
        self.report = report
    }

    /// The last entry in the repository; `nil` unless this shipper is the active one.
    public var shippedThrough: LogIndex? { position?.shipment.through }

    /// True if it is active, and the end of its log has a backup to continue from.
    public var isRestorable: Bool { position.map { $0.shipment.neededBackup == nil } ?? false }

    /// Does one interval's work. After an error it can be called again.
    /// - Parameter now: Unix time in milliseconds.
    /// - Returns: true if the next step is due at once.
    public func step(from cluster: any ShippedCluster, to repository: Repository, now: UInt64) throws -> Bool {
        if let position {
            self.position?.shipment.neededBackup = try base.check(
                position.shipment, of: position.cluster, in: repository, now: now)
            if now < lastSurvey || now - lastSurvey >= Self.surveyIntervals * identity.interval {
                survey(position, in: repository, now: now)
            }
        }
        let response: LogResponse? = try position.flatMap { try cluster.page(from: $0.shipment.through + 1) }
        let head: LogHead = try response?.page.head ?? cluster.head()
        let silence: UInt64 = intervalsSinceRenewal(of: head.shipping, now: now)
        guard let record = head.shipping?.latest else {
            return try beginChain(above: 0, at: head, in: cluster, because: "continuous backup was off", now: now)
        }
        guard head.shipping != declined else { return false }
        guard record.shipper == identity.shipper || record.shipper == predecessor || silence >= Self.takeoverIntervals
        else { return try standBy(for: record, repository) }
        guard let position, position.cluster == head.cluster, position.shipment.chain == record.chain else {
            return try resume(record, at: head, in: cluster, repository, now: now)
        }
        let next: LogIndex = position.shipment.through + 1
        guard next <= head.lastApplied + 1, position.isContinued(by: response?.page) else {
            let reason: String =
                "the cluster's revision \(next - 1) is not the shipped one, so its disks were rolled back"
            return try beginChain(above: record.chain, at: head, in: cluster, because: reason, now: now)
        }
        // Another shipper has advanced while this one was paused.
        if record.through > max(next - 1, position.recorded) {
            return try resume(record, at: head, in: cluster, repository, now: now)
        }
        guard let response else {
            let reason: String = "revision \(next) was compacted before it was shipped"
            if silence < Self.gapIntervals {
                announce("\(reason): waiting for the shipper of another member")
                return false
            }
            return try beginChain(above: record.chain, at: head, in: cluster, because: reason, now: now)
        }
        let isRecent: Bool =
            now >= lastUpload && now - lastUpload < Self.idleIntervals * identity.interval - identity.interval / 2
        if isRecent, record.neededBackup == position.shipment.neededBackup,
            record.hasConflict == position.shipment.hasConflict, response.page.isIdle
        {
            return false
        }
        do {
            try ship(response, after: position, from: cluster, to: repository)
        } catch is Overtaken {
            self.position = nil
            return true
        }
        // Only a page that reaches the head has a hash to verify, so the next one is not deferred.
        lastUpload = response.page.reachesHead ? now : 0
        return !response.page.reachesHead
    }

    /// Looks for another writer of the same cluster.
    private func survey(_ position: Position, in repository: Repository, now: UInt64) {
        lastSurvey = now
        // discarded: the next survey is the retry, and uploads report a failing repository
        guard let inventory = try? inventory(of: position.cluster, in: repository) else { return }
        let own: Shipment = position.shipment
        let isOvertaken: Bool = inventory.log.runs.contains { $0.chain == own.chain && $0.end.revision > own.through }
        guard inventory.listing.forks[own.chain] == nil, !isOvertaken else { return self.position = nil }
        note(inventory.conflict)
    }

    private func note(_ conflict: String?) {
        if let conflict, let shipment = position?.shipment, !shipment.hasConflict {
            report("\(conflict). This shipper writes history \(shipment.chain)")
        }
        position?.shipment.host = identity.host + (conflict == nil ? "" : BackupState.conflictNote)
    }

    /// Has only the end of each chain. The manifests are read again only if there are others.
    private func inventory(of cluster: ClusterID, in repository: Repository) throws -> Inventory {
        let finished: Set<BackupID> = try repository.finishedBackups().filter { $0.cluster == cluster }
        if finished != Set(catalog.all.map(\.id)) { catalog = try repository.catalog(finished: finished, indexes: [:]) }
        return try repository.inventory(of: cluster, catalog, after: .max)
    }

    private func store(_ list: SegmentList, in repository: Repository) {
        // discarded: the credentials may not allow an overwrite, and readers then list the log
        try? repository.store.write(list.encoded, as: "\(list.name)", in: .lists)
    }

    /// The repository is listed, so that wrong settings show before a takeover depends on them.
    private func standBy(for active: Shipment, _ repository: Repository) throws -> Bool {
        position = nil
        let difference: String =
            active.location == identity.location ? "" : ", but this shipper would use \(identity.location)"
        let state: String = "standing by: \(active.host) ships the log to \(active.location)\(difference)"
        if state != lastReport { _ = try repository.finishedBackups() }
        announce(state)
        return false
    }

    private func ship(
        _ response: LogResponse, after start: Position, from cluster: any ShippedCluster, to repository: Repository
    )
        throws
    {
        func record(_ shipment: Shipment) throws {
            let current: Shipping? = try cluster.head().shipping
            if let rival = current?.latest.shipper, rival != identity.shipper, current != response.page.head.shipping {
                throw Overtaken()
            }
            try cluster.record(shipment)
        }
        var end: Position = start
        if let last = response.page.entries.last {
            let name = SegmentName(
                response.page, chain: start.shipment.chain, time: start.shipment.time, nonce: .random(in: 0 ... .max))
            // The old position is repeated, so that no other shipper takes over during a long upload.
            let missing: Int = try repository.addSegment(response, as: name, from: cluster) {
                try record(start.shipment)
            }
            end.shipment.through = last.index
            end.shipment.time = name.times.upperBound
            end.checksum = last.checksum
            base.noteSegment(name)
            end.list.append(name, response)
            store(end.list, in: repository)
            if missing > 0 {
                end.shipment.neededBackup = last.index
                report(
                    "the cluster no longer has \(missing) of the chunks up to revision \(last.index): a backup is needed"
                )
            }
        }
        position = end
        try record(end.shipment)
        announce("shipping the log of cluster \(end.cluster) to \(identity.location)")
    }

    /// Finds the end of the recorded chain in the repository, which may be ahead of the record.
    private func resume(
        _ record: Shipment, at head: LogHead, in cluster: any ShippedCluster, _ repository: Repository, now: UInt64
    ) throws -> Bool {
        position = nil
        let end = try ChainEnd(of: record, try inventory(of: head.cluster, in: repository), catalog, in: repository)
        if end.isElsewhere, record.location == activeLocation,
            !RepositoryLocation.areAlike(record.location, identity.location)
        {
            declined = head.shipping
            announce(
                """
                not taking over from \(record.host), which has stopped shipping to \(record.location): the log goes to one \
                repository. To move it to \(identity.location), restart this shipper
                """)
            return false
        }
        if let obstacle = end.obstacle {
            if end.isElsewhere, record.location != identity.location {
                report("the log moves from \(record.location), which gets no more of it, to \(identity.location)")
            }
            return try beginChain(above: end.newestChain, at: head, in: cluster, because: obstacle, now: now)
        }
        var shipment: Shipment = identity
        shipment.chain = record.chain
        shipment.through = end.last?.point.revision ?? record.through
        shipment.time = end.last?.point.time ?? 0
        shipment.neededBackup = end.neededBackup
        let list = SegmentList(
            name: SegmentList.Name(cluster: head.cluster, chain: record.chain, first: shipment.through + 1),
            chainStart: end.chainStart(recordedAt: head.shipping?.renewedAt ?? now))
        // Before the chain's first backup, which thus knows that its log is here.
        if end.last == nil { store(list, in: repository) }
        position = Position(
            cluster: head.cluster, recorded: record.through, shipment: shipment, checksum: end.last?.checksum,
            list: list)
        lastSurvey = now
        note(end.inventory.conflict)
        base.reset()
        return true
    }

    /// The record comes first, so that the members keep the log, and later backups name the chain.
    private func beginChain(
        above previous: UInt64, at head: LogHead, in cluster: any ShippedCluster, because reason: String, now: UInt64
    ) throws -> Bool {
        position = nil
        var shipment: Shipment = identity
        shipment.chain = max(now, previous + 1)
        shipment.through = head.lastApplied
        shipment.neededBackup = head.lastApplied
        try cluster.record(shipment)
        announce("\(reason): shipping from revision \(head.lastApplied + 1) on, after a new backup")
        return true
    }

    /// The age of the active shipper's record, in its intervals. It counts from the leader's timestamp or from when
    /// this machine first saw the record, whichever is earlier, so that a wrong clock cannot prevent a takeover.
    private func intervalsSinceRenewal(of record: Shipping?, now: UInt64) -> UInt64 {
        if seen == nil, let last = record?.latest,
            [identity.host, identity.host + BackupState.conflictNote].contains(last.host),
            last.location == identity.location
        {
            predecessor = last.shipper
        }
        if let seen, seen.record != record { activeLocation = record?.latest.location }
        if seen.map({ $0.record != record }) ?? true { seen = (record, now) }
        guard let record else { return .max }
        return (now - min(now, record.renewedAt, seen?.at ?? now)) / record.latest.interval
    }

    /// Reports a state once.
    private func announce(_ message: String) {
        if message != lastReport { report(message) }
        lastReport = message
    }
}

extension Shipment {
    fileprivate var hasConflict: Bool { host.hasSuffix(BackupState.conflictNote) }
}
