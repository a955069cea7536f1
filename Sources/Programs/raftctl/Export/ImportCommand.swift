import ArgumentParser
import Backups
import Bytes
import Console
import Export

/// `raftctl import`: writes an export to the cluster.
struct ImportCommand: ClusterCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Writes conversations, keys and heaps from JSON Lines to the cluster.",
        discussion: """
            A file is checked before anything is written. Each session log appears whole or not at all, and an \
            interrupted import can be run again. Exit status 2 if nothing matches, 3 if items exist with other \
            contents. See docs/operations/export.md.
            """)

    @Argument(help: "A file in the format of raftctl export; `-` for standard input.")
    var file: String

    @OptionGroup var data: DataSelectionOptions

    @Option(
        help: ArgumentHelp(
            "Put this text before each name. It replaces the text of --prefix or --session. Steps follow their heaps to the new names.",
            valueName: "text"))
    var toPrefix: String?

    @Flag(help: "Replace session logs, keys and heaps that exist.")
    var overwrite: Bool = false

    @Flag(help: "Keep session logs, keys and heaps that exist with other contents, and succeed.")
    var skipExisting: Bool = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard !overwrite || !skipExisting else {
            throw ValidationError("give --overwrite or --skip-existing, not both")
        }
    }

    private var name: String { file == "-" ? "standard input" : file }

    func run(on client: ClusterClient) throws {
        let source = try FileSource.open(file)
        guard toPrefix != nil, !source.isAtStartOfFile else { return try load(source, into: client) }
        // Steps precede their heaps, so it takes a first pass to know which of their names change.
        let staging = try StagingFolder.temporary()
        try withExtendedLifetime(staging) { try load(try FileSource(try staging.copy(source)), into: client) }
    }

    private func load(_ source: FileSource, into client: ClusterClient) throws {
        var renamedHeaps: Set<[UInt8]> = []
        // A pipe is not read ahead: its writer could pause, and so delay records and errors.
        var concurrently: Concurrently?
        if source.isAtStartOfFile {
            concurrently = BackgroundThread.run
            var reader = reader(of: source, "checked")
            do { try reader.check() } catch { throw ToolFailure("nothing was imported from \(name): \(error)") }
            renamedHeaps = reader.renamedHeaps
            try source.rewind()
        }
        var reader = reader(of: source, "read")
        reader.renamedHeaps = renamedHeaps
        let job = Import(
            to: client, existing: overwrite ? .overwrite : skipExisting ? .skip : .report,
            runID: "import-\(Hex.encode(UInt64.random(in: 0 ... .max)))"
        ) { warning in
            StandardIO.endProgress()
            Console.complain(warning)
        }
        job.makeUpload = { try StagedUpload(to: client) }
        do {
            try job.run(&reader, concurrently: concurrently)
        } catch {
            report(job, isComplete: false)
            let line = job.pendingLine.map { ", and lines from \($0) on may be missing" } ?? ""
            Console.complain("the import of \(name) stopped\(line). Run it again after fixing this error:")
            throw error
        }
        let others = job.unchanged + job.differing + job.rejected
        try data.checkMatches(job.imported.items + others, in: name)
        report(job, isComplete: job.rejected == 0 && (job.differing == 0 || skipExisting))
        if !reader.isComplete { Console.complain("\(name) is marked as a partial export: its source had more data") }
        guard job.rejected == 0 else {
            throw ToolFailure(
                "the cluster rejected \(ShownText.count(job.rejected, "item")): fix the causes above, and run the import again"
            )
        }
        guard job.differing == 0 || skipExisting else {
            let advice = overwrite ? "stop its writers, and retry" : "use --overwrite, --skip-existing or --to-prefix"
            throw ToolFailure("existing data differs, and was kept: \(advice)", ToolExit.compareFailed)
        }
    }

    private func reader(of source: FileSource, _ verb: String) -> ExportReader {
        var size: UInt64 = 0
        return ExportReader(data.selection, newPrefix: toPrefix.map { Array($0.utf8) }) {
            let piece = try source.next()
            size += UInt64(piece?.count ?? 0)
            StandardIO.progress("\(Printable.size(size)) \(verb)")
            return piece
        }
    }

    private func report(_ job: Import, isComplete: Bool) {
        StandardIO.endProgress()
        var fields = job.imported.fields
        var line = "imported \(job.imported.text)"
        for (label, count) in [("unchanged", job.unchanged), ("skipped", job.differing), ("rejected", job.rejected)] {
            fields[label] = JSONValue(count)
            if count > 0 { line += "; \(count) \(label)" }
        }
        fields["complete"] = .bool(isComplete)
        Console.say(cluster.output == .json ? JSONValue.object(fields).text : line)
    }
}
