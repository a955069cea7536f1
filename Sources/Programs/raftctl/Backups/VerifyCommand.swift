import ArgumentParser
import Backups
import Bytes
import Console
import DataFiles
import Glibc
import Raft
import StateMachine

/// `raftctl verify`: reads backups completely and checks every digest.
struct VerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Reads an entire backup file or repository, and verifies every digest.",
        discussion:
            "It also replays the shipped log from each backup to the next. The result is recorded in the repository if that is writable, for `raftctl health --production`. Exit status 1 if anything is missing or corrupt. Like a node, it needs enough memory for all keys and the entries that are not archived."
    )

    @Argument(
        help:
            "A file from raftctl backup or etcdctl snapshot save; `-` for standard input. Omit it to verify a repository."
    )
    var file: String?

    @Option(help: ArgumentHelp("The directory written by `raftctl backup --contents`.", valueName: "dir"))
    var contents: String?

    @Flag(help: "Accept partial backups, which lack contents that the cluster had lost. Other damage still fails.")
    var allowMissingContents: Bool = false

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var selection: SelectionOptions
    @OptionGroup var memory: MemoryOptions

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output: OutputFormat = .table

    func validate() throws {
        guard try file != nil || repository.location() != nil else { throw ValidationError("give a FILE, or --repo") }
        guard file == nil ? contents == nil : repository.repo == nil && !selection.isGiven else {
            throw ValidationError("FILE and --contents cannot be combined with --repo, --cluster, --backup or --before")
        }
    }

    func run() throws {
        try ToolFailure.reported {
            if let file {
                try verify(try BackupFile(file, contents: contents))
            } else {
                try verify(try repository.open())
            }
        }
    }

    private func verify(_ file: BackupFile) throws {
        if file.needsFolder, output == .table { throw file.folderFailure }
        let damaged: [(chunk: Chunk, damage: String)] = try file.readContents { _, _ in }
        StandardIO.endProgress()
        let outline: SnapshotOutline = file.outline
        let heaps: String = ShownText.count(outline.heapCount, "heap")
        let lacksContents: Bool = !file.suppliesContents && outline.heapCount > 0
        var fields = JSONObject()
        let lost = outline.loss(of: Set(damaged.map(\.chunk.id)))
        let isIntact: Bool = damaged.count == file.missingChunks.count
        let isAccepted: Bool = damaged.isEmpty || isIntact && allowMissingContents
        fields["ok"] = .bool(isAccepted)
        fields["complete"] = .bool(damaged.isEmpty && !lacksContents)
        fields["cluster_id"] = .string(outline.clusterID.description)
        fields["revision"] = JSONValue(outline.revision)
        fields["keys"] = JSONValue(UInt64(outline.keyCount))
        fields["heaps"] = JSONValue(UInt64(outline.heapCount))
        fields["conversations"] = JSONValue(UInt64(outline.sessionCount))
        fields.add(lost)
        fields["damaged"] = .array(damaged.map { .string($0.damage) })
        let intact: String =
            "\(file.name) is intact: \(ShownText.count(outline.keyCount, "key"))\(lacksContents ? "" : " and \(heaps)") at revision \(outline.revision)"
        let lines: [String] =
            (damaged.isEmpty ? [intact] : damaged.map(\.damage)) + [
                "the backup has \(ShownText.count(outline.sessionCount, "conversation"))"
            ]
        Console.say(output == .json ? JSONValue.object(fields).text : lines.joined(separator: "\n"))
        if lacksContents {
            Console.complain(
                "the contents of \(heaps) are not in this backup: if they were saved separately, give --contents DIR")
        }
        guard !damaged.isEmpty else { return }
        let loss =
            "the backup is \(isIntact ? "partial" : "damaged") and lacks \(ShownText.loss(lost))"
        guard isAccepted else { throw file.needsFolder ? file.folderFailure : ToolFailure("\(loss): take a new one") }
        Console.complain(loss)
    }

    private func verify(_ repository: Repository) throws {
        let result: Verification = try repository.verify(selection.selection, within: memory.budget)
        StandardIO.endProgress()
        let report = VerificationReport(result, in: repository.location, acceptsPartial: allowMissingContents)
        Console.say(output == .json ? report.document.text : report.text)
        for id in result.unfinished {
            Console.complain(
                "not verified: \(Folder.backups)/\(id) is missing or empty, so that backup is running or was interrupted"
            )
        }
        do {
            try repository.revokeVerification(of: report.damagedClusters)
            if report.failure == nil, selection.backup == nil, selection.before == nil {
                try repository.recordVerification(of: result.backups.map(\.id), at: Moment.unixMilliseconds)
            }
        } catch {
            // Read-only credentials suffice to verify, and scripts may treat anything on stderr as an error.
            if report.failure != nil || isatty(STDERR_FILENO) == 1 {
                Console.complain("the result could not be recorded for raftctl health --production: \(error)")
            }
        }
        if let failure = report.failure { throw failure }
    }
}
