import ArgumentParser
import Backups
import Bytes
import Console
import Export
import Raft
import Replay

/// `raftctl undo`: brings back what some writes have destroyed, while the cluster serves.
struct UndoCommand: ClusterCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "undo", abstract: "Restores the conversations and keys that some revisions deleted or overwrote.",
        discussion: """
            It replays the log from a backup. It never overwrites a later write, skips what was deleted again, and can \
            be repeated. It does not restore heaps, nor changes within job queues unless --prefix begins with queues/. \
            Exit status 2 if the revisions destroyed nothing, 3 if items were \
            written again. See docs/operations/runbook.md.
            """)

    @Argument(
        help: ArgumentHelp(
            "Revisions from raftctl changes, or ranges as FIRST-LAST. A large delete by prefix spans several revisions: give the first to undo all of them.",
            valueName: "revision"))
    var revisions: [RevisionRange]

    @Option(
        help: ArgumentHelp(
            "Restore the items that were written again under other names. With --prefix, this text replaces that prefix in each name. Otherwise it is prepended.",
            valueName: "text"))
    var toPrefix: String?

    @Flag(help: "List what would be restored, without changing anything.")
    var dryRun: Bool = false

    @Flag(
        help:
            "Proceed although a purge was requested since, or the log has a gap. It covers only what happened before undo began."
    )
    var force: Bool = false

    @OptionGroup var options: ChangeOptions
    @OptionGroup var cluster: ClusterOptions

    private var first: LogIndex { revisions.map(\.indexes.lowerBound).min() ?? 1 }

    func validate() throws {
        guard toPrefix != "", toPrefix == nil || toPrefix != options.prefix else {
            throw ValidationError("--to-prefix cannot be empty, or equal to --prefix")
        }
    }

    func run(on client: ClusterClient) throws {
        let accident = Accident(revisions.map(\.indexes), options.filter, copyPrefix: toPrefix.map { Array($0.utf8) })
        var scan = try AccidentScan(accident, in: client)
        let source: ReplaySource = try options.source(from: .revision(first - 1), live: client)
        let reader: LogReader = try replay(accident, from: source)
        func catchUp() throws { try scan.catchUp(with: reader) }
        func obstacle() -> ToolFailure? { scan.obstacle(isForced: force).map { ToolFailure($0) } }
        try catchUp()
        let packs = try BackupPacks(accident.packs) { try source.copy($0, readBy: reader, $1) }
        try catchUp()
        StandardIO.endProgress()
        let undo = Undo(
            accident, in: client, runID: "undo-\(Hex.encode(UInt64.random(in: 0 ... .max)))",
            now: Moment.unixMilliseconds,
            load: packs.load)
        undo.isDryRun = dryRun || obstacle() != nil
        var report = UndoReport(accident, isDryRun: undo.isDryRun, as: cluster.output)
        do {
            try undo.run(catchUp: catchUp) {
                if !undo.isDryRun, let failure = obstacle() { throw failure }
            } report: { item, result in
                report.add(item, result)
            }
        } catch {
            report.print(isComplete: false)
            Console.complain("the undo stopped. Run it again after fixing this error:")
            throw error
        }
        let failure: ToolFailure? = (undo.isDryRun ? obstacle() : nil) ?? report.failure
        report.print(isComplete: failure == nil)
        if let failure { throw failure }
    }

    /// - Returns: the reader of the rest of the log.
    private func replay(_ accident: Accident, from source: ReplaySource) throws -> LogReader {
        let last: LogIndex = revisions.map(\.indexes.upperBound).max() ?? 1
        guard var start = try source.start(before: .revision(first - 1), until: .revision(last)) else {
            throw ToolFailure("undo needs a backup from before revision \(first): \(source.lackOfBackups)")
        }
        let end: LogReader.End = try start.reader.run(accident, on: &start.replay)
        let reached = RestorePoint(start.replay.state)
        guard reached.revision < last else { return start.reader }
        guard case .gap(let reason) = end else {
            throw ToolFailure(
                "revision \(last) does not exist: the cluster is at \(reached.revision). See raftctl changes")
        }
        throw ReplayFailure("cannot replay to revision \(last): \(reason)", last: reached)
    }
}

/// `N` or `FIRST-LAST`.
struct RevisionRange: ExpressibleByArgument {
    let indexes: ClosedRange<LogIndex>

    init?(argument: String) {
        let parts: [Substring] = argument.split(separator: "-", omittingEmptySubsequences: false)
        let numbers: [UInt64] = parts.compactMap { UInt64($0) }
        guard numbers.count == parts.count, numbers.count <= 2, let first = numbers.first, let last = numbers.last,
            1 <= first, first <= last
        else { return nil }
        indexes = first...last
    }
}
