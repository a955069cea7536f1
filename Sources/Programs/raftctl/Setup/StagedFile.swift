import Glibc
import Storage

/// New contents for a file, which are on disk beside it until ``commit()`` replaces it.
struct StagedFile {
    private let path: String
    private let staged: String

    /// - Parameters:
    ///   - mode: `nil` for that of `model`.
    ///   - model: the file or folder whose owner and group it gets.
    init(_ bytes: [UInt8], for path: String, mode: mode_t? = nil, like model: String) throws(ToolFailure) {
        // A symbolic link stays, and its target is replaced.
        let target: UnsafeMutablePointer<CChar>? = realpath(path, nil)
        defer { free(target) }
        self.path = target.map { String(cString: $0) } ?? path
        staged = "\(self.path).setup"
        // An interrupted run may have left it.
        unlink(staged)
        // Like a rename, a link fails if the file is a mount point.
        if link(self.path, staged) != 0, errno == EXDEV {
            throw ToolFailure(
                "nothing was changed: \(path) is a mount point, so it cannot be replaced. Mount its directory instead")
        }
        unlink(staged)
        try NewFile.write(bytes, to: staged)
        var status: stat = stat()
        guard stat(model, &status) == 0, chown(staged, status.st_uid, status.st_gid) == 0,
            chmod(staged, mode ?? status.st_mode & 0o777) == 0
        else {
            let reason: String = String(cString: strerror(errno))
            discard()
            throw ToolFailure("cannot give \(path) the owner of \(model): \(reason). Run this command as root")
        }
    }

    func commit() throws(DiskFailure) { try PrivateFolder.rename(staged, to: path) }

    /// Has no effect after ``commit()``.
    func discard() { unlink(staged) }
}
