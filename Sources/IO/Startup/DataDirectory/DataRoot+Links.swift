import Bytes
import Glibc
import Storage

/// The links from the default path to the directories in a home.
extension DataRoot {
    /// Makes the default path lead to a directory in the home.
    /// - Returns: the reason if that is impossible. The node works without the link.
    func link(_ name: String, to directory: String) -> String? {
        let link: String = "\(path)/\(name)"
        guard isDefault, directory == folderInHome.map({ "\($0)/\(name)" }), Self.target(of: link) != directory else {
            return nil
        }
        // discarded: the link then fails, with the reason
        _ = mkdir(path, PrivateFolder.mode)
        guard isTrusted else { return "\(link) is not linked to \(directory), since \(path) is not this user's" }
        // discarded: as above. Only a link to another home, or an empty folder, is removed
        _ = Self.target(of: link) == nil ? rmdir(link) : unlink(link)
        guard symlink(directory, link) != 0 else { return nil }
        return DiskFailure(operation: "link \(directory) as", path: link, code: errno).description
    }

    /// A warning if raftd's own link for a node leads to a missing directory, or to data that is not in `directory`.
    func strayLink(_ name: String, besides directory: String) -> String? {
        guard let linked = linkedDirectory(name) else { return nil }
        let link: String = "\(path)/\(name) leads to \(Printable.text(linked))"
        guard let resolved = Mounts.resolved(linked) else {
            return "\(link), which no longer exists. Unless it was moved or removed on purpose, its data is lost"
        }
        guard DirectoryMove.hasData(resolved), resolved != Mounts.resolved(directory) else { return nil }
        return "\(link), which has other data than \(Printable.text(directory)). This node uses the latter"
    }

    /// - Throws: if the link leads to a home that has data or cannot be read, and this home has none.
    func checkOtherHome(_ name: String) throws(StartFailure) {
        func hasData(_ folder: String) -> Bool { DirectoryMove(name: name, from: nil, to: folder).hasArrived }
        guard let linked = linkedDirectory(name), case let other = PrivateFolder.parent(of: linked),
            other != folderInHome, folderInHome.map(hasData) != true,
            hasData(other) || access(linked, F_OK) != 0 && errno == EACCES
        else { return }
        let own: String = folderInHome.map { Printable.text("\($0)/\(name)") } ?? "this user's home"
        throw StartFailure(
            """
            \(path)/\(name) leads to this node's data in \(Printable.text(linked)), but with the present HOME the \
            node would start empty in \(own). To use that data, give --data-dir \(Printable.text(other)). To start \
            empty, remove the link
            """)
    }

    /// Removes raftd's own link to a home without this node's data, so that a directory can take its place.
    public func removeUnusedLink(_ name: String) {
        guard let linked = linkedDirectory(name),
            !DirectoryMove(name: name, from: nil, to: PrivateFolder.parent(of: linked)).hasArrived
        else { return }
        // discarded: creating the directory then fails
        _ = unlink("\(path)/\(name)")
    }

    /// The directory in a home to which this user's raftd has linked the default path.
    private func linkedDirectory(_ name: String) -> String? {
        let link: String = "\(path)/\(name)"
        guard isDefault, !isRootInPlace, isTrusted, Self.status(link)?.st_uid == user, Self.isLinkToHome(link, name)
        else { return nil }
        return Self.target(of: link)
    }

    /// True for a link that raftd has made, for any home directory.
    static func isLinkToHome(_ link: String, _ name: String) -> Bool {
        target(of: link)?.hasSuffix("/\(stateFolder)/\(name)") == true
    }

    private static func target(of link: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count: Int = readlink(link, &buffer, buffer.count)
        return count < 0 ? nil : String(decoding: buffer[..<count], as: UTF8.self)
    }
}
