import ArgumentParser
import Backups
import Bytes
import Console
import Export
import Reactor
import Replay

/// `raftctl export`: writes conversations, keys and heaps as JSON Lines.
struct ExportCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Writes conversations, keys and heaps as JSON Lines, from the cluster or a backup.",
        discussion: """
            Each session log is exported as of one revision. Of a damaged backup, the intact data is exported, and the \
            exit status is 1. Exit status 2 if nothing matches. See docs/operations/export.md.
            """)

    @Argument(help: "The output file, which must not exist; `-` for standard output.")
    var file: String = "-"

    @OptionGroup var data: DataSelectionOptions

    @Option(
        name: [.long, .customLong("repo")],
        help: ArgumentHelp(
            "Read a backup instead of the cluster: a file, `-` for standard input, or a repository, by default at its latest moment.",
            valueName: "location"))
    var from: String?

    @Option(
        help: ArgumentHelp("With --from, write the contents of this heap instead of JSON Lines.", valueName: "name"))
    var heap: String?

    @Option(help: ArgumentHelp("The directory written by `raftctl backup --contents`.", valueName: "dir"))
    var contents: String?

    @Flag(help: "With --from, continue with the log that the running cluster still has. Alone, it implies --latest.")
    var live: Bool = false

    @OptionGroup var moment: GoalOptions
    @OptionGroup var memory: MemoryOptions
    @OptionGroup var backup: SelectionOptions
    @OptionGroup var rclone: RcloneOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard from != "" else { throw ValidationError("--from cannot be empty") }
        guard from != nil || heap == nil && contents == nil && !backup.isGiven else {
            throw ValidationError("--heap, --contents, --cluster, --backup and --before need --from")
        }
        guard from != nil || moment.goal == nil && !live else {
            throw ValidationError(
                "--at, --revision, --latest and --live need --from, the backup that the replay begins with")
        }
        guard heap == nil || data.name == nil && data.only == nil else {
            throw ValidationError("--heap cannot be combined with --prefix, --session or --only")
        }
    }

    func run() throws {
        try ToolFailure.reported {
            guard let from else { return try withClient(of: cluster.addresses(), run(on:)) }
            // Temporary files are removed even if the reader of a pipe exits.
            SignalWatcher.ignorePipe()
            let output = try ExportFile(file)
            let location = try BackupLocation(from, contents: contents, rclone)
            if case .file = location {
                guard !backup.isGiven else {
                    throw ValidationError("--cluster, --backup and --before need a repository, and \(from) is none")
                }
                guard live || moment.goal == nil else {
                    throw ValidationError("a backup file has no log: add --live to continue with the cluster's")
                }
            }
            guard live else {
                let source = try ExportedBackup(location, backup.selection, at: moment.goal, memory: memory.budget)
                return try export(source, to: output)
            }
            try withClient(of: cluster.addresses()) { try replay(from: location, live: $0, to: output) }
        }
    }

    private func replay(from location: BackupLocation, live client: ClusterClient, to output: ExportFile) throws {
        let selection: BackupSelection? = backup.isGiven ? backup.selection : nil
        let source = try ReplaySource(
            location, selection: selection, from: moment.goal ?? .latest, live: client, memory: memory.budget)
        try export(.replayed(try ReplayedBackup(at: moment.goal ?? .latest, from: source)), to: output)
    }

    private func export(_ source: ExportedBackup, to output: ExportFile) throws {
        guard let heap else { return try export(source.name, to: output) { try source.export(data.selection, to: $0) } }
        try source.extract(heap: heap, to: output)
        try output.finish()
        if file != "-" { reportDone("\(ShownText.shown(heap)) saved to \(file)") }
    }

    func run(on client: ClusterClient) throws {
        do {
            try export("the cluster", to: try ExportFile(file)) {
                let export = ClusterExport(data.selection, of: client, to: $0)
                try export.run()
                try export.exportFiles(client.downloadFile)
                try export.exportHeaps(client.downloadFile)
            }
        } catch let failure as ExportFailure where failure.isDenial {
            throw ToolFailure(
                "\(failure). Select what the token may read with --prefix, --session or --only", ToolExit.accessDenied)
        }
    }

    private func export(_ source: String, to output: ExportFile, _ read: (ExportWriter) throws -> Void) throws {
        let writer = ExportWriter(output)
        try read(writer)
        let advice = from == nil ? "" : ": check the name, or try an older backup (--before in a repository)"
        if writer.isComplete { try data.checkMatches(writer.totals.items, in: source, advice: advice) }
        if writer.threadMarkers > 0, data.selection.includesSessions,
            !data.selection.includes(session: Array("langgraph/".utf8))
        {
            writer.omit(
                """
                \(ShownText.count(writer.threadMarkers, "LangGraph thread")), since threads are session logs. Export \
                --prefix langgraph/, or give --only keys
                """)
        }
        try writer.finish()
        try output.finish()
        if writer.threadMarkers > 0, !data.selection.includesSessions {
            Console.complain(
                """
                warning: this export misses \(ShownText.count(writer.threadMarkers, "LangGraph thread")), since threads \
                are session logs. To include them, export --prefix langgraph/ without --only
                """)
        }
        var fields = writer.totals.fields
        fields["complete"] = .bool(writer.isComplete)
        let summary = cluster.output == .json ? JSONValue.object(fields).text : "exported \(writer.totals.text)"
        if file == "-" { Console.complain(summary) } else { Console.say(summary) }
        guard !writer.isComplete else { return }
        let remedy: String = writer.lacksHeaps ? ". To export without heaps, give --only sessions,keys" : ""
        throw ToolFailure("the export is partial, but all that it contains is intact\(remedy)")
    }
}
