public import Glibc

/// An open file descriptor, closed with its last reference and not inherited by child processes.
public final class OpenFile: Sendable {
    public let descriptor: Int32

    /// - Parameters:
    ///   - directory: what `path` is relative to; nil for the working directory.
    ///   - fullPath: what a failure calls it.
    public init(
        _ path: String, in directory: OpenFile? = nil, fullPath: String, flags: Int32, mode: mode_t = 0
    ) throws(DiskFailure) {
        while true {
            let opened = openat(directory?.descriptor ?? AT_FDCWD, path, flags | O_CLOEXEC, mode)
            if opened >= 0 {
                descriptor = opened
                return
            }
            guard errno == EINTR else { throw DiskFailure(operation: "open", path: fullPath, code: errno) }
        }
    }

    deinit {
        // discarded: what had to be durable was synced, and Linux frees the descriptor whatever close returns
        _ = close(descriptor)
    }

    /// True if the path leads to another file or to none, as after a mount, a rename or a removal.
    public func isDetached(from path: String) -> Bool {
        var opened = stat()
        var named = stat()
        guard stat(path, &named) == 0 else { return errno == ENOENT || errno == ENOTDIR }
        return fstat(descriptor, &opened) == 0 && (opened.st_dev, opened.st_ino) != (named.st_dev, named.st_ino)
    }

    /// The status of the open file itself, so that nobody can swap it in between.
    public func status(fullPath: String) throws(DiskFailure) -> stat {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            throw DiskFailure(operation: "stat", path: fullPath, code: errno)
        }
        return status
    }
}
