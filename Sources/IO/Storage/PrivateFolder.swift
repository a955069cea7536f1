import CLinux
public import Glibc

/// Folders that only their owner can access.
public enum PrivateFolder {
    /// The mode of every folder that is made here.
    public static let mode: mode_t = 0o700

    /// Makes a folder unless it is there, and makes its name durable.
    public static func make(_ path: String) throws(DiskFailure) {
        guard mkdir(path, mode) == 0 else {
            if errno == EEXIST { return }
            throw DiskFailure(operation: "create directory", path: path, code: errno)
        }
        try sync(parent(of: path))
    }

    /// Makes a folder and those above it, as far as they are missing.
    public static func makeAll(_ path: String) throws(DiskFailure) {
        var made = path.hasPrefix("/") ? "" : "."
        for part in path.split(separator: "/") {
            made += "/\(part)"
            try make(made)
        }
    }

    /// Gives a folder another name beside the old one, durably.
    /// - Throws: also when `to` is there and not an empty folder.
    public static func rename(_ from: String, to: String) throws(DiskFailure) {
        guard Glibc.rename(from, to) == 0 else {
            throw DiskFailure(operation: "rename to \(to):", path: from, code: errno)
        }
        try sync(parent(of: to))
    }

    /// Removes a folder of files and of folders of files, such as a data directory.
    public static func remove(_ path: String) throws(DiskFailure) {
        try clear(path)
        guard rmdir(path) == 0 else { throw DiskFailure(operation: "remove", path: path, code: errno) }
    }

    /// Removes everything in a folder, or the entries with the selected names.
    public static func clear(_ path: String, where isSelected: (String) -> Bool = { _ in true }) throws(DiskFailure) {
        for name in try FolderListing.names(in: path) where isSelected(name) {
            let child = "\(path)/\(name)"
            if unlink(child) == 0 { continue }
            guard errno == EISDIR else { throw DiskFailure(operation: "remove", path: child, code: errno) }
            try remove(child)
        }
    }

    /// Gives a folder with everything in it to the owner of the folder that holds it, if this process may: what root makes for a service that
    /// runs as somebody else must be the service's.
    public static func giveToOwnerOfParent(_ path: String) throws(DiskFailure) {
        guard geteuid() == 0 else { return }
        let folder = parent(of: path)
        let holder = try OpenFile(folder, fullPath: folder, flags: O_RDONLY | O_DIRECTORY)
        let name = String(path.split(separator: "/").last ?? "")
        try give(name, in: holder, to: try holder.status(fullPath: folder), fullPath: path)
    }

    /// A folder goes last, and no link is followed: its new owner could put one to any file into it meanwhile.
    private static func give(
        _ name: String, in folder: OpenFile, to owner: stat, fullPath: String
    ) throws(DiskFailure) {
        var status = stat()
        guard fstatat(folder.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            throw DiskFailure(operation: "stat", path: fullPath, code: errno)
        }
        let result: Int32
        if status.st_mode & S_IFMT == S_IFDIR {
            let child = try OpenFile(
                name, in: folder, fullPath: fullPath, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
            for name in try FolderListing.names(in: "/proc/self/fd/\(child.descriptor)") {
                try give(name, in: child, to: owner, fullPath: "\(fullPath)/\(name)")
            }
            result = fchown(child.descriptor, owner.st_uid, owner.st_gid)
        } else {
            result = fchownat(folder.descriptor, name, owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW)
        }
        guard result == 0 else { throw DiskFailure(operation: "change the owner of", path: fullPath, code: errno) }
    }

    /// True if there is anything of this name, a link included.
    public static func exists(_ path: String) throws(DiskFailure) -> Bool {
        var status = stat()
        if lstat(path, &status) == 0 { return true }
        guard errno == ENOENT else { throw DiskFailure(operation: "stat", path: path, code: errno) }
        return false
    }

    /// The folder that holds `path`.
    public static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// The names in a folder, sorted.
    public static func names(in path: String) throws(DiskFailure) -> [String] { try FolderListing.names(in: path) }

    /// Makes all files on the folder's file system durable. For many files this is much faster than an fsync of each.
    public static func syncFileSystem(of path: String) throws(DiskFailure) {
        let folder = try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY)
        let code: Int32 = withExtendedLifetime(folder) { writeback_file_system(folder.descriptor) }
        guard code == 0 else { throw DiskFailure(operation: "sync the file system of", path: path, code: code) }
    }

    /// Makes the names in a folder durable.
    public static func sync(_ path: String) throws(DiskFailure) {
        let folder = try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY)
        let code: Int32 = withExtendedLifetime(folder) { fsync(folder.descriptor) == 0 ? 0 : errno }
        // Some network shares, which may hold backups, cannot fsync a directory.
        if code == EINVAL { return try syncFileSystem(of: path) }
        guard code == 0 else { throw DiskFailure(operation: "sync directory", path: path, code: code) }
    }
}
