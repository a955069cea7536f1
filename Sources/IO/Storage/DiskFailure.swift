import Glibc
public import Raft

/// An error of the disk: the operation, the file, and the system's reason.
public struct DiskFailure: Error, Sendable, Equatable, CustomStringConvertible {
    /// The operation that failed, such as "write at offset 4096 of".
    public let operation: String
    /// The whole path.
    public let path: String
    /// The `errno`, positive.
    public let code: Int32

    /// True if the file system has run out of inodes, which `errno` does not tell from a lack of bytes.
    private let lacksInodes: Bool
    /// The free bytes that the file system reported at a failure for lack of space; 0 if it had no inodes left.
    public let reportedFreeBytes: UInt64

    public init(operation: String, path: String, code: Int32) {
        let space: FreeSpace? = code == ENOSPC || code == EDQUOT ? FreeSpace(of: PrivateFolder.parent(of: path)) : nil
        lacksInodes = code == ENOSPC && space?.hasInodes(1) == false
        reportedFreeBytes = lacksInodes ? 0 : space?.bytes ?? 0
        self.operation = operation
        self.path = path
        self.code = code
    }

    /// Ignores the free space, which other programs change.
    public static func == (first: DiskFailure, second: DiskFailure) -> Bool {
        first.operation == second.operation && first.path == second.path && first.code == second.code
    }

    /// True if there is no space, or the quota is used up: freeing some is the cure.
    public var isOutOfSpace: Bool { code == ENOSPC || code == EDQUOT }

    /// "sync /data/raft_log/00000001.segment: input/output error (EIO)"
    public var description: String {
        "\(operation) \(path): \(SystemError.text(code))\(lacksInodes ? ", no free inodes" : "")"
    }

    /// The same for who reads through a `DirectoryImage`.
    public var readFailure: DiskReadFailure {
        DiskReadFailure(path: path, reason: "\(operation): \(SystemError.text(code))")
    }
}

/// The meaning of an `errno`, for people.
enum SystemError {
    /// "no space left on device (ENOSPC)"
    static func text(_ code: Int32) -> String {
        let text = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 128) { buffer in
            guard let base = buffer.baseAddress, strerror_r(code, base, buffer.count) == 0 else {
                return "unknown error"
            }
            return String(cString: base)
        }
        return "\(text.prefix(1).lowercased())\(text.dropFirst()) (\(names[code] ?? "errno \(code)"))"
    }

    /// The symbols of what disks and file systems say.
    private static let names: [Int32: String] = [
        EACCES: "EACCES", EBUSY: "EBUSY", EDQUOT: "EDQUOT", EEXIST: "EEXIST", EFBIG: "EFBIG", EINVAL: "EINVAL",
        EIO: "EIO", EISDIR: "EISDIR", ELOOP: "ELOOP", EMFILE: "EMFILE", ENAMETOOLONG: "ENAMETOOLONG",
        ENFILE: "ENFILE", ENOENT: "ENOENT", ENOMEM: "ENOMEM", ENOSPC: "ENOSPC", ENOTDIR: "ENOTDIR",
        ENOTEMPTY: "ENOTEMPTY", EPERM: "EPERM", EROFS: "EROFS", ESTALE: "ESTALE", EXDEV: "EXDEV",
    ]
}
