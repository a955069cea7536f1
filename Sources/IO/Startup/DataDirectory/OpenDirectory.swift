import Glibc
import Raft
import Storage

/// The mark of a data directory whose node serves public addresses without tokens. Release 0.1 did so, and what was built on it goes on.
enum OpenDirectory {
    /// Relative to the data directory.
    static let path = "serves-anybody"

    /// True if the directory has the mark. One that only release 0.1 has used gets it: each later release leaves a token there.
    static func isMarked(_ directory: String, _ format: FormatFile, isNew: Bool) throws(DiskFailure) -> Bool {
        let mark = "\(directory)/\(path)"
        if access(mark, F_OK) == 0 { return true }
        guard !isNew, format.logContents == .first, access("\(directory)/\(NodeDirectory.operatorToken)", F_OK) != 0
        else {
            return false
        }
        _ = try OpenFile(mark, fullPath: mark, flags: O_WRONLY | O_CREAT | O_NOFOLLOW, mode: 0o600)
        return true
    }

    static func warning(_ directory: String) -> String {
        """
        \(directory) comes from release 0.1, which had no authentication, so this node also serves public addresses \
        without a token. Create a token (raftctl token create), or remove \(directory)/\(path) and restart
        """
    }
}
