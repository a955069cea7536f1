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

    /// The data directory, and a warning if it may not be the intended one.
    typealias DataPath = (path: String, warning: String?)

    /// Releases before 0.6 ignored `RAFTD_DATA_DIR`. So that an upgraded node keeps its data, that variable yields to
    /// `--session-db-path` from any source, and to this node's data in the default directory.
    /// - Throws: also if both directories have data, since either may be the current one.
    func dataPath(nodeID: String, isMember: Bool) throws(StartFailure) -> DataPath {
        if let setting = self[.sessionDBPath] {
            let data: DataPath = try dataPath(setting, nodeID: nodeID)
            guard let alias = dataAlias, alias.text != setting.text else { return data }
            return (data.path, data.warning ?? "\(alias.description) is ignored: \(setting.description) overrides it")
        }
        let fallback: String = Options.Default.sessionDBPath
        guard let alias = dataAlias else { return (fallback, nil) }
        func directory(in parent: String) -> String {
            NodeDirectory.path(sessionDBPath: parent, memberID: isMember ? nodeID : nil)
        }
        func hasData(_ path: String) -> Bool {
            ["\(path)/\(FormatFile.path)", NodeDirectory.recoveringPath(of: path)].contains(where: surroundings.exists)
        }
        let old: String = directory(in: fallback)
        let new: String = directory(in: expanded(alias.text))
        guard old != new, hasData(old) else { return try dataPath(alias, nodeID: nodeID) }
        guard !hasData(new) else {
            throw alias.refusal("and the default \(fallback) both have data of this node: choose one with --data-dir")
        }
        let advice: String = "stop the node, and move that directory to \(Printable.text(new))"
        return (fallback, "\(alias.description) is ignored, since this node has data in \(old): \(advice)")
    }

    /// `RAFTD_DATA_DIR`; nil if it is absent or empty.
    private var dataAlias: Setting? {
        let name: String = FlagName.dataDirectoryVariable
        guard let text = surroundings.variable(name), !text.allSatisfy(\.isNewline) else { return nil }
        var setting: Setting = Setting(.sessionDBPath, text, from: .environment)
        setting.variable = name
        return setting
    }

    /// Releases before 0.5 took the setting literally, so a literal path that has this node's data wins.
    private func dataPath(_ setting: Setting, nodeID: String) throws(StartFailure) -> DataPath {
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
