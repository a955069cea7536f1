import Glibc
import Storage

/// Warnings about the location of the data.
extension DataFolder {
    private static let temporaryFolders = ["/tmp", "/var/tmp"]

    /// Warns if the data are on a file system in memory, or in a temporary folder.
    /// - Parameter isDefault: true if the user did not choose the place. A container's own layer then counts too.
    func placeWarnings(isDefault: Bool) throws(DiskFailure) -> [String] {
        let cure = "set --data-dir to a directory on persistent storage"
        let place = Mounts.resolved(path) ?? path
        let device = UInt64(try root.status(fullPath: path).st_dev)
        let type = Mounts.fileSystemType(of: device, in: Mounts.table) ?? ""
        if Mounts.memoryTypes.contains(type) {
            return ["\(path) is in memory (\(type)), and is lost when the machine restarts: \(cure)"]
        }
        if isDefault, Mounts.layerTypes.contains(type) {
            return ["\(path) is on an overlay file system, and is lost with the container: \(cure)"]
        }
        guard let folder = Self.temporaryFolders.first(where: { place.hasPrefix("\($0)/") }) else { return [] }
        return ["\(path) is under \(folder), which the system may clean up: \(cure)"]
    }
}
