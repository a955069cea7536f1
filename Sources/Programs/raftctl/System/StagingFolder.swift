import Backups
import Glibc
import Storage

/// A temporary folder, locked while its process lives. Creating one removes those that killed processes have left.
final class StagingFolder {
    private static let prefix: String = "raftctl-staging-"

    private let path: String
    private let lock: OpenFile
    private var count: Int = 0

    init(in parent: String) throws {
        try PrivateFolder.makeAll(parent)
        let name: String = "\(StagingFolder.prefix)\(String(UInt64.random(in: 0 ... .max), radix: 16))"
        path = "\(parent)/\(name)"
        guard mkdir(path, PrivateFolder.mode) == 0 else {
            throw DiskFailure(operation: "create directory", path: path, code: errno)
        }
        // The lock has its name only once it is held.
        lock = try FileSink("\(path)/new").file
        if flock(lock.descriptor, LOCK_EX) == 0 { rename("\(path)/new", "\(path)/lock") }
        for other in try PrivateFolder.names(in: parent) where other.hasPrefix(StagingFolder.prefix) && other != name {
            StagingFolder.removeIfAbandoned("\(parent)/\(other)")
        }
    }

    /// In `TMPDIR`. The default is not /tmp, which is often in memory.
    static func temporary() throws -> StagingFolder {
        do {
            return try StagingFolder(in: temporaryDirectory)
        } catch {
            throw BackupFailure("\(error). Free space in \(temporaryDirectory), or set TMPDIR to another directory")
        }
    }

    static var temporaryDirectory: String {
        StandardIO.variable("TMPDIR") ?? (StandardIO.exists("/var/tmp") ? "/var/tmp" : "/tmp")
    }

    static func isTemporary(_ path: String) -> Bool { path.hasPrefix("\(temporaryDirectory)/\(StagingFolder.prefix)") }

    deinit {
        // discarded: the next run removes what is left
        try? PrivateFolder.remove(path)
    }

    /// A path that was not used before.
    func newPath() -> String {
        count += 1
        return "\(path)/\(count)"
    }

    /// - Returns: the path of a new file with all bytes of the source.
    func copy(_ source: any ByteSource) throws -> String {
        let file = try FileSink(newPath())
        while let piece = try source.next() { try file.append(piece) }
        try file.flush()
        return file.path
    }

    func newFolder() throws -> String {
        let folder: String = newPath()
        guard mkdir(folder, PrivateFolder.mode) == 0 else {
            throw DiskFailure(operation: "create directory", path: folder, code: errno)
        }
        return folder
    }

    private static func removeIfAbandoned(_ path: String) {
        var status = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR, status.st_uid == geteuid(),
            // discarded: without a lock file it is unknown whether the folder is in use
            let lock = try? OpenFile("\(path)/lock", fullPath: path, flags: O_WRONLY | O_NOFOLLOW),
            withExtendedLifetime(lock, { flock(lock.descriptor, LOCK_EX | LOCK_NB) }) == 0
        else { return }
        // discarded: another process may be removing it too
        try? PrivateFolder.remove(path)
    }
}
