import ArgumentParser
import Backups
import Bytes
import Console
import HTTP
import StateMachine

/// `raftctl backup`: saves the cluster's data to a file or a repository.
struct TakeBackupCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Saves a consistent backup of all data to a file or a repository.",
        discussion: """
            The cluster keeps serving. The backup includes the contents of heaps, and every checksum is verified while it is taken. \
            If contents are lost, everything else is saved as a partial backup (FILE.incomplete), and the exit status is 1. \
            With --keep-last or --keep-days, this cluster's backups in the repository are pruned afterwards. \
            See docs/operations/backup.md.
            """)

    @Argument(help: "The output file, which must not exist; `-` for standard output. Omit it to use a repository.")
    var file: String?

    @Option(
        help: ArgumentHelp(
            "Store heap contents and archived entries in this directory instead of FILE, one file per chunk. Backups can share the directory.",
            valueName: "dir"))
    var contents: String?

    @Flag(help: "Omit heap contents from FILE. It still has all conversations.")
    var withoutContents: Bool = false

    @Flag(
        help: "Succeed with a partial backup if the cluster has lost the contents of some heaps, or archived entries.")
    var allowMissingContents: Bool = false

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var retention: RetentionOptions

    @Option(
        help: ArgumentHelp(
            "Back up only if no scheduled backup is running or has succeeded within this interval, such as 1h. Each repository counts separately. The cluster warns after two intervals without one.",
            valueName: "time"))
    var every: TimeSpan?

    @Flag(help: "With --every, leave the cluster's schedule and its record of the last backup to another job.")
    var secondary: Bool = false

    @Flag(
        help:
            "Keep running, and ship the log to the repository, so that every moment can be restored. It takes a backup when it needs one, and as --every says. Of several such processes, one is active."
    )
    var follow: Bool = false

    @Option(
        help: ArgumentHelp(
            "With --follow, the time between two uploads, in whole seconds. (default: 5s)", valueName: "time"))
    var interval: TimeSpan?

    /// It names the default.
    @Flag(help: .hidden)
    var sameRepository: Bool = false

    @Flag(help: "Make the cluster stop expecting scheduled and continuous backups, instead of taking a backup.")
    var unschedule: Bool = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        let usesRepository: Bool = repository.repo != nil || retention.retention != nil
        let usesFile: Bool = file != nil || contents != nil || withoutContents
        guard !secondary || every != nil && !usesFile && !follow else {
            throw ValidationError("--secondary needs --every and a repository, and cannot be combined with --follow")
        }
        guard follow || interval == nil else { throw ValidationError("--interval needs --follow") }
        guard !follow || !usesFile && !unschedule else {
            throw ValidationError("--follow needs a repository, and cannot be combined with a FILE or --unschedule")
        }
        guard Shipment.intervalSeconds.contains(interval?.seconds ?? 1) else {
            throw ValidationError("--interval must be 1s to \(Shipment.intervalSeconds.upperBound)s")
        }
        if unschedule {
            guard !usesRepository, !usesFile, every == nil else {
                throw ValidationError("--unschedule takes no backup options")
            }
            return
        }
        guard try file != nil || repository.location() != nil else { throw ValidationError("give a FILE, or --repo") }
        if let file, CommandPath.listVerbs.contains(file) {
            throw ValidationError("to list a repository, run raftctl backups. To write a file, give ./\(file)")
        }
        guard !usesFile || file != nil && !usesRepository else {
            throw ValidationError(
                "FILE, --contents and --without-contents cannot be combined with a repository or its retention")
        }
        guard !withoutContents || contents == nil && every == nil else {
            throw ValidationError("--without-contents cannot be combined with --contents or --every")
        }
        guard (1...366 * 86_400).contains(every?.seconds ?? 1) else {
            throw ValidationError("--every must be 1s to 366d")
        }
    }

    func run() throws {
        let addresses: [Endpoint] = try cluster.addresses()
        try ToolFailure.reported {
            if follow { try ContinuousBackup(self).run() } else { try withClient(of: addresses, run(on:)) }
        }
    }

    func run(on client: ClusterClient) throws {
        guard !unschedule else {
            let response = try client.send(HTTPClientRequest(.delete, "/v1/backup/schedule"), effect: .once)
            guard response.status == .ok else { throw ServerError(response).failure }
            return reportDone("the cluster no longer expects scheduled backups")
        }
        guard let file else {
            return try backUp(to: RepositoryDestination(try repository.open(mayCreate: true)), client)
        }
        let destination = try FileDestination(
            file, contents: contents, omitsContents: withoutContents, acceptsPartial: allowMissingContents)
        let start = try BackupHold.begin(client, interval: every?.seconds)
        if case .skipped(let reason, _) = start { return reportSkipped(reason) }
        let report = try take(destination, after: start, client, meetsSchedule: true)
        if file != "-" { report.print(as: cluster.output) }
        try judge(report)
    }

    /// A copied machine runs a scheduled job unattended, and a later run prunes what an earlier one has kept.
    private var rules: Retention? {
        var rules: Retention? = retention.retention
        if every != nil { rules?.waitsForCopies = true }
        return rules
    }

    private func backUp(to destination: RepositoryDestination, _ client: ClusterClient) throws {
        if let every { destination.warnIfShared(client, interval: every.seconds) }
        var start: BackupHold.Start =
            secondary
            ? .skipped("no backup is due yet", isRunning: false)
            : try BackupHold.begin(client, interval: every?.seconds)
        if case .skipped(let reason, isRunning: true) = start { return reportSkipped(reason) }
        let history: RepositoryDestination.History
        do {
            history = try destination.history(client, interval: every?.seconds)
        } catch {
            start.hold?.cancel()
            throw error
        }
        if case .skipped(let reason, _) = start, !history.hasLostLast, let recent = history.recent,
            !secondary || !destination.isPartial(recent)
        {
            return reportSkipped(reason)
        }
        if let warning = history.warning { Console.complain(warning) }
        if let recent = history.recent, destination.isPartial(recent) {
            // The cluster does not record it, so every run of the timer would store another.
            start.hold?.cancel()
            let reason = "the backup \(recent.short) of this interval is partial"
            guard allowMissingContents else {
                throw ToolFailure("\(reason): see raftctl status. To take another one now, omit --every")
            }
            return reportSkipped(reason)
        }
        if case .unavailable = start, history.recent != nil {
            return reportSkipped("the repository has a recent backup")
        }
        if case .skipped = start { start = try BackupHold.begin(client, interval: nil) }
        var report: BackupReport
        do {
            // If the repository keeps losing backups, the schedule becomes overdue and the cluster reports it.
            report = try take(
                destination, after: start, client, meetsSchedule: !history.hasLostLast, isRecorded: !secondary)
        } catch {
            if let rules, let id = history.cluster { destination.pruneIfFull(after: error, rules, cluster: id) }
            throw error
        }
        report.fields["last_backup_missing"] = .bool(history.hasLostLast)
        let pruning = Result { if let rules { try destination.prune(rules, &report) } }
        report.print(as: cluster.output)
        guard case .failure(let error) = pruning else { return try judge(report) }
        Console.complain("the backup is \(report.isComplete ? "complete" : "stored"), but pruning failed: \(error)")
        try judge(report)
        throw ExitCode.failure
    }

    /// Writes the backup, and releases its hold.
    private func take(
        _ destination: any BackupDestination, after start: BackupHold.Start, _ client: ClusterClient,
        meetsSchedule: Bool, isRecorded: Bool = true
    ) throws -> BackupReport {
        let source = BackupSource(client: client) { outline in
            if case .unavailable(let reason) = start {
                Console.complain(
                    "the cluster neither protects this backup from garbage collection nor records it: \(reason)")
            }
            if outline.heapCount + outline.packCount > 0 { try start.hold?.narrow(to: outline.revision) }
        }
        defer { start.hold?.cancel() }
        let report = try destination.write(from: source)
        StandardIO.endProgress()
        if let conflict = report.conflict { Console.complain(conflict) }
        if report.isComplete, isRecorded {
            start.hold?.complete(
                revision: report.outline.revision, size: report.size, location: report.location,
                hasConflict: report.conflict != nil,
                meetsSchedule: meetsSchedule)
        }
        return report
    }

    /// Reports a partial backup, as an error unless it is accepted.
    private func judge(_ report: BackupReport) throws {
        guard !report.loss.isEmpty else { return }
        let loss =
            "the backup is partial: no reachable member has \(ShownText.loss(report.loss))"
        guard !allowMissingContents else { return Console.complain(loss) }
        throw ToolFailure(
            "\(loss). Everything else was saved. Check raftctl status, or accept the loss with --allow-missing-contents"
        )
    }

    private func reportSkipped(_ reason: String) {
        let document: JSONValue = ["skipped": true, "reason": .string(reason)]
        let line: String = cluster.output == .json ? document.text : "skipped: \(reason)"
        if file == "-" { Console.complain(line) } else { Console.say(line) }
    }
}
