public import Raft

/// The file `copy`. It marks a copy of a member's data directory, whose node has found the original running. No node
/// starts on such a directory: it would vote as the member, without the member's later writes. Only its presence matters.
public enum CopyFile {
    public static let path: String = "copy"

    /// Creates the file durably. It must not exist.
    public static let operations: [DiskOperation] = [.create(path: path), .sync(path: path), .syncDirectory(path: "")]
}
