public import Raft

/// The file `was_removed`. A node whose snapshot lacks it as a member has either been removed, or is still catching up
/// after a join; this file tells which. It has no effect while the node is a member. Only its presence matters.
public enum RemovalFile {
    public static let path = "was_removed"

    /// Creates the file durably. It must not exist.
    public static let operations: [DiskOperation] = [.create(path: path), .sync(path: path), .syncDirectory(path: "")]
}
