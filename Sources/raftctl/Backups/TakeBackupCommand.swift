import ArgumentParser
import Backups
import Bytes
import Console
import HTTP
import Raft
import StateMachine

/// `raftctl backup`: saves the cluster's data to a file or a repository.
struct TakeBackupCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Saves a consistent backup of all data to a file or a repository.",
        discussion: """
            The cluster keeps serving. The backup includes the contents of heaps, and every checksum is verified while it is taken. \
            With --keep-last or --keep-days, this cluster's backups in the repository are pruned afterwards. \
            See docs/operations/backup.md.
            """)

    @Argument(help: "The output file, which must not exist; `-` for standard output. Omit it to use a repository.")
    var file: String?

    @Option(
        help: ArgumentHelp(
            "Store heap contents in this directory instead of FILE, one file per chunk. Backups can share the directory.",
            valueName: "dir"))
    var contents: String?

    @Flag(help: "Omit heap contents from FILE.")
    var withoutContents: Bool = false

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var retention: RetentionOptions

    @Option(
        help: ArgumentHelp(
            "Back up only if no scheduled backup is running or has succeeded within this interval, such as 1h. The cluster warns after two intervals without one.",
            valueName: "time"))
    var every: TimeSpan?

    @Flag(help: "Clear the cluster's backup schedule instead of taking a backup.")
    var unschedule: Bool = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        let usesRepository: Bool = repository.repo != nil || retention.retention != nil
        let usesFile: Bool = file != nil || contents != nil || withoutContents
        if unschedule {
            guard !usesRepository, !usesFile, every == nil else {
                throw ValidationError("--unschedule takes no backup options")
            }
            return
        }
        guard try file != nil || repository.location() != nil else { throw ValidationError("give a FILE, or --repo") }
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

    func run(on client: ClusterClient) throws {
        guard !unschedule else {
            let response = try client.send(HTTPClientRequest(.delete, "/v1/backup/schedule"), effect: .once)
            guard response.status != .notFound else {
                throw ToolFailure("the cluster does not support backup schedules: it runs a release before 0.5")
            }
            guard response.status == .ok else { throw ServerError(response).failure }
            return reportDone("the cluster no longer expects scheduled backups")
        }
        let destination: any BackupDestination =
            try file.map { try FileDestination($0, contents: contents, omitsContents: withoutContents) }
            ?? RepositoryDestination(try repository.open(mayCreate: true), retention: retention.retention)
        var hold: BackupHold?
        var warning: String?
        switch try BackupHold.begin(client, interval: every?.seconds) {
        case .held(let held): hold = held
        case .skipped(let reason): return reportSkipped(reason)
        case .unavailable(let reason):
            if let every, try destination.hasBackup(youngerThan: every.seconds, client) {
                return reportSkipped("the repository has a recent backup")
            }
            warning = "the cluster neither protects this backup from garbage collection nor records it: \(reason)"
        }
        let source = BackupSource(client: client) { outline in
            if let warning { Console.complain(warning) }
            if outline.heapCount > 0 { try hold?.narrow(to: outline.revision) }
        }
        var report: BackupReport
        do {
            report = try destination.write(from: source)
        } catch {
            hold?.cancel()
            throw error
        }
        StandardIO.endProgress()
        if report.isComplete {
            hold?.complete(revision: report.outline.revision, size: report.size, location: report.location)
        } else {
            hold?.cancel()
        }
        defer { if file != "-" { report.print(as: cluster.output) } }
        try destination.finish(&report)
    }

    private func reportSkipped(_ reason: String) {
        let document: JSONValue = ["skipped": true, "reason": .string(reason)]
        let line: String = cluster.output == .json ? document.text : "skipped: \(reason)"
        if file == "-" { Console.complain(line) } else { Console.say(line) }
    }
}
