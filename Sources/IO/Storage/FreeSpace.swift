import Glibc

/// The size and the free space of a file system. All figures are 0 if it does not report them.
public struct FreeSpace: Sendable, Equatable {
    public var bytes: UInt64 = 0
    /// In bytes.
    public var capacity: UInt64 = 0
    public var inodes: UInt64 = 0
    /// 0 if there is no fixed number, as on Btrfs.
    public var inodeCapacity: UInt64 = 0

    public init() {}

    /// - Returns: nil if there is no such directory.
    public init?(of directory: String) {
        var status = statvfs()
        guard statvfs(directory, &status) == 0 else {
            if errno == ENOENT { return nil }
            return
        }
        bytes = UInt64(status.f_bavail) * UInt64(status.f_frsize)
        capacity = UInt64(status.f_blocks) * UInt64(status.f_frsize)
        (inodes, inodeCapacity) = (UInt64(status.f_favail), UInt64(status.f_files))
    }

    public func hasInodes(_ count: UInt64) -> Bool { inodeCapacity == 0 || inodes >= count }
}
