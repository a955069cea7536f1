import Bytes
import DataFiles
import Raft
import StateMachine
import Storage

/// Finds the data of stopped nodes under the same `--data-dir`. A changed `--node-id`, or cluster mode switched on or
/// off, selects another directory, in which the node would start empty.
enum NeighbouringData {
    /// - Parameter path: the node's own directory, which has no data.
    /// - Returns: a warning if there are such directories.
    /// - Throws: if the node would serve alone, in place of a single node that has user data.
    static func check(beside path: String, _ options: Options) throws(StartFailure) -> [String] {
        let servesAlone: Bool = options.cluster.map { $0.peers.isEmpty && $0.join == nil } ?? true
        var remedies: [String] = []
        for neighbour in options.dataRoot.entries where neighbour.name != options.directoryName {
            guard let nodeID = nodeID(at: neighbour.path), let flags = flags(for: neighbour.name, of: nodeID),
                !DirectoryLock.isHeld(directory: neighbour.path)
            else { continue }
            if servesAlone, isSingleNodeWithData(neighbour.path, nodeID) {
                throw StartFailure(
                    """
                    this node would start empty beside the data of a stopped single node, \
                    \(Printable.text(neighbour.path)). To use that data, \(flags). To start empty, choose another --data-dir
                    """)
            }
            remedies.append("to use \(neighbour.name), stop this node and \(flags)")
        }
        return remedies.isEmpty
            ? [] : ["\(path) starts empty, next to existing data: \(remedies.joined(separator: "; "))"]
    }

    private static func isSingleNodeWithData(_ path: String, _ nodeID: String) -> Bool {
        // discarded: a directory that cannot be read only gets the warning
        guard let stored = try? Survivor(path: path, nodeID: nodeID) else { return false }
        // The configuration of a removed member has only the others.
        return stored.configuration.members.map(\.name) == [nodeID] && stored.state.contentBytes > 0
            && !DirectoryLock.isHeld(directory: path)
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
    private static func nodeID(at path: String) -> String? {
        // discarded: most entries are no data directories
        try? ReplacedFile.contents(of: FormatFile.path, in: FileDirectoryImage(directory: path)).map(FormatFile.decode)?
            .nodeID
    }
}
