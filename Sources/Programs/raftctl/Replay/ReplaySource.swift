import Backups
import Bytes
import Console
import DataFiles
import Glibc
import Raft
import Replay
import StateMachine

/// The backups and the log of one cluster: in a repository or a file, and on its running nodes.
final class ReplaySource {
    /// A loaded state, and the log after it.
    struct Start {
        var replay: Replay
        let reader: LogReader
        /// `nil` unless the state is from a repository.
        let backup: BackupID?
    }

    private let live: (client: ClusterClient, head: LogHead)?
    private let memory: MemoryBudget
    private let selection: BackupSelection
    private var stored: (repository: Repository, inventory: Inventory)?
    private var file: (path: String, contents: String?)?
    /// Has the copy of standard input, which is read twice.
    private var staging: StagingFolder?

    /// - Parameter selection: `nil` for all backups of the running cluster.
    /// - Parameter goal: the earliest moment that will be needed.
    init(
        _ location: BackupLocation?, selection: BackupSelection?, from goal: ReplayGoal, live client: ClusterClient?,
        memory: MemoryBudget
    )
        throws
    {
        self.memory = memory
        live = try client.map { ($0, try $0.head()) }
        self.selection = selection ?? BackupSelection()
        switch location {
        case nil: break
        case .file("-", let contents):
            let folder = try StagingFolder.temporary()
            staging = folder
            file = (try folder.copy(FileSource()), contents)
        case .file(let path, let contents): file = (path, contents)
        case .repository(let repository):
            let catalog = try repository.catalog()
            if selection == nil, let head = live?.head {
                stored = (repository, try repository.inventory(from: goal, to: head, catalog))
            } else {
                let cluster: ClusterID = try self.selection.newest(of: catalog, in: repository.location).id.cluster
                stored = (repository, try repository.inventory(of: cluster, catalog))
            }
        }
    }

    /// Reads only a repository.
    init(_ repository: Repository, _ inventory: Inventory, _ selection: BackupSelection, memory: MemoryBudget) {
        self.memory = memory
        self.selection = selection
        live = nil
        stored = (repository, inventory)
    }

    var inventory: Inventory? { stored?.inventory }
    /// Oldest first.
    var backups: [StoredBackup] { inventory?.backups(among: selection, live: live?.head) ?? [] }

    /// The reason why ``start(before:until:)`` has found no backup.
    var lackOfBackups: String {
        if let first = backups.first?.id {
            return "the first restorable moment is \(RestorePoint(revision: first.revision, time: first.time))"
        }
        if let location = stored?.repository.location {
            return
                "\(location) has no backup of the running cluster. To read another cluster's, use raftctl export --from without --live"
        }
        return file.map { "\($0.path) is of a later moment" } ?? "give a backup with --from or RAFTCTL_REPO"
    }

    /// Loads the best state that is not after the goal: a backup, or else the empty state of a cluster that still has
    /// its whole log.
    /// - Parameter end: the moment up to which the memory must suffice.
    func start(before goal: ReplayGoal, until end: ReplayGoal) throws -> Start? {
        func precedesGoal(_ start: Start) -> Bool { goal.includes(start.replay.verified) }
        var damage: [DamagedObject] = []
        for backup in try inventory?.bases(for: goal, among: selection, live: live?.head) ?? [] {
            if let start = try Repository.noting(&damage, { try load(backup, until: end) }), precedesGoal(start) {
                for object in damage { Console.complain("\(object), so an older backup is used") }
                return start
            }
        }
        if let start = try loadFile(), precedesGoal(start) { return start }
        guard let head = live?.head, head.firstIndex == 1 else { return try damage.first.map { throw $0 } }
        try memory.check(stateBytes: head.stateBytes)
        let reader = LogReader(of: head.cluster, after: RestorePoint(revision: 0, time: 0), live: live?.client)
        return Start(replay: Replay(from: StateMachine(), within: memory), reader: reader, backup: nil)
    }

    /// Loads the oldest backup that includes an entry.
    func start(including index: LogIndex) throws -> Start? {
        let start = try backups.first { $0.id.revision >= index }.map { try load($0, until: .latest) } ?? loadFile()
        return start?.replay.verified.revision ?? 0 >= index ? start : nil
    }

    /// - Throws: if the backup from which a replay has started was pruned since.
    func checkIsKept(_ backup: BackupID?) throws {
        if let backup { try stored?.repository.checkIsKept(backup) }
    }

    /// Reads the log that the running cluster has, without a state.
    func liveReader() -> LogReader? {
        live.map { LogReader(of: $1.cluster, after: RestorePoint(revision: $1.firstIndex - 1, time: 0), live: $0) }
    }

    /// Calls `body` once for each intact chunk: from the bundles that `reader` has passed, the backups, or the cluster.
    /// - Returns: the reasons why some are missing.
    func copy(_ chunks: Set<Chunk>, readBy reader: LogReader, _ body: (Chunk, [UInt8]) throws -> Void) throws
        -> [String]
    {
        var missing: Set<Chunk> = chunks
        func take(_ chunk: Chunk, _ bytes: [UInt8]?) throws {
            if let bytes, missing.remove(chunk) != nil { try body(chunk, bytes) }
        }
        var damage: [String] = try reader.copy(missing, take).map(\.description)
        if !missing.isEmpty, let repository = stored?.repository {
            damage += try repository.readChunks(try repository.copies(where: missing.contains), take).values.map(
                \.description)
        }
        if !missing.isEmpty, let (path, contents) = file {
            let found = try BackupFile(path, contents: contents, keepsOnlyHeaps: true).readContents(take)
            damage += found.filter { missing.contains($0.chunk) }.map(\.damage)
        }
        if !missing.isEmpty { try live?.client.download(Array(missing), take) }
        guard !missing.isEmpty else { return [] }
        let moment: String? = reader.lastMoment(without: missing).map { "; the last restorable moment before is \($0)" }
        return ["\(ShownText.count(missing.count, "chunk")) cannot be found\(moment ?? "")"] + damage.sorted()
    }

    private func load(_ backup: StoredBackup, until end: ReplayGoal) throws -> Start {
        guard let (repository, inventory) = stored else { invariantFailure("a stored backup has no repository") }
        try memory.check(stateBytes: max(inventory.stateBytes(from: backup, to: end), live?.head.stateBytes ?? 0))
        let state: StateMachine = try repository.state(of: backup.id, backup.manifest)
        let reader = LogReader(after: backup, state, in: repository, inventory, then: live?.client)
        return Start(replay: Replay(from: state, within: memory), reader: reader, backup: backup.id)
    }

    private func loadFile() throws -> Start? {
        guard let (path, contents) = file else { return nil }
        try memory.check(stateBytes: live?.head.stateBytes ?? 0)
        var status = stat()
        // A state takes about half as much again as its snapshot. The file may also have contents.
        if stat(StandardIO.resolved(path), &status) == 0, !memory.admits(stateBytes: UInt64(status.st_size) * 3 / 2) {
            let appended: Int = try BackupFile(path, contents: contents, keepsOnlyHeaps: true).appendedBytes
            try memory.check(stateBytes: UInt64(clamping: status.st_size - appended) * 3 / 2)
        }
        let state: StateMachine = try BackupFile(path, contents: contents).state
        let reader = LogReader(of: state.configuration.clusterID, after: RestorePoint(state), live: live?.client)
        return Start(replay: Replay(from: state, within: memory), reader: reader, backup: nil)
    }
}
