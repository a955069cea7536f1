import ArgumentParser
import Bytes
import Console
import Glibc
import HTTP
import Raft
import StateMachine
import Storage

/// `raftctl restore`: creates the data directory of a new cluster's first node from a backup.
struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Makes the directory of a new cluster's first node out of a backup.",
        discussion: """
            Do this on one machine only, and start raftd there on DIR with the same --node-id and --advertise-addr. The other nodes join \
            it with --join, each on an empty directory: a backup that is restored on each of them makes as many clusters. Nodes of the old cluster \
            cannot take part. Revisions go on a million behind the backup's, so that they never go \
            backwards and watchers of the old cluster are told to begin anew.
            """)

    @Argument(help: "The backup; `-` is standard input.")
    var file: String

    @Argument(
        help: "The --session-db-path of the new node; it must not hold data of this node id.",
        transform: StandardIO.resolved)
    var dir: String

    @Option(help: ArgumentHelp("The folder that `raftctl backup --contents` has filled.", valueName: "dir"))
    var contents: String?

    @Option(help: "The new node's id.")
    var nodeID = "node1"

    @Option(
        help: ArgumentHelp(
            "The new node's cluster address, as others will reach it; by default the node id and --cluster-port.",
            valueName: "host:port"))
    var advertiseAddr: String?

    @Option(help: ArgumentHelp("The new node's cluster port, if --advertise-addr is left out.", valueName: "port"))
    var clusterPort: UInt16?

    @Option(help: ArgumentHelp("How to print.", valueName: "table|json"))
    var output = OutputFormat.table

    func validate() throws {
        guard NodeName.isValid(nodeID) else {
            throw ValidationError("--node-id `\(nodeID)` is no node id: give \(NodeName.rule)")
        }
        guard HostPort(address) != nil else {
            throw ValidationError("give --advertise-addr host:port, or --cluster-port for \(nodeID):port")
        }
    }

    private var address: String { advertiseAddr ?? clusterPort.map { "\(nodeID):\($0)" } ?? "" }

    func run() throws {
        try ToolFailure.reported {
            let backup = try SnapshotReader.state(inFile: file)
            let cluster = SuccessorCluster(
                of: nodeID, at: address, continuing: backup, after: backup.position)
            let path = try write(cluster, backup, from: contents.map(ChunkFolder.init))
            report(path, cluster, backup)
        }
    }

    /// - Returns: the path of the node's directory.
    private func write(_ cluster: SuccessorCluster, _ backup: StateMachine, from source: ChunkFolder?)
        throws(ToolFailure) -> String
    {
        let path = "\(dir)/\(NodeDirectory.name(memberID: nodeID))"
        let unfinished = "\(dir)/restoring-\(nodeID)"
        do {
            try PrivateFolder.makeAll(dir)
            guard try !PrivateFolder.exists(path) else {
                throw ToolFailure("\(path) exists: move it away, or choose another directory")
            }
            var copy = ContentsCopy()
            try cluster.write(into: unfinished) { (folder) throws(DiskFailure) in
                for (heap, chunk) in ContentsCopy.chunks(of: backup, for: folder) where copy.needs(chunk, in: folder) {
                    try copy.add(
                        source?.has(chunk) == true ? source?.read(chunk) : nil, as: chunk, of: heap, to: folder)
                }
                try copy.finish(folder)
            }
            if !copy.incomplete.isEmpty {
                let reason =
                    contents.map { "\($0) lacks them, or they are damaged there" } ?? "--contents DIR was not given"
                Console.complain(
                    "the contents of \(ContentsCopy.text(copy.incomplete)) are not restored: \(reason). Their files can be copied into \(path)/contents later"
                )
            }
            try PrivateFolder.rename(unfinished, to: path)
        } catch let failure as ToolFailure {
            throw failure
        } catch {
            throw ToolFailure("\(error)")
        }
        return path
    }

    private func report(_ path: String, _ cluster: SuccessorCluster, _ backup: StateMachine) {
        switch output {
        case .table:
            Console.say(
                "\(backup.count) keys of revision \(backup.lastApplied) are in \(path), cluster \(cluster.clusterID)"
            )
            Console.say(
                "revisions go on after \(cluster.position.index); start raftd with --node-id \(nodeID) --advertise-addr \(address)"
            )
            // For people only: programs read the two lines above.
            if isatty(STDERR_FILENO) == 1 {
                Console.complain(
                    "restore it nowhere else: start the other nodes on empty directories, with --join \(address)")
            }
        case .json:
            var object = JSONObject()
            object["path"] = .string(path)
            object["cluster_id"] = .string(cluster.clusterID.description)
            object["keys"] = JSONValue(UInt64(backup.count))
            object["revision"] = JSONValue(cluster.position.index)
            Console.say(JSONValue.object(object).text)
        }
    }
}
