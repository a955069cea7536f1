import Glibc
import Raft
import Storage

/// Warnings about the location of the data.
extension DataFolder {
    private static let memoryFileSystems: Set<Substring> = ["tmpfs", "ramfs"]
    private static let temporaryFolders = ["/tmp", "/var/tmp"]

    /// Warns if the data are on a file system in memory, or in a temporary folder.
    func placeWarnings() throws(DiskFailure) -> [String] {
        let cure = "set --data-dir to a directory on persistent storage"
        let place = try resolvedPath()
        if let type = try fileSystemType(), Self.memoryFileSystems.contains(type) {
            return ["\(path) is in memory (\(type)), and is lost when the machine restarts: \(cure)"]
        }
        guard let folder = Self.temporaryFolders.first(where: { place.hasPrefix("\($0)/") }) else { return [] }
        return ["\(path) is under \(folder), which the system may clean up: \(cure)"]
    }

    /// The type of the file system, such as `ext4`; nil if it is unknown.
    private func fileSystemType() throws(DiskFailure) -> Substring? {
        let device = UInt64(try root.status(fullPath: path).st_dev)
        do throws(DiskReadFailure) {
            let mounts = try FileReader.contents(of: "/proc/self/mountinfo", maximumSize: 4 << 20)
            return Self.fileSystemType(of: device, mounts: String(decoding: mounts, as: UTF8.self))
        } catch {
            // Without /proc there is just no warning.
            return nil
        }
    }

    /// - Parameters:
    ///   - device: the device number from `stat`.
    ///   - mounts: the contents of `/proc/self/mountinfo` (proc(5)): the third field is the device, the type follows a lone `-`.
    static func fileSystemType(of device: UInt64, mounts: String) -> Substring? {
        let major = device >> 8 & 0xFFF | device >> 32 & ~0xFFF
        let minor = device & 0xFF | device >> 12 & 0xFFFF_FF00
        for line in mounts.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count > 2, fields[2] == "\(major):\(minor)" else { continue }
            return fields.drop { $0 != "-" }.dropFirst().first
        }
        return nil
    }

    private func resolvedPath() throws(DiskFailure) -> String {
        guard let resolved = realpath(path, nil) else {
            throw DiskFailure(operation: "resolve", path: path, code: errno)
        }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}

/// Finds unused data directories under the same `--session-db-path`.
///
/// A changed `--node-id`, or cluster mode switched on or off, selects another directory. The node is then empty, and the warning says where
/// the old data are.
enum NeighbouringData {
    /// - Returns: one line, if there are such directories.
    /// - Parameter path: the new, empty directory.
    static func warnings(beside path: String) -> [String] {
        let parent = PrivateFolder.parent(of: path)
        let image = FileDirectoryImage(directory: parent)
        let cures: [String]
        do throws(DiskReadFailure) {
            cures = try image.names(in: "").compactMap { name in
                guard "\(parent)/\(name)" != path, let nodeID = nodeID(in: name, of: image),
                    !DirectoryLock.isHeld(directory: "\(parent)/\(name)"), let flags = flags(for: name, of: nodeID)
                else { return nil }
                return "to use \(name), stop this node and \(flags)"
            }
        } catch {
            // If the folder is unreadable there is just no warning.
            return []
        }
        return cures.isEmpty ? [] : ["\(path) starts empty, next to existing data: \(cures.joined(separator: "; "))"]
    }

    /// The flags that select a directory; nil for one that `raftd recover` has kept.
    private static func flags(for name: String, of nodeID: String) -> String? {
        switch name {
        case NodeDirectory.name(memberID: nodeID): "start it with --cluster-port and --node-id \(nodeID)"
        case NodeDirectory.name(memberID: nil):
            "start it without --cluster-port, or convert it to a cluster member ('From one node to a cluster' in "
                + "docs/operations/runbook.md)"
        default: nil
        }
    }

    /// The node id of a data directory; nil for anything else.
    private static func nodeID(in name: String, of image: FileDirectoryImage) -> String? {
        do {
            return try ReplacedFile.contents(of: "\(name)/\(FormatFile.path)", in: image).map(FormatFile.decode)?.nodeID
        } catch {
            return nil
        }
    }
}
