import Glibc

/// The free space of file systems.
public enum FreeSpace {
    /// The bytes that a file below `directory` may still take; 0 if that cannot be found out, and nil if there is no such directory.
    public static func bytes(of directory: String) -> UInt64? {
        var status = statvfs()
        guard statvfs(directory, &status) == 0 else { return errno == ENOENT ? nil : 0 }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }

    /// The size of the file system that has `directory`, in bytes; nil if it does not tell.
    public static func capacity(of directory: String) -> UInt64? {
        var status = statvfs()
        guard statvfs(directory, &status) == 0, status.f_blocks > 0 else { return nil }
        return UInt64(status.f_blocks) * UInt64(status.f_frsize)
    }
}
