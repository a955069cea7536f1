import Backups
import Bytes
import Console
import HTTP
import Raft
import StateMachine
import Storage

/// A repository as the destination of one backup.
final class RepositoryDestination: BackupDestination {
    /// The state of a cluster's backups in the repository.
    struct History {
        var cluster: String?
        /// Its latest backup within the interval.
        var recent: BackupID?
        /// True if the cluster has recorded a backup in this repository that is gone.
        var hasLostLast: Bool = false
        var warning: String?
    }

    private let repository: Repository
    private var written: BackupID?

    init(_ repository: Repository) { self.repository = repository }

    /// For the cluster's record.
    var location: String {
        repository.location.contains(":") ? repository.location : describeLocal(repository.location)
    }

    /// Warns if a more frequent job has used this repository, since this one is then never due.
    /// - Parameter interval: of this job, in seconds.
    func warnIfShared(_ client: ClusterClient, interval: UInt64) {
        guard let state = backupState(client), let scheduled = state["interval"]?.uint64, scheduled < interval,
            state["last"]?.object?["location"]?.string == location
        else { return }
        Console.complain(
            """
            the last job for \(repository.location) ran every \(scheduled) s. If it still runs, give this one another \
            repository: jobs that share one also share their backups, and the shortest retention applies to all
            """)
    }

    /// The field `backups` of the health status.
    private func backupState(_ client: ClusterClient) -> JSONObject? {
        // discarded: a cluster that cannot report its health must still be backed up
        (try? client.send(HTTPClientRequest(.get, "/v1/cluster"), effect: .none).document())?["backups"]?.object
    }

    /// - Parameter interval: of scheduled backups, in seconds.
    func history(_ client: ClusterClient, interval: UInt64?) throws -> History {
        let cluster: String? = try client.status().document["cluster_id"]?.string
        // Before the listing, which then includes the recorded backup.
        let state: JSONObject? = backupState(client)
        let own: Set<BackupID> = try repository.finishedBackups().filter { $0.cluster.description == cluster }
        let now: UInt64 = Moment.unixMilliseconds
        var history = History(cluster: cluster)
        // A twentieth early, as the cluster decides it.
        history.recent = own.filter { $0.time <= now + 60_000 && now - min(now, $0.time) < (interval ?? 0) * 950 }.max {
            $0.time < $1.time
        }
        guard let last = state?["last"]?.object, let revision = last["revision"]?.uint64,
            !own.contains(where: { $0.revision >= revision })
        else { return history }
        history.hasLostLast = last["location"]?.string == location
        if history.hasLostLast {
            history.warning = """
                the cluster's last backup (revision \(revision), \(ShownText.shown(last["time"]?.string))) is not in \
                \(repository.location): check the encryption password, the mount, and what deletes objects there
                """
        } else if own.isEmpty {
            history.warning = """
                this is the cluster's first backup in \(repository.location); its last one is in \
                \(ShownText.shown(last["location"]?.string))
                """
        }
        return history
    }

    func isPartial(_ id: BackupID) -> Bool {
        // discarded: a damaged backup must not prevent a new one
        (try? repository.manifest(of: id))?.missingChunks.isEmpty == false
    }

    func write(from source: BackupSource) throws -> BackupReport {
        var received: SnapshotOutline?
        let (manifest, uploaded) = try repository.backUp { sink in
            let snapshot: ReceivedSnapshot = try source.snapshot(into: sink)
            received = snapshot.outline
            return snapshot
        } fetch: { chunks, body in
            try source.client.download(chunks, body)
        }
        guard let outline = received else { invariantFailure("a backup has no snapshot") }
        written = manifest.id
        var fields: JSONObject = manifest.id.fields
        fields["repository"] = .string(repository.location)
        fields["new_contents_bytes"] = JSONValue(uploaded)
        let line: String = """
            backup \(manifest.id.short) is in \(repository.location): \(manifest.summary); \(Printable.size(uploaded)) of contents were new
            """
        // discarded: the backup is stored, and verify reports a conflict too
        let inventory: Inventory? = try? repository.inventory(of: outline.clusterID, after: .max)
        let conflict: String? = inventory?.conflict.map {
            "\($0). This backup is in history \(inventory?.history(of: manifest.id) ?? 0)"
        }
        return BackupReport(
            outline: outline, location: location, size: manifest.size, isComplete: manifest.missingChunks.isEmpty,
            loss: outline.loss(of: manifest.missingChunks), lines: [line], fields: fields, conflict: conflict)
    }

    /// Prunes a cluster's backups if a new one has failed because the repository is full. Otherwise a scheduled job,
    /// which prunes after its backup, would never free space.
    func pruneIfFull(after error: any Error, _ retention: Retention, cluster: String) {
        var isFull: Bool = (error as? BackupFailure)?.isOutOfSpace ?? false
        if let failure = error as? DiskFailure {
            isFull = failure.isOutOfSpace && failure.path.hasPrefix(repository.location)
        }
        guard isFull else { return }
        let outcome: String
        do {
            let own = BackupSelection(cluster: cluster)
            outcome = try repository.prune(retention, of: own, now: Moment.unixMilliseconds).summary(isDryRun: false)
        } catch {
            outcome = "pruning failed: \(error)"
        }
        StandardIO.endProgress()
        Console.complain("\(repository.location) is too full for a new backup; \(outcome)")
    }

    /// Prunes the other backups of the report's cluster.
    func prune(_ retention: Retention, _ report: inout BackupReport) throws {
        defer { StandardIO.endProgress() }
        let own = BackupSelection(cluster: report.outline.clusterID.description)
        let result = try repository.prune(retention, of: own, sparing: written, now: Moment.unixMilliseconds)
        StandardIO.endProgress()
        result.warnOfRemains(own: report.outline.clusterID)
        report.lines.append(result.summary(isDryRun: false))
        report.fields["pruned"] = .object(result.fields)
    }
}
