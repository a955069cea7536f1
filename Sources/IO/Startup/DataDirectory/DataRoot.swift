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
    private let user: uid_t = geteuid()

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
            // discarded: `DataFolder` rejects a link that is left
            if linkedDirectory(name) != nil { _ = unlink(given) }
            return given
        }
        let move: DirectoryMove = try move(of: name)
        reportLink(besides: move.target)
        try move.run(lockWaitMilliseconds: lockWaitMilliseconds) { report(Report(level: .info, message: $0)) }
        return move.target
    }

    /// A warning if raftd's own link for a node leads to a missing directory, or to data that is not in `directory`.
    func strayLink(_ name: String, besides directory: String) -> String? {
        guard isDefault, !isRootInPlace, let linked = linkedDirectory(name) else { return nil }
        let link: String = "\(path)/\(name) leads to \(Printable.text(linked))"
        guard let resolved = Mounts.resolved(linked) else {
            return "\(link), which no longer exists. Unless it was moved or removed on purpose, its data is lost"
        }
        guard DirectoryMove.hasData(resolved), resolved != Mounts.resolved(directory) else { return nil }
        return "\(link), which has other data than \(Printable.text(directory)). This node uses the latter"
    }

    /// Makes the default path lead to a directory in the home.
    /// - Returns: the reason if that is impossible. The node works without the link.
    func link(_ name: String, to directory: String) -> String? {
        let link: String = "\(path)/\(name)"
        guard isDefault, directory == folderInHome.map({ "\($0)/\(name)" }), Self.target(of: link) != directory else {
            return nil
        }
        // discarded: the link then fails, with the reason
        _ = mkdir(path, PrivateFolder.mode)
        guard isTrusted else { return "\(link) is not linked to \(directory), since \(path) is not this user's" }
        // discarded: as above. Only a link to another home, or an empty folder, is removed
        _ = Self.target(of: link) == nil ? rmdir(link) : unlink(link)
        guard symlink(directory, link) != 0 else { return nil }
        return DiskFailure(operation: "link \(directory) as", path: link, code: errno).description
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

    private var folderInHome: String? { home.map { NodeDirectory.path(Self.stateFolder, in: $0) } }

    private var isRootInPlace: Bool {
        guard let status = Self.status(path) else { return false }
        return status.st_mode & S_IFMT == S_IFLNK ? [0, user].contains(status.st_uid) : Mounts.isMountPoint(path)
    }

    /// False if another user could replace what is in the folder.
    private var isTrusted: Bool {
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
        guard Self.status(path) == nil || isTrusted, Self.status(given)?.st_uid ?? user == user else {
            throw StartFailure(
                """
                \(Printable.text(folderInHome)) is in memory or in a container's own layer, and \(given) belongs to \
                another user: run raftd as that user, or set --data-dir to a directory on persistent storage
                """)
        }
        return true
    }

    /// The directory in a home to which this user's raftd has linked the default path.
    private func linkedDirectory(_ name: String) -> String? {
        let link: String = "\(path)/\(name)"
        guard isTrusted, Self.status(link)?.st_uid == user, Self.isLinkToHome(link, name) else { return nil }
        return Self.target(of: link)
    }

    /// - Throws: if the link leads to a home that has data or cannot be read, and this home has none.
    private func checkOtherHome(_ name: String) throws(StartFailure) {
        func hasData(_ folder: String) -> Bool { DirectoryMove(name: name, from: nil, to: folder).hasArrived }
        guard let linked = linkedDirectory(name), case let other = PrivateFolder.parent(of: linked),
            other != folderInHome, folderInHome.map(hasData) != true,
            hasData(other) || access(linked, F_OK) != 0 && errno == EACCES
        else { return }
        let own: String = folderInHome.map { Printable.text("\($0)/\(name)") } ?? "this user's home"
        throw StartFailure(
            """
            \(path)/\(name) leads to this node's data in \(Printable.text(linked)), but with the present HOME the \
            node would start empty in \(own). To use that data, give --data-dir \(Printable.text(other)). To start \
            empty, remove the link
            """)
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

    /// True for a link that raftd has made, for any home directory.
    private static func isLinkToHome(_ link: String, _ name: String) -> Bool {
        target(of: link)?.hasSuffix("/\(stateFolder)/\(name)") == true
    }

    private static func target(of link: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count: Int = readlink(link, &buffer, buffer.count)
        return count < 0 ? nil : String(decoding: buffer[..<count], as: UTF8.self)
    }

    /// The status of a name itself, also of a link; `nil` if it is absent or out of this user's reach.
    static func status(_ path: String) -> stat? {
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
    }
}
