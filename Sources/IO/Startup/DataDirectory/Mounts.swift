import Glibc
import Storage

/// The mounted file systems, from `/proc/self/mountinfo` (proc(5)).
enum Mounts {
    /// Empty without `/proc`.
    static var table: String {
        // discarded: the callers then know of no mount
        let bytes = try? FileReader.contents(of: "/proc/self/mountinfo", maximumSize: 4 << 20)
        return String(decoding: bytes ?? [], as: UTF8.self)
    }

    /// Only the table shows a bind mount within one file system.
    static func isMountPoint(_ path: String) -> Bool {
        guard let place = resolved(path) else { return false }
        return DataRoot.status(place)?.st_dev != DataRoot.status(PrivateFolder.parent(of: place))?.st_dev
            || table.split(separator: "\n").contains { $0.split(separator: " ").dropFirst(4).first == place[...] }
    }

    /// The types of file systems whose contents are lost with a restart of the machine.
    static let memoryTypes: Set<Substring> = ["tmpfs", "ramfs"]
    /// The types of a container's own layer, which is lost with the container.
    static let layerTypes: Set<Substring> = ["overlay", "fuse.fuse-overlayfs"]

    /// True if a directory at this absolute path is, or would be created, in memory or in a container's own layer.
    static func isEphemeral(_ path: String) -> Bool {
        var existing: String = path
        var status = stat()
        while stat(existing, &status) != 0, existing != "/" { existing = PrivateFolder.parent(of: existing) }
        guard let type = fileSystemType(of: UInt64(status.st_dev), in: table) else { return false }
        return memoryTypes.contains(type) || layerTypes.contains(type)
    }

    /// The type of a file system, such as `ext4`; `nil` if it is unknown.
    /// - Parameters:
    ///   - device: the device number from `stat`.
    ///   - table: its third field is the device, and the type follows a lone `-`.
    static func fileSystemType(of device: UInt64, in table: String) -> Substring? {
        let major = device >> 8 & 0xFFF | device >> 32 & ~0xFFF
        let minor = device & 0xFF | device >> 12 & 0xFFFF_FF00
        for line in table.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count > 2, fields[2] == "\(major):\(minor)" else { continue }
            return fields.drop { $0 != "-" }.dropFirst().first
        }
        return nil
    }

    /// The path without links; `nil` if it leads nowhere.
    static func resolved(_ path: String) -> String? {
        guard let resolved = realpath(path, nil) else { return nil }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}
