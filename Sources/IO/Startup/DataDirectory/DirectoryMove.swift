import Bytes
import DataFiles
import FoundationEssentials
import Glibc
import Storage

/// Moves a node's directory, and the leftovers of its recoveries, from one folder to another.
///
/// Within a file system that is a rename. Otherwise the directory is copied to `moving-NAME`, which becomes `moved-NAME`
/// once it is durable. Then the original is marked as retired, the copy gets its name, and the original is removed. A
/// complete directory exists at every moment, and the next attempt continues from any of them.
struct DirectoryMove {
    private static let incomplete: String = "moving-"
    private static let complete: String = "moved-"
    /// A directory with this entry and without `FORMAT` is retired. One in an image's layer cannot be renamed.
    private static let mark: String = "RETIRED"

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
    /// The directory that is still to move.
    private var original: String? { source.map { "\($0)/\(name)" }.flatMap { Self.hasData($0) ? $0 : nil } }

    /// True if the destination has the node's data, also in the middle of a move or a recovery.
    var hasArrived: Bool {
        [target, NodeDirectory.recoveringPath(of: target)].contains(where: Self.hasData)
            || original == nil && [copy, partialCopy].contains(where: Self.exists)
    }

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

    /// - Parameter say: gets a line for the log before each directory moves.
    func run(lockWaitMilliseconds: UInt64, say: (String) -> Void) throws(StartFailure) {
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
        for move in moves {
            if let from = move.original ?? (Self.exists(move.copy) ? move.copy : nil) {
                say("moving \(Printable.text(from)) to \(Printable.text(move.target))")
            }
            try DiskFailure.atStart(move.perform)
        }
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
        if let original {
            // An earlier release may have used the original since the copy was made. No partly removed copy is complete.
            if Self.exists(copy) { try PrivateFolder.rename(copy, to: partialCopy) }
            for stale in [partialCopy, "\(original)/\(Self.mark)"] where Self.exists(stale) {
                try PrivateFolder.remove(stale)
            }
            do {
                try PrivateFolder.rename(original, to: target)
                try PrivateFolder.sync(PrivateFolder.parent(of: original))
            } catch {
                guard error.code == EXDEV else { throw error }
                try makeCopy(of: original)
                try PrivateFolder.make("\(original)/\(Self.mark)")
                try PrivateFolder.clear(original) { $0 == FormatFile.path }
                try PrivateFolder.sync(original)
            }
        }
        if Self.exists(copy) { try PrivateFolder.rename(copy, to: target) }
        if let source, Self.exists(target) { try removeRetired(in: source) }
    }

    private func removeRetired(in source: String) throws(DiskFailure) {
        let retired: String = "\(source)/\(name)"
        if Self.isDirectory(retired), Self.exists("\(retired)/\(Self.mark)") {
            try PrivateFolder.clear(retired) { $0 != Self.mark }
            try PrivateFolder.sync(retired)
            try PrivateFolder.remove(retired)
        }
        // An interrupted move of release 0.12 leaves the original under this name.
        let renamed: String = "\(source)/\(Self.complete)\(name)"
        if Self.isDirectory(renamed) { try PrivateFolder.remove(renamed) }
    }

    private func makeCopy(of original: String) throws(DiskFailure) {
        do {
            try Self.copy(original, to: partialCopy)
        } catch {
            // discarded: the next attempt removes it too
            try? PrivateFolder.remove(partialCopy)
            let code: Int32 = ((error as? CocoaError)?.underlying as? POSIXError)?.code.rawValue ?? EIO
            throw DiskFailure(operation: "copy \(original) to", path: partialCopy, code: code)
        }
        try PrivateFolder.syncFileSystem(of: partialCopy)
        try PrivateFolder.rename(partialCopy, to: copy)
    }

    /// `copyItem` would also copy the group, which fails unless the user belongs to it.
    private static func copy(_ path: String, to target: String) throws {
        let files = FileManager.default
        switch DataRoot.status(path).map({ $0.st_mode & S_IFMT }) {
        case S_IFDIR:
            try files.createDirectory(
                atPath: target, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
            for name in try files.contentsOfDirectory(atPath: path) {
                try copy("\(path)/\(name)", to: "\(target)/\(name)")
            }
        case S_IFLNK:
            try files.createSymbolicLink(
                atPath: target, withDestinationPath: files.destinationOfSymbolicLink(atPath: path))
        default:
            try Data(contentsOf: URL(filePath: path), options: .alwaysMapped).write(to: URL(filePath: target))
            try files.setAttributes([.posixPermissions: 0o600], ofItemAtPath: target)
        }
    }

    /// True for a real directory that a node has used, even if a cleaner has removed most of its files.
    static func hasData(_ path: String) -> Bool {
        guard isDirectory(path) else { return false }
        if exists("\(path)/\(FormatFile.path)") { return true }
        return !exists("\(path)/\(mark)")
            // discarded: an unreadable directory counts as one with data
            && (try? FormatFileStore.namesOfData(in: FileDirectoryImage(directory: path))) != []
    }

    private static func isDirectory(_ path: String) -> Bool {
        DataRoot.status(path).map { $0.st_mode & S_IFMT } == S_IFDIR
    }

    private static func exists(_ path: String) -> Bool { DataRoot.status(path) != nil }

    private static func open(_ path: String) throws(DiskFailure) -> OpenFile {
        try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY)
    }
}
