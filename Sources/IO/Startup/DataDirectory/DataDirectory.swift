public import DataFiles
public import Diagnostics
import Glibc
public import Raft
public import Storage

/// The locked data directory of this process, with a valid `FORMAT`. It stays locked for the lifetime of this object.
public final class DataDirectory {
    /// `cluster-{node-id}` or `sessions` in the ``DataRoot``.
    public let path: String
    /// The directory that the path led to at the start.
    public let root: OpenFile
    /// The contents of `FORMAT` at the start.
    public let format: FormatFile
    /// Warnings about doubtful circumstances, one line each.
    public let warnings: [String]
    /// True if it is in memory, or in a folder that the system may clean up.
    let isTemporary: Bool
    /// As found at the start; `nil` if this node keeps none.
    public let record: MachineRecord?

    private let lock: DirectoryLock

    /// Creates the directory if necessary, locks it, and reads or writes its `FORMAT`.
    /// - Parameters:
    ///   - lockWaitMilliseconds: nil for the default of the mode.
    ///   - report: logs a change under the default path when it happens, since a later step may fail.
    /// - Throws: exit 65 for damage, 1 for everything else.
    public init(
        for options: Options, lockWaitMilliseconds: UInt64? = nil, report: (Report) -> Void = { _ in }
    ) throws(StartFailure) {
        let isMember = options.cluster != nil
        // Another process may briefly test a member's lock; the last standalone node may still be stopping.
        let lockWait: UInt64 = lockWaitMilliseconds ?? (isMember ? 100 : 5000)
        path = try options.dataRoot.settle(options.directoryName, lockWaitMilliseconds: lockWait, report: report)
        let neighbours: [String] = try Self.check(path, options)
        record = options.configurationPath.map(MachineRecord.init).flatMap { $0.exists ? $0 : nil }
        let folder = try DataFolder(making: path)
        root = folder.root
        let alternative =
            isMember
            ? "give this node its own --node-id"
            : "share one node over HTTP: start a single raftd --http-port PORT and point clients at http://HOST:PORT/mcp"
        lock = try DirectoryLock.atStart(
            directory: path, root: folder.root, waitMilliseconds: lockWait,
            remedy: "stop it, or \(alternative)")
        // discarded: this lock only keeps systemd-tmpfiles away, which skips a locked directory
        _ = flock(root.descriptor, LOCK_SH | LOCK_NB)
        let (modes, place) = try DiskFailure.atStart { () throws(DiskFailure) in
            try folder.makeFolders()
            return try (folder.tighten(), folder.placeWarnings(isDefault: options.dataRoot.isDefault))
        }
        isTemporary = !place.isEmpty
        format = try FormatFileStore(directory: path).format(nodeID: options.nodeID)
        try DiskFailure.atStart { [path] () throws(DiskFailure) in try PendingRestore.finish(in: path) }
        let link: String? = options.dataRoot.link(options.directoryName, to: path)
        warnings = folder.ownerWarnings + modes + place + neighbours + [link].compactMap(\.self)
    }

    /// The checks that precede any change of the directory.
    /// - Returns: warnings.
    static func check(_ path: String, _ options: Options) throws(StartFailure) -> [String] {
        try checkRecovery(of: path)
        try FormatFileStore(directory: path).checkHold(at: options.maxFormat, nodeID: options.nodeID)
        guard access("\(path)/\(CopyFile.path)", F_OK) != 0 else {
            throw StartFailure(
                "\(path) is a copy of the directory of a member that was running elsewhere, and its votes could lose acknowledged writes: remove it. To add a node, start it with its own --node-id and --join"
            )
        }
        // discarded: `DataFolder` explains a path that cannot be examined
        guard (try? hasData(at: path)) == false else { return [] }
        try checkNesting(of: path)
        try PendingRestore.check(beside: path, options)
        return try NeighbouringData.check(beside: path, options)
    }

    static func hasData(at path: String) throws(StartFailure) -> Bool {
        try DiskFailure.atStart { () throws(DiskFailure) in try PrivateFolder.exists("\(path)/\(FormatFile.path)") }
    }

    /// Rejects a `--data-dir` that names a node's own directory: the node would start empty inside its data.
    private static func checkNesting(of path: String) throws(StartFailure) {
        let given: String = PrivateFolder.parent(of: path)
        // discarded: `DataFolder` explains a path that cannot be examined
        let exists: (String) -> Bool = { (try? PrivateFolder.exists("\(given)/\($0)")) == true }
        guard exists(FormatFile.path), exists(SegmentedLog.directory) else { return }
        throw StartFailure(
            "\(given) is the directory of one node, and this node would start empty inside it: set --data-dir to \(PrivateFolder.parent(of: given))",
            status: .usage)
    }

    /// Refuses to create a directory while a recovery is unfinished: the node would start empty under a known id.
    private static func checkRecovery(of path: String) throws(StartFailure) {
        let isInterrupted = try DiskFailure.atStart { () throws(DiskFailure) in
            try PrivateFolder.exists(path) ? false : PrivateFolder.exists(NodeDirectory.recoveringPath(of: path))
        }
        guard isInterrupted else { return }
        throw StartFailure("the recovery of \(path) was interrupted: run the same raftd recover again")
    }

    /// The reason to stop when `path` no longer leads to the directory that was opened.
    public static func detachment(of path: String, nodeID: String) -> String {
        """
        \(path) was removed, moved or mounted over. The node stops: start it again once its volume is mounted. If its \
        data is lost, run raftctl replace \(nodeID) first
        """
    }

    /// The node id, and the id of this directory's instance of the node.
    public var identity: Identity { Identity(nodeID: format.nodeID, instance: format.instance) }

    /// The directory's files, for recovery.
    public var image: FileDirectoryImage { FileDirectoryImage(directory: path) }
}
