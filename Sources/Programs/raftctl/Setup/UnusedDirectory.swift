import StateMachine
import Storage

/// The data directory of a stopped node that has only ever been an empty one-node cluster, as after the installation of
/// the package. `--peers` has no effect until it is out of the way.
struct UnusedDirectory {
    let path: String

    /// - Returns: `nil` if there is no directory, or it belongs to no cluster yet.
    /// - Throws: if the node runs, or the directory may hold data.
    init?(at path: String) throws(ToolFailure) {
        guard !DirectoryLock.isHeld(directory: path) else {
            throw ToolFailure("a node is running in \(path): stop it with systemctl stop raftd, and retry")
        }
        // discarded: the inspection reports a directory that cannot be read
        guard StandardIO.exists(path), (try? PrivateFolder.names(in: path))?.isEmpty != true else { return nil }
        let directory: DirectoryInspection = try DirectoryInspection(path)
        var log: LogInspection = LogInspection(directory.image)
        var hasData: Bool = SnapshotInspection.mayExist(in: directory.image)
        var hasEntries: Bool = false
        log.readEntries { entries, _ in
            hasEntries = hasEntries || !entries.isEmpty
            hasData = hasData || !entries.allSatisfy(\.isHousekeeping)
        }
        guard !hasData else {
            throw ToolFailure(
                """
                nothing was changed: \(path) has data or other members. To secure a running cluster, see \
                docs/operations/security.md. To start without this data, move the directory away, and retry
                """)
        }
        // A node that waits for its peers has not written all its files yet.
        guard hasEntries || !log.damages.isEmpty else { return nil }
        if let damage = (directory.damages + log.damages).first {
            throw ToolFailure(
                "nothing was changed: \(path) may have data (\(damage)). Check it with raftctl inspect, or move it away"
            )
        }
        self.path = path
    }

    /// - Returns: the new path, which no node opens.
    func moveAway() throws -> String {
        let base: String = "\(PrivateFolder.parent(of: path))/before-setup"
        var (target, number): (String, Int) = (base, 1)
        while StandardIO.exists(target) {
            number += 1
            target = "\(base)-\(number)"
        }
        try PrivateFolder.rename(path, to: target)
        return target
    }
}
