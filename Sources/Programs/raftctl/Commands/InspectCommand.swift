import ArgumentParser
import Bytes
import Console
import EtcdImport
import Glibc
import Raft
import Startup
import StateMachine

/// `raftctl inspect`: shows the contents of a data directory, offline.
struct InspectCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inspect", abstract: "Shows the contents of a data directory, without a running node.",
        discussion: """
            DIR is a node's directory (…/cluster-ID), or its --data-dir if that contains only one node. Stop the node \
            first, or the end of the log may appear torn. A corrupt directory is shown as far as it can be verified. \
            Exit status 1 if verification fails.

            For an etcd file, it shows the applied index. Import the member with the highest one.
            """)

    @Argument(help: "The directory.", transform: StandardIO.resolved)
    var dir: String = DataRoot.defaultPath

    @Option(help: ArgumentHelp("Also show this range of log entries.", valueName: "from..to"))
    var entries: EntryRange?

    @Option(
        help: ArgumentHelp(
            "Also show the keys with this prefix, and their values; \"\" for all.", valueName: "prefix"))
    var data: String?

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output = OutputFormat.table

    func run() throws {
        try ToolFailure.reported {
            if let file = try EtcdFile(dir) { return try file.withDatabase(report) }
            var status = stat()
            if stat(dir, &status) == 0, status.st_mode & S_IFMT == S_IFREG {
                throw ToolFailure("\(dir) is a file, not a data directory: to check a backup, run raftctl verify")
            }
            var directory = try DirectoryInspection(dir)
            let snapshots = SnapshotInspection.all(in: directory.image)
            var applied = AppliedData(snapshots.last { $0.machine != nil }?.machine ?? StateMachine())
            var log = LogInspection(directory.image)
            var listed: [(entry: LogEntry, isCommitted: Bool)] = []
            log.readEntries { batch, commitIndex in
                applied.add(batch, commitIndex: commitIndex)
                if let first = batch.first { listed.removeAll { $0.entry.index >= first.index } }
                listed += batch.filter { entries?.contains($0.index) ?? false }.map { ($0, false) }
            }
            for place in listed.indices { listed[place].isCommitted = listed[place].entry.index <= log.commitIndex }
            directory.damages += snapshots.compactMap(\.damage) + log.damages + applied.damages
            directory.checkPacks(of: applied.machine)
            let report = InspectionReport(
                directory: directory, snapshots: snapshots, log: log, applied: applied,
                entries: entries == nil ? nil : listed,
                dataPrefix: data)
            Console.say(output == .json ? report.json : report.text)
            if !directory.damages.isEmpty { throw ExitCode.failure }
        }
    }

    private func report(_ database: EtcdDatabase) {
        var object: JSONObject = JSONObject()
        object["etcd_applied_index"] = JSONValue(database.appliedIndex)
        Console.say(output == .json ? JSONValue.object(object).text : "etcd's applied index: \(database.appliedIndex)")
    }
}

/// A range of log indexes: `from..to`, either of which may be omitted, or one index.
struct EntryRange: ExpressibleByArgument {
    let from: LogIndex
    let to: LogIndex

    init?(argument: String) {
        guard let dots = argument.firstRange(of: "..") else {
            guard let index = LogIndex(argument) else { return nil }
            (from, to) = (index, index)
            return
        }
        let (first, last) = (argument[..<dots.lowerBound], argument[dots.upperBound...])
        guard let from = first.isEmpty ? 0 : LogIndex(first), let to = last.isEmpty ? .max : LogIndex(last) else {
            return nil
        }
        (self.from, self.to) = (from, to)
    }

    func contains(_ index: LogIndex) -> Bool { from <= index && index <= to }
}
