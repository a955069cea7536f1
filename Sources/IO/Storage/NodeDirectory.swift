/// The names of data directories within `--session-db-path`.
public enum NodeDirectory {
    /// The file of the operator's token, relative to a data directory.
    public static let operatorToken: String = "operator-token"
    /// Marks a restored directory until a node opens it.
    public static let restoreMarker: String = "restored"
    /// With the node id, the name of a directory whose restore is running or has failed.
    public static let restoringPrefix: String = "restoring-"
    /// Follow the name of a data directory: the old one after a recovery (with a number), and the new one during it.
    public static let beforeRecoverySuffix: String = ".before-recovery-"
    public static let recoveringSuffix: String = ".recovering"
    private static let alone = "sessions"
    private static let memberPrefix = "cluster-"

    /// - Parameter memberID: the node id in cluster mode; nil for a standalone node.
    public static func name(memberID: String?) -> String { memberID.map { memberPrefix + $0 } ?? alone }

    /// - Parameter memberID: the node id in cluster mode; nil for a standalone node.
    public static func path(sessionDBPath: String, memberID: String?) -> String {
        path(name(memberID: memberID), in: sessionDBPath)
    }

    /// The path of a name in a folder, whose path may end with a slash.
    public static func path(_ name: String, in folder: String) -> String {
        var parent = folder[...]
        while parent.last == "/" { parent.removeLast() }
        return "\(parent)/\(name)"
    }

    /// The path where `raftd recover` writes the new directory, before it replaces the one at `path`.
    public static func recoveringPath(of path: String) -> String { path + recoveringSuffix }

    /// The node id in the name of a member's directory; `nil` for other names.
    public static func memberID(inName name: String) -> String? {
        name.hasPrefix(memberPrefix) ? String(name.dropFirst(memberPrefix.count)) : nil
    }

    /// The paths of the copies of data that recoveries and restores have left beside a data directory.
    public static func leftovers(beside path: String) -> [String] {
        let parent = PrivateFolder.parent(of: path)
        let own = String(path.split(separator: "/").last ?? "")
        let prefixes = [own + beforeRecoverySuffix, own + recoveringSuffix, restoringPrefix]
        do {
            return try PrivateFolder.names(in: parent).filter { prefixes.contains(where: $0.hasPrefix) }.sorted().map {
                "\(parent)/\($0)"
            }
        } catch {
            return ["\(parent)/\(prefixes[0])* (not checked: \(error))"]
        }
    }

    /// True if a directory of this name belongs to a node.
    public static func isName(_ name: String) -> Bool { name == alone || name.hasPrefix(memberPrefix) }
}
