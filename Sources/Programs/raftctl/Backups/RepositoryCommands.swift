import ArgumentParser
import Backups
import Bytes
import Console
import Raft
import Replay

/// `raftctl backups`: lists a repository.
struct ListBackupsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backups", abstract: "Lists the backups in a repository, oldest first within each cluster.")

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var selection: SelectionOptions

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output: OutputFormat = .table

    func run() throws {
        try ToolFailure.reported {
            let repository: Repository = try repository.open()
            let includes: (BackupID) -> Bool = selection.selection.includes
            let catalog = try repository.catalog()
            let inventories: [Inventory] = try repository.inventories(catalog)
            StandardIO.endProgress()
            let unfinished: [BackupID] = catalog.unfinished.filter(includes)
            let backups: [StoredBackup] = catalog.finished.filter { includes($0.id) }
            let periods = inventories.flatMap { inventory in
                inventory.periods(from: selection.selection).map { (inventory.cluster, $0.start, $0.end) }
            }
            let logCount: Int = inventories.count { !$0.log.runs.isEmpty }
            for conflict in inventories.compactMap(\.conflict) { Console.complain(conflict) }
            if output == .json {
                let document: JSONValue = [
                    "repository": .string(repository.location),
                    "backups": .array(backups.map(ListBackupsCommand.document)),
                    "unfinished": .array(unfinished.map { .object($0.fields) }),
                    "restorable": .array(
                        periods.map { ["cluster_id": .string("\($0)"), "from": $1.document, "through": $2.document] }),
                ]
                Console.say(document.text)
            } else {
                let head: [String] = [
                    "BACKUP", "TIME", "CLUSTER", "REVISION", "KEYS", "HEAPS", "SIZE", "CONVERSATIONS", "STATUS",
                    "MEMBERS",
                ]
                Console.say(
                    backups.isEmpty
                        ? "no backups in \(repository.location)"
                        : TextTable([head] + backups.map(ListBackupsCommand.row)).text)
                for (cluster, start, end) in periods {
                    Console.say(
                        "restorable from \(start) through \(end)\(logCount > 1 ? " in cluster \(cluster)" : "")")
                }
                if !unfinished.isEmpty {
                    Console.complain(
                        "not listed: \(ShownText.count(unfinished.count, "backup")), running or interrupted")
                }
            }
            if let corrupt = backups.first(where: { $0.manifest == nil }) {
                throw ToolFailure("\(Folder.backups)/\(corrupt.id) is corrupt or unreadable: run raftctl verify")
            }
        }
    }

    private static func row(_ backup: StoredBackup) -> [String] {
        let id: BackupID = backup.id
        let members: String = backup.manifest?.members.joined(separator: ",") ?? ""
        let sizes: [String]? = backup.manifest.map { ["\($0.keyCount)", "\($0.heapCount)", Printable.size($0.size)] }
        return [id.short, UTCTime.text(milliseconds: id.time), "\(id.cluster)", "\(id.revision)"]
            + (sizes ?? ["-", "-", "-"])
            + [
                backup.manifest?.sessionCount?.description ?? "-", "\(backup.status)",
                ShownText.shown(members.isEmpty ? nil : members),
            ]
    }

    private static func document(_ backup: StoredBackup) -> JSONValue {
        let manifest: BackupManifest? = backup.manifest
        var fields: JSONObject = backup.id.fields
        fields["status"] = .string(backup.status.rawValue)
        fields["members"] = .array((manifest?.members ?? []).map { .string($0) })
        fields["conversations"] = manifest?.sessionCount.map { JSONValue($0) } ?? .null
        fields["keys"] = manifest.map { JSONValue($0.keyCount) } ?? .null
        fields["heaps"] = manifest.map { JSONValue($0.heapCount) } ?? .null
        fields["size"] = manifest.map { JSONValue($0.size) } ?? .null
        return .object(fields)
    }
}

