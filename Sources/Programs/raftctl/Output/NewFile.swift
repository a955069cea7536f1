import Backups
import Glibc
import Storage

/// A file that appears under its name only when it is complete and durable.
final class NewFile: ByteSink {
    private let path: String
    private let partial: FileSink

    /// - Throws: if `path` exists, cannot be created, or is being written by another process.
    init(_ path: String) throws(ToolFailure) {
        self.path = path
        let partialPath: String = path + ".partial"
        if StandardIO.exists(path) { throw ToolFailure("\(path) already exists: choose another name, or remove it") }
        // discarded: usually there is no such file
        if let other = try? OpenFile(partialPath, fullPath: partialPath, flags: O_WRONLY | O_NOFOLLOW | O_NONBLOCK),
            withExtendedLifetime(other, { flock(other.descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK })
        {
            throw ToolFailure("another process is writing \(path): wait for it, or choose another name")
        }
        // An earlier attempt may have left it, with another mode.
        unlink(partialPath)
        partial = try NewFile.reporting { () throws(DiskFailure) in try FileSink(partialPath) }
        flock(partial.file.descriptor, LOCK_EX | LOCK_NB)
    }

    /// Discards what was written so far.
    func clear() throws(ToolFailure) { try NewFile.reporting(partial.clear) }

    func append(_ bytes: [UInt8]) throws(ToolFailure) {
        try NewFile.reporting { () throws(DiskFailure) in try partial.append(bytes) }
    }

    /// Makes the file durable and gives it its name, or another.
    func finish(as name: String? = nil) throws(ToolFailure) {
        try NewFile.reporting(partial.sync)
        guard ownsPartialPath else { throw ToolFailure("another process has replaced \(partial.path): try again") }
        try NewFile.reporting { () throws(DiskFailure) in try PrivateFolder.rename(partial.path, to: name ?? path) }
    }

    /// Writes a whole file that only its owner can read.
    /// - Throws: also if `path` exists.
    static func write(_ bytes: [UInt8], to path: String) throws(ToolFailure) {
        let file = try NewFile(path)
        do throws(ToolFailure) {
            try file.append(bytes)
            try file.finish()
        } catch {
            file.discard()
            throw error
        }
    }

    /// Deletes the partial file.
    func discard() {
        if ownsPartialPath { unlink(partial.path) }
    }

    private var ownsPartialPath: Bool {
        var (own, named) = (stat(), stat())
        return fstat(partial.file.descriptor, &own) == 0 && lstat(partial.path, &named) == 0
            && own.st_ino == named.st_ino
    }

    private static func reporting<Value>(_ step: () throws(DiskFailure) -> Value) throws(ToolFailure) -> Value {
        do { return try step() } catch { throw ToolFailure("\(error)") }
    }
}
