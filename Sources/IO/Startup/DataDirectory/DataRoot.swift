import Bytes
import Diagnostics
import Glibc
import Storage

/// The value of `--data-dir`, and the places of the nodes' directories that follow from it.
///
/// The default path is under `/tmp`, which the system empties. So its directories are in the user's home, and the path
/// only has links to them. The path is used in place if it is a mount point or the user's own link, or if it outlasts
/// the home, as in a container with a volume at `/tmp`.
public struct DataRoot: Sendable, Equatable {
    public static let defaultPath: String = "/tmp/mcp-v8-sessions"
    /// Relative to the home directory. `XDG_STATE_HOME` is ignored, since MCP clients do not pass it on.
    static let stateFolder: String = ".local/state/raftd"

    let path: String
    public let isDefault: Bool
    let home: String?
    let user: uid_t = geteuid()

    /// - Parameter home: evaluated only for the default path, since the look-up may ask a directory service.
    init(_ path: String, home: @autoclosure () -> String?, defaultPath: String = defaultPath) {
        isDefault =
            path.hasPrefix("/") && path.split(separator: "/").filter { $0 != "." } == defaultPath.split(separator: "/")
        self.path = isDefault ? defaultPath : path
        self.home = isDefault ? home() : nil
    }

    /// With the home directory of this process.
    public init(_ path: String) {
        self.init(path, home: Surroundings.ofThisProcess(readFile: ConfigurationFile.read).home)
    }

    /// The present path of a node's directory, which need not exist. Changes nothing.
    /// - Throws: if two places have data, another home has it, or there is no usable home.
    public func find(_ name: String) throws(StartFailure) -> String {
        if let inPlace = try inPlace(name) { return inPlace }
        try checkOtherHome(name)
        return try outlastsHome(name) ? "\(path)/\(name)" : move(of: name).currentPath()
    }

    /// The final path of a node's directory. Data that is still under the default path moves there first.
    /// - Parameters:
    ///   - lockWaitMilliseconds: the time to wait for a process that still uses that data.
    ///   - report: gets each move, and a link that leads to other data or none.
    func settle(_ name: String, lockWaitMilliseconds: UInt64, report: (Report) -> Void) throws(StartFailure) -> String {
        if let inPlace = try inPlace(name) { return inPlace }
        try checkOtherHome(name)
        func reportLink(besides directory: String) {
            if let warning = strayLink(name, besides: directory) { report(Report(level: .warning, message: warning)) }
        }
        // If the folder cannot be created, another user may just have done so, and its owner is checked again.
        if try outlastsHome(name), try mkdir(path, PrivateFolder.mode) == 0 ? true : outlastsHome(name) {
            let given: String = "\(path)/\(name)"
            reportLink(besides: given)
            removeUnusedLink(name)
            return given
        }
        let move: DirectoryMove = try move(of: name)
        reportLink(besides: move.target)
        try move.run(lockWaitMilliseconds: lockWaitMilliseconds) { report(Report(level: .info, message: $0)) }
        return move.target
    }

    /// The directories of all nodes, and what else lies beside them.
    public var entries: [(name: String, path: String)] {
        let folders: [String?] = !isDefault || isRootInPlace ? [path] : [isTrusted ? path : nil, folderInHome]
        return folders.compactMap(\.self).flatMap { folder in
            // discarded: a folder that cannot be listed is reported when a directory is created in it
            ((try? PrivateFolder.names(in: folder)) ?? []).map { (name: $0, path: NodeDirectory.path($0, in: folder)) }
        }.filter { !isDefault || !Self.isLinkToHome($0.path, $0.name) }
    }

    // MARK: The default path

    var folderInHome: String? { home.map { NodeDirectory.path(Self.stateFolder, in: $0) } }

    var isRootInPlace: Bool {
        guard let status = Self.status(path) else { return false }
        return status.st_mode & S_IFMT == S_IFLNK ? [0, user].contains(status.st_uid) : Mounts.isMountPoint(path)
    }

    /// False if another user could replace what is in the folder.
    var isTrusted: Bool {
        Self.status(path).map { $0.st_mode & S_IFMT == S_IFDIR && [0, user].contains($0.st_uid) } ?? false
    }

    /// - Returns: `nil` if the directory belongs into the home.
    private func inPlace(_ name: String) throws(StartFailure) -> String? {
        let given: String = NodeDirectory.path(name, in: path)
        if !isDefault || isRootInPlace { return given }
        guard let status = Self.status(given) else { return nil }
        guard status.st_mode & S_IFMT == S_IFLNK else { return Mounts.isMountPoint(given) ? given : nil }
        guard isTrusted, status.st_uid == user, !Self.isLinkToHome(given, name) else { return nil }
        guard let resolved = Mounts.resolved(given) else {
            throw StartFailure("\(given) is a link to a missing directory: mount or create that, or remove the link")
        }
        return resolved
    }

    /// True if the directory belongs under the default path, since the home would be lost sooner and has no data.
    /// - Throws: if that is so, but the place is another user's.
    private func outlastsHome(_ name: String) throws(StartFailure) -> Bool {
        let given: String = "\(path)/\(name)"
        guard let folderInHome, Mounts.isEphemeral("\(folderInHome)/\(name)"), !Mounts.isEphemeral(path),
            !DirectoryMove(name: name, from: path, to: folderInHome).hasArrived
        else { return false }
        guard Self.status(path) != nil else { return access(PrivateFolder.parent(of: path), W_OK) == 0 }
        guard isTrusted, Self.status(given).map({ $0.st_uid == user }) ?? (access(path, W_OK) == 0) else {
            throw StartFailure(
                """
                \(Printable.text(folderInHome)) is in memory or in a container's own layer, and \(path) belongs to \
                another user: run raftd as that user, or set --data-dir to a directory on persistent storage
                """)
        }
        return true
    }

    private func move(of name: String) throws(StartFailure) -> DirectoryMove {
        let old: String = "\(path)/\(name)"
        let isOwn: Bool = isTrusted && Self.status(old).map { $0.st_uid == user } ?? true
        // Root may have run in another user's folder. That user could interfere with a move.
        if !isOwn, Self.status(old).map({ $0.st_mode & S_IFMT }) == S_IFDIR, holdsOwnFiles(old) {
            throw StartFailure(
                "\(old) has this user's data in a folder of another user: move it to a directory of your own, and give that as --data-dir"
            )
        }
        return DirectoryMove(name: name, from: isOwn ? path : nil, to: try usableFolder())
    }

    private func holdsOwnFiles(_ folder: String) -> Bool {
        // discarded: a folder that this user cannot list has none of its data
        ((try? PrivateFolder.names(in: folder)) ?? []).contains { Self.status("\(folder)/\($0)")?.st_uid == user }
    }

    private func usableFolder() throws(StartFailure) -> String {
        var status = stat()
        let problem: String
        if let home, let folderInHome, stat(home, &status) == 0, status.st_mode & S_IFMT == S_IFDIR {
            if user == 0, status.st_uid != 0 {
                problem = "\(Printable.text(home)) belongs to user \(status.st_uid), and raftd runs as root"
            } else if access(home, W_OK) == 0 || access(folderInHome, W_OK) == 0 {
                return folderInHome
            } else {
                problem = "\(Printable.text(home)) is not writable"
            }
        } else {
            problem = "this user has no home directory"
        }
        throw StartFailure(
            "the default data directory is ~/\(Self.stateFolder), but \(problem): set --data-dir to a directory on persistent storage"
        )
    }

    /// The status of a name itself, also of a link; `nil` if it is absent or out of this user's reach.
    static func status(_ path: String) -> stat? {
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
    }
}
