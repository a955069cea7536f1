public import Raft

/// The file `suspended`. It marks a node of a second cluster, which a member of another one started on an empty disk; such a
/// node serves nothing until an operator removes the file or the directory. Only its presence matters.
public enum SuspensionFile {
    public static let path: String = "suspended"

    /// Creates the file durably. It must not exist.
    public static let operations: [DiskOperation] = [.create(path: path), .sync(path: path), .syncDirectory(path: "")]

    public static func exists(in image: some DirectoryImage) throws(DiskReadFailure) -> Bool {
        try image.size(of: path) != nil
    }
}
