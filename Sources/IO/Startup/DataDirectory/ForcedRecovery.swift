import Bytes
import DataFiles
import Diagnostics
import Formation
import Glibc
import HTTP
import Raft
import Replica
import StateMachine
import Storage

/// `raftd recover --force-single`: makes a new one-node cluster from the data of a surviving member.
///
/// The new directory is written beside the old one, made durable, and then takes its name. If a crash interrupts the two renames, the same
/// command completes them; until then no node starts.
public struct ForcedRecovery {
    private let options: RecoverOptions
    private let path: String
    /// Prints a line for the operator.
    private let say: (String) -> Void

    /// A dry run leaves data under the default path where it is.
    public init(options: RecoverOptions, say: @escaping (String) -> Void) throws(StartFailure) {
        let name: String = NodeDirectory.name(memberID: options.nodeID)
        let root: DataRoot = options.dataRoot
        path =
            try options.isConfirmed ? root.settle(name, lockWaitMilliseconds: 0) { say($0.message) } : root.find(name)
        self.options = options
        self.say = say
    }

    private var unfinished: String { NodeDirectory.recoveringPath(of: path) }

    /// - Throws: if nothing was done: exit 65 for damage, else 1, also for a dry run.
    public func run() throws(StartFailure) {
        let isThere = try DiskFailure.atStart { () throws(DiskFailure) in try PrivateFolder.exists(path) }
        guard isThere else { return try finish() }
        let root = try DiskFailure.atStart { () throws(DiskFailure) in
            try OpenFile(path, fullPath: path, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        }
        let lock = try DirectoryLock.atStart(directory: path, root: root, waitMilliseconds: 0, remedy: "stop it")
        let survivor = try Survivor(path: path, nodeID: options.nodeID)
        let address = try address(of: survivor)
        describe(survivor, address)
        try DiskFailure.atStart { () throws(DiskFailure) in try describeMissingContents(of: survivor.state) }
        guard options.isConfirmed else {
            throw StartFailure("nothing was changed: give --yes to perform the recovery")
        }
        try replace(survivor, address)
        withExtendedLifetime(lock) {}
    }

    private func address(of survivor: Survivor) throws(StartFailure) -> String {
        if let address = options.advertiseAddress { return address.description }
        guard let member = survivor.configuration.member(of: survivor.identity.instance) else {
            throw StartFailure(
                "\(options.nodeID) is not a member of the cluster in \(path): give --advertise-addr, or use another survivor"
            )
        }
        return member.address
    }

    private func describe(_ survivor: Survivor, _ address: String) {
        let last = survivor.lastPosition
        say("\(path): node \(options.nodeID) of cluster \(survivor.configuration.clusterID)")
        say("members: \(survivor.configuration.members.map { "\($0.name) (\($0.address))" }.joined(separator: ", "))")
        say("last term \(last.term), last index \(last.index), known to be committed up to \(survivor.commitIndex)")
        say(
            "choose the survivor with the highest term, then the highest index; writes that only the other members had are lost"
        )
        let tail = last.index - survivor.commitIndex
        if tail > 0 { say("\(tail) entries that are not known to be committed become committed") }
        say("\(options.nodeID) at \(address) becomes the only member of a new cluster; the old directory is kept")
    }

    private func replace(_ survivor: Survivor, _ address: String) throws(StartFailure) {
        let last = LogPosition(index: survivor.lastPosition.index, term: survivor.highestTerm)
        let cluster = SuccessorCluster(of: options.nodeID, at: address, continuing: survivor.state, after: last)
        try DiskFailure.atStart { () throws(DiskFailure) in
            try cluster.write(into: unfinished) { (folder) throws(DiskFailure) in
                try linkContents(survivor.state, into: folder)
            }
            let kept = try keptPath()
            try PrivateFolder.rename(path, to: kept)
            try PrivateFolder.rename(unfinished, to: path)
            say("done: cluster \(cluster.clusterID), term \(cluster.position.term), index \(cluster.position.index)")
            say("the old directory is \(kept); start \(options.nodeID) alone, then add members with --join")
        }
    }

    private func linkContents(_ state: StateMachine, into folder: ChunkFolder) throws(DiskFailure) {
        let heaps = state.contents.all.map(\.stored.manifest.chunks)
        guard !heaps.isEmpty else { return }
        try PrivateFolder.make("\(path)/\(ChunkFile.directory)")
        let old = try ChunkFolder("\(path)/\(ChunkFile.directory)")
        for chunk in heaps.joined() where old.has(chunk) && !folder.has(chunk) { try folder.link(chunk, from: old) }
        try folder.sync()
    }

    private func describeMissingContents(of state: StateMachine) throws(DiskFailure) {
        let chunks: [Chunk] = state.contents.all.flatMap(\.stored.manifest.chunks)
        let directory: String = "\(path)/\(ChunkFile.directory)"
        let folder: ChunkFolder? = try PrivateFolder.exists(directory) ? try ChunkFolder(directory) : nil
        let loss = state.sessionArchive.loss(of: Set(chunks.filter { folder?.has($0) != true }.map(\.id)))
        let advice = "are not on this disk: copy the files of another member or of a backup into \(directory)"
        if !loss.heaps.isEmpty { say("contents of \(loss.heaps.count) heaps \(advice)") }
        for name in loss.heaps { say("  \(Printable.text(String(decoding: name, as: UTF8.self)))") }
        if !loss.sessions.isEmpty { say("archived entries of these \(loss.sessions.count) conversations \(advice)") }
        for name in loss.sessions { say("  \(Printable.text(String(decoding: name, as: UTF8.self)))") }
    }

    /// Completes a recovery that a crash has interrupted between the two renames.
    private func finish() throws(StartFailure) {
        let isRecovering = try DiskFailure.atStart { () throws(DiskFailure) in try PrivateFolder.exists(unfinished) }
        guard isRecovering else {
            throw StartFailure("\(path) does not exist: check --data-dir and --node-id")
        }
        // It is written last.
        guard try FormatFileStore(directory: unfinished).existing(nodeID: options.nodeID) != nil else {
            throw StartFailure(
                "\(unfinished) is an incomplete new directory: move the old one back to \(path), and run this again")
        }
        guard options.isConfirmed else {
            throw StartFailure("nothing was changed: give --yes to finish the recovery of \(path)")
        }
        try DiskFailure.atStart { () throws(DiskFailure) in try PrivateFolder.rename(unfinished, to: path) }
        say(
            "done: finished an interrupted recovery; start \(options.nodeID) alone, then add members with --join"
        )
    }

    private func keptPath() throws(DiskFailure) -> String {
        var number = 1
        while try PrivateFolder.exists("\(path)\(NodeDirectory.beforeRecoverySuffix)\(number)") { number += 1 }
        return "\(path)\(NodeDirectory.beforeRecoverySuffix)\(number)"
    }
}

/// The contents of a data directory, with all log entries applied, including uncommitted ones.
struct Survivor {
    let identity: Identity
    let state: StateMachine
    let lastPosition: LogPosition
    let commitIndex: LogIndex
    /// The highest term in the log and the hard state.
    let highestTerm: Term

