import Glibc
public import Raft
public import Storage

/// The facts that outlast a data volume, in a file beside the configuration
/// (docs/internals/security.md#secured-installation). The file has one line, such as `member=true tokens=12`. It is
/// padded and overwritten in place, so a change needs no free space.
public struct MachineRecord: Sendable, Equatable {
    public let path: String
    public let exists: Bool
    /// True once the node has had data or other members.
    public var wasMember: Bool = false
    /// A token revision at which authentication was enabled; 0 if it is not required.
    public var tokenRevision: LogIndex = 0

    /// An absent or empty file records nothing. An unreadable or corrupt one counts as that of a secured member.
    public init(beside configuration: String) {
        path = "\(configuration).state"
        exists = access(path, F_OK) == 0
        // discarded: the next write reports a file that cannot be opened
        guard exists, case let bytes = try? FileReader.contents(of: path, maximumSize: 512), bytes != [] else { return }
        let fields = String(decoding: bytes ?? [], as: UTF8.self).prefixMatch(of: /member=(true|false) tokens=(\d+)/)
        wasMember = fields?.1 != "false"
        tokenRevision = fields.flatMap { LogIndex($0.2) } ?? .max
    }

    /// The contents of the file.
    public var bytes: [UInt8] {
        let text: String = "member=\(wasMember) tokens=\(tokenRevision)"
        return Array("\(text)\(String(repeating: " ", count: 40 - text.count))\n".utf8)
    }

    /// Overwrites the existing file durably.
    public func write() throws(DiskFailure) {
        let file: OpenFile = try OpenFile(path, fullPath: path, flags: O_RDWR | O_DSYNC)
        let count: Int = withExtendedLifetime(file) { pwrite(file.descriptor, bytes, bytes.count, 0) }
        guard count == bytes.count else { throw DiskFailure(operation: "write", path: path, code: errno) }
    }
}
