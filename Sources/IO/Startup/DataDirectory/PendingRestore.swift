import Bytes
import Glibc
import Storage

/// Stops a node from starting empty beside a restore that failed, or that no node has opened yet. It would form a new
/// cluster without data or tokens, and report it as healthy.
enum PendingRestore {
    /// - Parameter path: the node's data directory, which has no data yet.
    static func check(beside path: String, _ options: Options) throws(StartFailure) {
        // A node that joins another one forms no cluster.
        if let cluster = options.cluster, let join = cluster.join,
            join.target.canonical != cluster.advertiseAddress.canonical
        {
            return
        }
        for (name, directory) in options.dataRoot.entries {
            let neighbour: String = Printable.text(directory)
            if name.hasPrefix(NodeDirectory.restoringPrefix) {
                throw StartFailure(
                    "a restore into \(neighbour) has failed or is still running, and this node would start empty: run raftctl restore again, or remove that directory"
                )
            }
            guard let nodeID = NodeDirectory.memberID(inName: name),
                access("\(directory)/\(NodeDirectory.restoreMarker)", F_OK) == 0
            else { continue }
            throw StartFailure(
                """
                \(neighbour) has restored data that no node has opened, and this node would start empty in \(Printable.text(path)): start it with \
                --cluster-port and --node-id \(Printable.text(nodeID)), or remove that directory and restore again with --node-id \(options.nodeID). \
                A further member needs --join
                """)
        }
    }

    /// Removes the marker from a directory that this node has opened.
    static func finish(in path: String) throws(DiskFailure) {
        let marker: String = "\(path)/\(NodeDirectory.restoreMarker)"
        guard unlink(marker) != 0 else { return try PrivateFolder.sync(path) }
        guard errno == ENOENT else { throw DiskFailure(operation: "remove", path: marker, code: errno) }
    }
}
