import DataFiles
import Glibc
import Raft
import Storage

/// Creates the folder of the data directory and checks its owner and permissions.
struct DataFolder {
    let path: String
    /// The open folder. Operations on it are not affected if somebody renames or replaces the path.
    let root: OpenFile
    /// A warning if another user could replace the folder.
    let ownerWarnings: [String]

    /// Creates the folder and its missing parents durably.
    /// - Parameter user: the user of this process.
    /// - Throws: exit 1 if the path is a link, a file or another user's folder, or for a disk failure.
    init(making path: String, as user: uid_t = geteuid()) throws(StartFailure) {
        self.path = path
        let parent = PrivateFolder.parent(of: path)
        // The owner of a parent folder, or of a link to it, can replace this folder at any time.
        let owners = try DiskFailure.atStart { () throws(DiskFailure) in
            try PrivateFolder.makeAll(parent)
            return [
                try Self.status(parent, followsLinks: false).st_uid, try Self.status(parent, followsLinks: true).st_uid,
            ]
        }
        var warnings: [String] = []
        for owner in owners where owner != 0 { warnings += try Self.check(parent, of: owner, for: user) }
        let kind = try DiskFailure.atStart { () throws(DiskFailure) in
            try PrivateFolder.make(path)
            return try Self.status(path, followsLinks: false).st_mode & S_IFMT
        }
        guard kind == S_IFDIR else {
            let what = kind == S_IFLNK ? "a symbolic link" : "not a directory"
            throw StartFailure("\(path) is \(what): remove it, or choose another --data-dir")
        }
        let root = try DiskFailure.atStart { () throws(DiskFailure) in
            try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        }
        self.root = root
        let owner = try DiskFailure.atStart { () throws(DiskFailure) in try root.status(fullPath: path).st_uid }
        ownerWarnings = Array((warnings + (try Self.check(path, of: owner, for: user))).prefix(1))
    }

    /// Removes the permissions of other users.
    /// - Returns: a warning if they had any.
    func tighten() throws(DiskFailure) -> [String] {
        let mode = try root.status(fullPath: path).st_mode & 0o7777
        guard mode & 0o077 != 0 else { return [] }
        guard fchmod(root.descriptor, PrivateFolder.mode) == 0 else {
            throw DiskFailure(operation: "change the mode of", path: path, code: errno)
        }
        return ["\(path) was accessible to other users (mode \(String(mode, radix: 8))); changed its mode to 700"]
    }

    /// Creates the folders for the log, the snapshots and the contents of heaps.
    func makeFolders() throws(DiskFailure) {
        for name in [SegmentedLog.directory, SnapshotFile.directory, ChunkFile.directory] {
            try PrivateFolder.make("\(path)/\(name)")
        }
    }

    // MARK: - Looking

    private static func status(_ path: String, followsLinks: Bool) throws(DiskFailure) -> stat {
        var status = stat()
        guard fstatat(AT_FDCWD, path, &status, followsLinks ? 0 : AT_SYMLINK_NOFOLLOW) == 0 else {
            throw DiskFailure(operation: "stat", path: path, code: errno)
        }
        return status
    }

    /// Only root accepts another user's folder, which is common in containers.
    /// - Returns: a warning in that case.
    /// - Throws: if the folder belongs to another user.
    private static func check(_ path: String, of owner: uid_t, for user: uid_t) throws(StartFailure) -> [String] {
        guard owner != user else { return [] }
        guard user != 0 else {
            return [
                "\(path) belongs to user \(owner), who can modify the files that raftd stores there as root: run raftd as that user, or make root the owner of the directory"
            ]
        }
        throw StartFailure(
            "\(path) belongs to user \(owner), but raftd runs as \(user): run it as that user, or choose another --data-dir"
        )
    }
}
