/// The names of data directories within `--session-db-path`.
public enum NodeDirectory {
    /// The file of the operator's token, relative to a data directory.
    public static let operatorToken: String = "operator-token"
    private static let alone = "sessions"
    private static let memberPrefix = "cluster-"

    /// - Parameter memberID: the node id in cluster mode; nil for a standalone node.
    public static func name(memberID: String?) -> String { memberID.map { memberPrefix + $0 } ?? alone }

    /// True if a directory of this name belongs to a node.
    public static func isName(_ name: String) -> Bool { name == alone || name.hasPrefix(memberPrefix) }
}
