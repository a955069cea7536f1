import ArgumentParser
import Backups
import Bytes
import Console
import DataFiles
import Glibc
import HTTP
import Raft
import Replay
import Startup
import StateMachine
import Storage

/// `raftctl restore`: creates the data directory of a new cluster's first node from a backup.
struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Creates the data directory of a new cluster's first node from a backup.",
        usage: "raftctl restore <file> <dir> [<options>]\nraftctl restore --repo <location> <dir> [<options>]",
        discussion: """
            From a repository, restores the newest backup, and replays the log of raftctl backup --follow. --at and \
            --revision choose an earlier moment, and --backup and --before a backup without its log. The tokens are always \
            the repository's newest. Restore on one machine only, and \
            start raftd there on DIR with the same --node-id and --advertise-addr. Start the other nodes with --join \
            and empty data directories: restoring on each node would create separate clusters. Nodes of the old \
            cluster cannot rejoin.

            The file can also be a snapshot of etcd 3.4 to 3.6, or the file member/snap/db of a stopped member. Its \
            keys, revisions, leases and history are imported.
            """)

    /// Keeps revisions far below 2^53, which JavaScript clients need.
    private static let revisionBumps: ClosedRange<UInt64> = 0...1_000_000_000_000

    @Argument(
        help: ArgumentHelp(
            "The backup file (`-` for standard input; omit it for a repository), then the new node's --data-dir, which must not contain data for this node ID.",
            valueName: "path"))
    var paths: [String]

    @Option(help: ArgumentHelp("The directory written by `raftctl backup --contents`.", valueName: "dir"))
    var contents: String?

    @OptionGroup var repository: RepositoryOptions
    @OptionGroup var selection: SelectionOptions
    @OptionGroup var moment: GoalOptions
    @OptionGroup var memory: MemoryOptions

    @Flag(
        help:
            "Restore even if contents of heaps or archived entries are corrupt or not in the backup. They are unreadable until they are rewritten."
    )
    var allowMissingContents: Bool = false

    @Option(
        help: ArgumentHelp(
            "Continue at least this far above the last revision in the backup or its log. By default, revisions continue at the microseconds since 2026. For an etcd file the default is 1,000,000,000, unless its WAL shows that it has all writes; give 0 if you know that it has.",
            valueName: "n"))
    var bumpRevision: UInt64?

    @Option(help: "The new node's ID.")
    var nodeID = "node1"

    @Option(
        help: ArgumentHelp(
            "The new node's advertised cluster address; by default the node ID and --cluster-port.",
            valueName: "host:port"))
    var advertiseAddr: String?

    @Option(help: ArgumentHelp("The new node's cluster port, if --advertise-addr is omitted.", valueName: "port"))
    var clusterPort: UInt16?

    @Option(name: OutputFormat.names, help: OutputFormat.help)
    var output = OutputFormat.table

    @OptionGroup(title: "Importing an etcd file") var importing: ImportOptions

    func validate() throws {
        guard try paths.count == 2 || paths.count == 1 && repository.location() != nil else {
            throw ValidationError("give a backup file and a directory, or --repo and a directory")
        }
        guard paths.count == 1 ? contents == nil : repository.repo == nil && !selection.isGiven else {
            throw ValidationError(
                "a backup file and --contents cannot be combined with --repo, --cluster, --backup or --before")
        }
        guard paths.count == 1 || moment.goal == nil else {
            throw ValidationError("--at, --revision and --latest need a repository: a backup file has no log")
        }
        guard NodeName.isValid(nodeID) else {
            throw ValidationError("--node-id `\(nodeID)` is not a valid node ID: use \(NodeName.rule)")
        }
        guard importing.dryRun || HostPort(address) != nil else {
            throw ValidationError("give --advertise-addr host:port, or --cluster-port for \(nodeID):port")
        }
        guard RestoreCommand.revisionBumps.contains(bumpRevision ?? 1) else {
            throw ValidationError("--bump-revision must be 0 to \(RestoreCommand.revisionBumps.upperBound)")
        }
    }

    private var address: String { advertiseAddr ?? clusterPort.map { "\(nodeID):\($0)" } ?? "" }
    /// The folder in which a node with that `--data-dir` looks for its directory.
    private var dir: String {
        let given: String = StandardIO.resolved(paths[paths.count - 1])
        let root: DataRoot = DataRoot(given)
        let name: String = NodeDirectory.name(memberID: nodeID)
        // discarded: the node reports why it cannot use its home directory
        guard root.isDefault, let found = try? root.find(name), found.hasSuffix("/\(name)") else { return given }
        return PrivateFolder.parent(of: found)
    }
    private var unfinished: String { "\(dir)/\(NodeDirectory.restoringPrefix)\(nodeID)" }
    private var path: String { "\(dir)/\(NodeDirectory.name(memberID: nodeID))" }

    func run() throws {
        try ToolFailure.reported {
            try checkIsNew()
            // Before anything can fail: its presence stops a node from starting empty here.
            if StandardIO.exists(dir), !importing.dryRun { try PrivateFolder.make(unfinished) }
            if paths.count == 2, paths[0] != "-", let file = try EtcdFile(StandardIO.resolved(paths[0])) {
                return try importEtcd(file)
            }
            guard !importing.isGiven else {
                throw ToolFailure(
                    "\(paths.count == 2 ? paths[0] : "a repository") is not a regular file in etcd's format, which --dry-run, --authentication and the size limits require"
                )
            }
            try restore()
        }
    }

    private func restore() throws {
        let (source, stored) = try openSource()
        var state: StateMachine = source.state
        var last: LogIndex = state.lastApplied
        if let stored {
            last = stored.inventory.backups.reduce(max(last, stored.inventory.highestIndex)) { max($0, $1.id.revision) }
            if let tokens = try stored.laterTokens(than: source) {
                state.adopt(tokens)
                last = max(last, tokens.lastIndex)
            }
        }
        let cluster = SuccessorCluster(
            of: nodeID, at: address, continuing: state, after: LogPosition(index: last, term: state.position.term),
            revisionBump: bumpRevision.map { max($0, 1) })
        report(cluster, source, loss: try write(cluster, from: source))
    }

    private func importEtcd(_ file: EtcdFile) throws {
        let source: EtcdSource = try EtcdSource(file, options: importing, revisionBump: bumpRevision)
        guard !importing.dryRun else { return source.report(nil, as: output) }
        let cluster: SuccessorCluster = SuccessorCluster(
            of: nodeID, at: address, continuing: source.state, after: source.state.position, keepsEtcdHistory: true)
        _ = try write(cluster, from: source)
        source.report((path, cluster.clusterID, nodeID, address), as: output)
    }

    private func checkIsNew() throws {
        DataRoot(dir).removeUnusedLink(NodeDirectory.name(memberID: nodeID))
        if try PrivateFolder.exists(path) {
            throw ToolFailure("\(path) already exists: move it, or choose another directory")
        }
    }

    private func openSource() throws -> (any RestoreSource, RepositoryMoment?) {
        guard paths.count == 1 else {
            let file = try BackupFile(paths[0], contents: contents)
            guard !file.needsFolder || allowMissingContents else { throw file.folderFailure }
            return (file, nil)
        }
        let repository: Repository = try repository.open()
        let stored = try RepositoryMoment(of: repository, selection.selection, at: moment.goal, memory: memory.budget)
        return switch stored.source {
        case .replayed(let replayed): (replayed, stored)
        case .backup(let backup): (try RepositoryBackup(backup, in: repository, salvages: allowMissingContents), stored)
        }
    }

    /// After a failure only the empty directory `unfinished` remains.
    /// - Returns: the data that is not restored.
    private func write(_ cluster: SuccessorCluster, from source: any RestoreSource) throws -> ContentsLoss {
        try PrivateFolder.makeAll(dir)
        // Restores into one directory take turns.
        let lock: OpenFile = try OpenFile(dir, fullPath: dir, flags: O_RDONLY | O_DIRECTORY)
        flock(lock.descriptor, LOCK_EX)
        defer { withExtendedLifetime(lock) {} }
        try checkIsNew()
        do {
            let loss: ContentsLoss = try fill(try SuccessorCluster.prepare(unfinished), from: source)
            try NewFile.write([], to: "\(unfinished)/\(NodeDirectory.restoreMarker)")
            try cluster.finish(unfinished)
            try PrivateFolder.rename(unfinished, to: path)
            return loss
        } catch {
            // discarded: the first error says more
            try? PrivateFolder.clear(unfinished)
            throw error
        }
    }

    /// - Returns: the data that is not restored.
    private func fill(_ folder: ChunkFolder, from source: any RestoreSource) throws -> ContentsLoss {
        let outline = SnapshotOutline(source.state)
        var missing: Set<Chunk.ID> = Set(outline.chunks().map(\.id))
        let damage: [String] = try source.copyContents { chunk, bytes in
            try folder.writeDurably(bytes, as: chunk)
            missing.remove(chunk.id)
        }
        try folder.sync()
        StandardIO.endProgress()
        for line in damage.prefix(10) { Console.complain(line) }
        if damage.count > 10 { Console.complain("and \(damage.count - 10) more: list them with raftctl verify") }
        let loss = outline.loss(of: missing)
        guard allowMissingContents || missing.isEmpty || source.suppliesContents else {
            throw ToolFailure(
                "nothing was restored: the backup was saved without \(ShownText.loss(loss)). Give --contents DIR or a complete backup, or restore the rest with --allow-missing-contents"
            )
        }
        guard allowMissingContents || damage.isEmpty && missing.isEmpty else {
            let lack = missing.isEmpty ? "" : " and lacks \(ShownText.loss(loss))"
            throw ToolFailure(
                "nothing was restored: the backup is damaged\(lack). Use another backup, or restore what is intact with --allow-missing-contents"
            )
        }
        if !missing.isEmpty {
            let reason: String =
                source.suppliesContents
                ? "the backup is damaged" : "they are not in the backup, and --contents DIR was not given"
            Console.complain(
                "\(ShownText.loss(loss)) are not restored: \(reason). Their files can be copied into \(path)/contents later"
            )
        }
        return loss
    }

    private func report(_ cluster: SuccessorCluster, _ source: any RestoreSource, loss: ContentsLoss) {
        let backup: StateMachine = source.state
        let conversations: Int = SnapshotOutline(backup).sessionCount
        let replayed: RestorePoint? = (source as? ReplayedBackup)?.point
        switch output {
        case .table:
            if let id = source.id {
                let log: String = replayed.map { ", and the log up to \($0)" } ?? ""
                Console.say("restored backup \(id.short) taken at \(UTCTime.text(milliseconds: id.time))\(log)")
            }
            Console.say(
                "\(ShownText.count(backup.count, "key")) of revision \(backup.lastApplied) \(backup.count == 1 ? "is" : "are") in \(path), cluster \(cluster.clusterID)"
            )
            Console.say(
                "revisions go on after \(cluster.position.index); start raftd with --node-id \(nodeID) --advertise-addr \(address)"
            )
            // Scripts of earlier releases read the exact lines of a restore from a file.
            if source.id != nil || isatty(STDOUT_FILENO) == 1 {
                Console.say("restored \(ShownText.count(conversations, "conversation"))")
            }
            // For people only: programs read the lines above.
            if isatty(STDERR_FILENO) == 1 {
                Console.complain(
                    "do not restore on any other node: start the other nodes on empty directories, with --join \(address)"
                )
            }
        case .json:
            var object = JSONObject()
            object["path"] = .string(path)
            object["cluster_id"] = .string(cluster.clusterID.description)
            object["keys"] = JSONValue(UInt64(backup.count))
            object["revision"] = JSONValue(cluster.position.index)
            object["heaps"] = JSONValue(UInt64(backup.contents.heapCount))
            object["incomplete_heaps"] = JSONValue(UInt64(loss.heaps.count))
            object.add(loss)
            object["conversations"] = JSONValue(UInt64(conversations))
            object["source"] = source.id.map { .object($0.fields) }
            object["replayed_to"] = replayed?.document
            Console.say(JSONValue.object(object).text)
        }
    }
}