    var configuration: Configuration { state.configuration }

    /// Reads the directory without changing it.
    /// - Throws: exit 65 for damage; exit 1 for another node's directory, or one without a cluster.
    init(path: String, nodeID: String) throws(StartFailure) {
        let image = FileDirectoryImage(directory: path)
        guard let format = try FormatFileStore(directory: path).existing(nodeID: nodeID) else {
            throw StartFailure("\(path) has no \(FormatFile.path): it is not a data directory")
        }
        identity = Identity(nodeID: format.nodeID, instance: format.instance)
        let formation = Formation(identity: identity, address: "recovery:1", isAddressExplicit: true, peers: [])
        let start: ReplicaStart
        do throws(RecoveryFailure) {
            start = try ReplicaStart.recover(
                identity: identity, formation: formation, cluster: format.clusterID, image: image,
                settings: SegmentedLog.Settings())
        } catch {
            throw error.startFailure(in: path)
        }
        state = start.stateOfWholeLog()
        lastPosition = start.log.lastPosition
        commitIndex = start.commitIndex
        highestTerm = max(start.hardState.currentTerm, lastPosition.term)
        guard lastPosition.index > 0, !configuration.isEmpty else {
            throw StartFailure("\(path) contains no cluster data: there is nothing to recover")
        }
    }
}
