import DataFiles
import FoundationEssentials
import Glibc
import Storage

/// Moves a node's directory, and the leftovers of its recoveries, from one folder to another.
///
/// Within a file system that is a rename. Otherwise the directory is copied to `moving-NAME`, which becomes `moved-NAME`
/// once it is durable. Then the original becomes `moved-NAME` in its own folder, the copy gets its name, and the original
/// is removed. A complete directory exists at every moment, and the next attempt continues from any of them.
struct DirectoryMove {
    private static let incomplete: String = "moving-"
    private static let complete: String = "moved-"

    let name: String
    /// `nil` if nothing may be taken from there.
    let source: String?
    let destination: String

    init(name: String, from source: String?, to destination: String) {
        self.name = name
        self.source = source
        self.destination = destination
    }

    var target: String { "\(destination)/\(name)" }
    private var partialCopy: String { "\(destination)/\(Self.incomplete)\(name)" }
    private var copy: String { "\(destination)/\(Self.complete)\(name)" }
    private var retired: String? { source.map { "\($0)/\(Self.complete)\(name)" } }
    /// The directory that is still to move.
    private var original: String? { source.map { "\($0)/\(name)" }.flatMap { Self.hasData($0) ? $0 : nil } }

    /// The directory that has the data now, or else ``target``.
    /// - Throws: if two have data, or only a part of it is left.
    func currentPath() throws(StartFailure) -> String {
        guard let original else {
            guard !Self.exists(partialCopy) else {
                throw StartFailure(
                    "\(partialCopy) is an incomplete copy of this node's data, whose original is gone: remove it, and then restore a backup or replace this member"
                )
            }
            return Self.exists(copy) ? copy : target
        }
        let isCopied: Bool = FileManager.default.contentsEqual(
            atPath: "\(original)/\(FormatFile.path)", andPath: "\(copy)/\(FormatFile.path)")
        if let other = Self.hasData(target) ? target : Self.exists(copy) && !isCopied ? copy : nil {
            throw StartFailure(
                "\(original) and \(other) both have data of this node: compare them with raftctl inspect, and move one of them away"
            )
        }
        return original
    }

    func run(lockWaitMilliseconds: UInt64) throws(StartFailure) {
        let folder: OpenFile = try DiskFailure.atStart { () throws(DiskFailure) in
            try PrivateFolder.makeAll(destination)
            return try Self.open(destination)
        }
        // One move at a time, since two processes may start together.
        while flock(folder.descriptor, LOCK_EX) != 0, errno == EINTR {}
        let lock: DirectoryLock? = try original.map { path throws(StartFailure) in
            let root: OpenFile = try DiskFailure.atStart { () throws(DiskFailure) in try Self.open(path) }
            return try DirectoryLock.atStart(
                directory: path, root: root, waitMilliseconds: lockWaitMilliseconds, remedy: "stop it")
        }
        let moves: [DirectoryMove] = leftovers + [self]
        for move in moves {
            // discarded: only the checks count
            _ = try move.currentPath()
        }
        for move in moves { try DiskFailure.atStart(move.perform) }
        withExtendedLifetime((folder, lock)) {}
    }

    /// The moves of the directories that recoveries have left, also the unfinished ones.
    private var leftovers: [DirectoryMove] {
        let names: [String] = [source, destination].compactMap(\.self).flatMap {
            // discarded: a folder that cannot be listed has nothing to move
            (try? PrivateFolder.names(in: $0)) ?? []
        }
        return Set(names.map { String($0.trimmingPrefix(Self.complete)) }).sorted()
            .filter {
                $0.hasPrefix(name + NodeDirectory.beforeRecoverySuffix) || $0 == NodeDirectory.recoveringPath(of: name)
            }
            .map { DirectoryMove(name: $0, from: source, to: destination) }
    }

    private func perform() throws(DiskFailure) {
        if let original, let retired {
            // An earlier release may have used the original since the copy was made. No partly removed copy is complete.
            if Self.exists(copy) { try PrivateFolder.rename(copy, to: partialCopy) }
            for stale in [partialCopy, retired] where Self.exists(stale) { try PrivateFolder.remove(stale) }
            do {
                try PrivateFolder.rename(original, to: target)
                try PrivateFolder.sync(PrivateFolder.parent(of: original))
            } catch {
                guard error.code == EXDEV else { throw error }
                try makeCopy(of: original)
                try PrivateFolder.rename(original, to: retired)
            }
        }
        if Self.exists(copy) { try PrivateFolder.rename(copy, to: target) }
        if let retired, Self.exists(retired), Self.exists(target) { try PrivateFolder.remove(retired) }
    }

    private func makeCopy(of original: String) throws(DiskFailure) {
        do {
            try FileManager.default.copyItem(atPath: original, toPath: partialCopy)
        } catch {
            // discarded: the next attempt removes it too
            try? PrivateFolder.remove(partialCopy)
            let code: Int32 = ((error as? CocoaError)?.underlying as? POSIXError)?.code.rawValue ?? EIO
            throw DiskFailure(operation: "copy \(original) to", path: partialCopy, code: code)
        }
        try PrivateFolder.syncFileSystem(of: partialCopy)
        try PrivateFolder.rename(partialCopy, to: copy)
    }

    /// True for a real directory that a node has used, even if a cleaner has removed most of its files.
    static func hasData(_ path: String) -> Bool {
        guard DataRoot.status(path).map({ $0.st_mode & S_IFMT }) == S_IFDIR else { return false }
        return exists("\(path)/\(FormatFile.path)")
            // discarded: an unreadable directory counts as one with data
            || (try? FormatFileStore.namesOfData(in: FileDirectoryImage(directory: path))) != []
    }

    private static func exists(_ path: String) -> Bool { DataRoot.status(path) != nil }

    private static func open(_ path: String) throws(DiskFailure) -> OpenFile {
        try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY)
    }
}