/// `raftctl prune`: applies a retention to a repository.
struct PruneCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "prune",
        abstract: "Removes old backups from a repository, and the chunks and the shipped log that only they need.",
        discussion:
            "Each cluster's newest complete backup is kept, and the newest partial one after it. Safe to run concurrently with backups and other prunes."
    )

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var retention: RetentionOptions

    @Option(help: ArgumentHelp("Only remove backups of the cluster whose ID has this prefix.", valueName: "id"))
    var cluster: String?

    @Option(
        help: ArgumentHelp(
            "Remove all backups of a cluster that no longer exists, even its newest. Give at least 8 digits of its ID.",
            valueName: "id"))
    var removeCluster: String?

    @Option(
        help: ArgumentHelp(
            "Remove the backups and the log that one copy of a cluster has written. raftctl verify lists conflicting histories.",
            valueName: "number"))
    var removeHistory: UInt64?

    @Flag(help: "Report what would be removed, without changing anything.")
    var dryRun: Bool = false

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output: OutputFormat = .table

    func run() throws {
        if removeHistory != nil {
            guard retention.retention == nil, removeCluster == nil else {
                throw ValidationError(
                    "--remove-history cannot be combined with --remove-cluster, --keep-last or --keep-days")
            }
        } else if let removeCluster {
            guard removeCluster.count >= 8, retention.retention == nil, cluster == nil else {
                throw ValidationError(
                    "--remove-cluster needs at least 8 digits, and no --cluster, --keep-last or --keep-days")
            }
        } else if retention.retention == nil {
            throw ValidationError("give --keep-last, --keep-days or both")
        }
        guard cluster != "" else { throw ValidationError("--cluster cannot be empty") }
        try ToolFailure.reported {
            let result: PruneResult = try repository.open().prune(
                retention.retention, of: BackupSelection(cluster: removeCluster ?? cluster), history: removeHistory,
                now: Moment.unixMilliseconds, isDryRun: dryRun)
            StandardIO.endProgress()
            if retention.retention != nil {
                for conflict in result.inventories.compactMap(\.conflict) { Console.complain(conflict) }
                result.warnOfRemains(own: nil)
            }
            var fields: JSONObject = result.fields
            fields["dry_run"] = .bool(dryRun)
            let lines: [String] = result.removed.map {
                "\($0.short)  \(UTCTime.text(milliseconds: $0.time))  cluster \($0.cluster)"
            }
            Console.say(
                output == .json
                    ? JSONValue.object(fields).text
                    : (lines + [result.summary(isDryRun: dryRun)]).joined(separator: "\n"))
        }
    }
}

extension BackupID {
    var fields: JSONObject {
        var fields = JSONObject()
        fields["backup"] = .string(short)
        fields["time"] = .string(UTCTime.text(milliseconds: time))
        fields["cluster_id"] = .string(cluster.description)
        fields["revision"] = JSONValue(revision)
        return fields
    }
}

extension RestorePoint {
    var document: JSONValue { ["time": .string(UTCTime.text(milliseconds: time)), "revision": JSONValue(revision)] }
}

extension BackupManifest {
    var summary: String {
        "\(ShownText.count(keyCount, "key")) and \(ShownText.count(heapCount, "heap")) at revision \(id.revision), \(Printable.size(size))"
    }
}

extension PruneResult {
    var fields: JSONObject {
        var fields = JSONObject()
        fields["kept"] = .array(kept.map { .object($0.fields) })
        fields["removed"] = .array(removed.map { .object($0.fields) })
        fields["protected"] = .array(protected.map { .object($0.fields) })
        fields["removed_chunks"] = JSONValue(UInt64(chunkCount))
        fields["removed_bytes"] = JSONValue(chunkBytes)
        fields["removed_log_objects"] = JSONValue(UInt64(logObjects.count))
        fields["removed_log_bytes"] = JSONValue(logObjects.values.reduce(0, +))
        return fields
    }

    /// Names what the retention has not reached, since an erasure must remove that too.
    func warnOfRemains(own: ClusterID?) {
        for inventory in inventories {
            let histories: [UInt64] = Set(protected.compactMap(inventory.history)).sorted()
            for history in histories where inventory.conflict == nil {
                Console.complain(
                    "history \(history) is not pruned yet, since another copy of the cluster may still be writing. If none is: raftctl prune --remove-history \(history)"
                )
            }
            guard inventories.count > 1, inventory.cluster != own else { continue }
            let count: String = ShownText.count(kept.count { $0.cluster == inventory.cluster }, "backup")
            let last: String =
                inventory.backups.last.map { ", the last of \(UTCTime.text(milliseconds: $0.id.time))" } ?? ""
            Console.complain(
                "cluster \(inventory.cluster) keeps \(count) here\(last). If that cluster no longer exists, as after a restore: raftctl prune --remove-cluster \(inventory.cluster)"
            )
        }
    }

    func summary(isDryRun: Bool) -> String {
        let log: String = logObjects.isEmpty ? "" : ", and \(Printable.size(logObjects.values.reduce(0, +))) of the log"
        return """
            \(isDryRun ? "would remove" : "removed") \(ShownText.count(removed.count, "backup")) and \(ShownText.count(chunkCount, "chunk")) \
            (\(Printable.size(chunkBytes)))\(log); \(kept.count) kept
            """
    }
}
