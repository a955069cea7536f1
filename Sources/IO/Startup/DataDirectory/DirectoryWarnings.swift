import Glibc
import Storage

/// Warnings about the location of the data.
extension DataFolder {
    private static let memoryFileSystems: Set<Substring> = ["tmpfs", "ramfs"]
    private static let temporaryFolders = ["/tmp", "/var/tmp"]

    /// Warns if the data are on a file system in memory, or in a temporary folder.
    func placeWarnings() throws(DiskFailure) -> [String] {
        let cure = "set --data-dir to a directory on persistent storage"
        let place = Mounts.resolved(path) ?? path
        let device = UInt64(try root.status(fullPath: path).st_dev)
        if let type = Mounts.fileSystemType(of: device, in: Mounts.table), Self.memoryFileSystems.contains(type) {
            return ["\(path) is in memory (\(type)), and is lost when the machine restarts: \(cure)"]
        }
        guard let folder = Self.temporaryFolders.first(where: { place.hasPrefix("\($0)/") }) else { return [] }
        return ["\(path) is under \(folder), which the system may clean up: \(cure)"]
    }
}
