import Glibc
public import Raft

/// A data directory on the disk, as recovery and the readers of old entries see it. Every read opens the file anew: names may
/// change in between.
public struct FileDirectoryImage: DirectoryImage, Sendable {
    public let directory: String

    public init(directory: String) {
        self.directory = directory
    }

    public func names(in path: String) throws(DiskReadFailure) -> [String] {
        do throws(DiskFailure) {
            return try FolderListing.names(in: fullPath(path))
        } catch {
            if error.code == ENOENT { return [] }
            throw error.readFailure
        }
    }

    public func size(of path: String) throws(DiskReadFailure) -> UInt64? {
        var status = stat()
        guard lstat(fullPath(path), &status) == 0 else {
            if errno == ENOENT { return nil }
            throw failure("stat", path)
        }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw DiskReadFailure(path: fullPath(path), reason: "it is not a regular file")
        }
        return UInt64(status.st_size)
    }

    public func read(_ path: String, offset: UInt64, count: Int) throws(DiskReadFailure) -> [UInt8] {
        do throws(DiskFailure) {
            let file = try OpenFile(fullPath(path), fullPath: fullPath(path), flags: O_RDONLY | O_NOFOLLOW)
            return try FileReader.bytes(of: file, offset: offset, count: count, path: fullPath(path))
        } catch {
            throw error.readFailure
        }
    }

    private func fullPath(_ path: String) -> String { path.isEmpty ? directory : "\(directory)/\(path)" }

    /// The failure that `errno` tells of.
    private func failure(_ operation: String, _ path: String) -> DiskReadFailure {
        DiskFailure(operation: operation, path: fullPath(path), code: errno).readFailure
    }
}

/// The contents of a folder.
enum FolderListing {
    /// The names, sorted, without `.` and `..`.
    static func names(in path: String) throws(DiskFailure) -> [String] {
        guard let stream = opendir(path) else { throw DiskFailure(operation: "list", path: path, code: errno) }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else { break }
            let name = withUnsafePointer(to: &entry.pointee.d_name) { tuple in
                tuple.withMemoryRebound(to: CChar.self, capacity: MemoryLayout.size(ofValue: tuple.pointee)) {
                    String(cString: $0)
                }
            }
            if name != "." && name != ".." { names.append(name) }
        }
        guard errno == 0 else { throw DiskFailure(operation: "list", path: path, code: errno) }
        return names.sorted()
    }
}
