import Bytes
import DataFiles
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
    typealias DataPath = (root: DataRoot, warning: String?)

    /// `RAFTD_DATA_DIR` yields to `--session-db-path` from any source.
    /// - Throws: also if that variable would hide data under the default path, where a release that ignored it has stored.
    func dataPath(nodeID: String, isMember: Bool) throws(StartFailure) -> DataPath {
        if let setting = self[.sessionDBPath] {
            let data: DataPath = try dataPath(setting, nodeID: nodeID)
            guard let alias = dataAlias, alias.text != setting.text else { return data }
            return (data.root, data.warning ?? "\(alias.description) is ignored: \(setting.description) overrides it")
        }
        guard let alias = dataAlias else { return (root(DataRoot.defaultPath), nil) }
        let data: DataPath = try dataPath(alias, nodeID: nodeID)
        let old: String = NodeDirectory.path(sessionDBPath: DataRoot.defaultPath, memberID: isMember ? nodeID : nil)
        guard !data.root.isDefault, [old, NodeDirectory.recoveringPath(of: old)].contains(where: surroundings.hasData)
        else { return data }
        throw alias.refusal("would hide this node's data in \(old): move that directory there, or unset the variable")
    }

    private func root(_ path: String) -> DataRoot { DataRoot(path, home: surroundings.home) }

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
        guard path != setting.literal || isUnexpanded else { return (root(path), nil) }
        let hasData = [nodeID, nil].contains { memberID in
            surroundings.exists("\(setting.literal)/\(NodeDirectory.name(memberID: memberID))/\(FormatFile.path)")
        }
        if hasData {
            let target = isUnexpanded ? "an absolute path, and set that" : Printable.text(path)
            return (
                root(setting.literal),
                """
                the data is in a directory literally named \(Printable.text(setting.literal)), which is still used: \
                stop the node, and move the directory to \(target)
                """
            )
        }
        guard !isUnexpanded else {
            throw setting.refusal("was not expanded by a shell: give an absolute path, or put ./ before a literal name")
        }
        return (root(path), nil)
    }

    private func expanded(_ path: String) -> String { SavedText.path(path) { surroundings.variable("HOME") } }
}
