import Bytes
import Raft
import Storage

/// Settings that name files and directories. No shell has expanded them if they come from a file or an env file.
extension Settings {
    /// The path of a file.
    func path(_ flag: FlagName) throws(StartFailure) -> String? {
        guard let setting = self[flag] else { return nil }
        guard !setting.text.isEmpty, !setting.text.utf8.contains(0) else {
            throw setting.refusal("is not a path: give a file")
        }
        return surroundings.exists(setting.literal) ? setting.literal : expanded(setting.text)
    }

    /// The paths in a comma-separated list.
    func paths(_ flag: FlagName) throws(StartFailure) -> [String] {
        try list(flag).map { surroundings.exists($0) ? $0 : expanded($0) }
    }

    /// `--session-db-path`. Releases before 0.5 took it literally, so a literal path that has this node's data wins.
    func dataPath(nodeID: String) throws(StartFailure) -> (path: String, warning: String?) {
        guard let setting = self[.sessionDBPath] else { return (Options.Default.sessionDBPath, nil) }
        guard !setting.text.isEmpty, !setting.text.utf8.contains(0) else {
            throw setting.refusal("is not a path: give a directory")
        }
        let path = expanded(setting.text)
        let isUnexpanded = ["~", "$", "%"].contains { path.hasPrefix($0) } || path.dropFirst().hasPrefix(":\\")
        guard path != setting.literal || isUnexpanded else { return (path, nil) }
        let hasData = [nodeID, nil].contains { memberID in
            surroundings.exists("\(setting.literal)/\(NodeDirectory.name(memberID: memberID))/\(FormatFile.path)")
        }
        if hasData {
            let target = isUnexpanded ? "an absolute path, and set that" : Printable.text(path)
            return (
                setting.literal,
                """
                the data is in a directory literally named \(Printable.text(setting.literal)), which is still used: \
                stop the node, and move the directory to \(target)
                """
            )
        }
        guard !isUnexpanded else {
            throw setting.refusal("was not expanded by a shell: give an absolute path, or put ./ before a literal name")
        }
        return (path, nil)
    }

    private func expanded(_ path: String) -> String { SavedText.path(path) { surroundings.variable("HOME") } }
}
