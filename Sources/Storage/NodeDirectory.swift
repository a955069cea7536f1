/// The names of data directories within `--session-db-path`.
public enum NodeDirectory {
    /// The file of the operator's token, relative to a data directory.
    public static let operatorToken: String = "operator-token"
    /// Marks a restored directory until a node opens it.
    public static let restoreMarker: String = "restored"
    /// With the node id, the name of a directory whose restore is running or has failed.
    public static let restoringPrefix: String = "restoring-"
    private static let alone = "sessions"
    private static let memberPrefix = "cluster-"

    /// - Parameter memberID: the node id in cluster mode; nil for a standalone node.
    public static func name(memberID: String?) -> String { memberID.map { memberPrefix + $0 } ?? alone }

    /// The node id in the name of a member's directory; `nil` for other names.
    public static func memberID(inName name: String) -> String? {
        name.hasPrefix(memberPrefix) ? String(name.dropFirst(memberPrefix.count)) : nil
    }

    /// True if a directory of this name belongs to a node.
    public static func isName(_ name: String) -> Bool { name == alone || name.hasPrefix(memberPrefix) }
}
