import HTTP
import Raft
import Reactor
public import Replica
import Storage

extension DataDirectory {
    /// The members that had this node's port, and whose directories lie unused in the same folder.
    ///
    /// A cluster whose members all lie there has been stopped as a whole, as after an experiment, and does not count.
    public func predecessors(for options: Options) -> [Predecessor] {
        guard let cluster = options.cluster else { return [] }
        let parent = PrivateFolder.parent(of: path)
        // discarded: a folder that cannot be listed has no known predecessor
        let names = (try? FileDirectoryImage(directory: parent).names(in: "")) ?? []
        func isUnused(_ nodeID: String?) -> Bool {
            let name = NodeDirectory.name(memberID: nodeID)
            return names.contains(name) && !DirectoryLock.isHeld(directory: "\(parent)/\(name)")
        }
        let ports = [cluster.listenAddress.port, cluster.advertiseAddress.port]
        return names.compactMap { name in
            guard let member = Predecessor(in: FileDirectoryImage(directory: "\(parent)/\(name)")),
                member.nodeID != options.nodeID, name == NodeDirectory.name(memberID: member.nodeID),
                let port = HostPort(member.address)?.port, ports.contains(port), isUnused(member.nodeID),
                !member.peers.map(\.nodeID).allSatisfy(isUnused)
            else { return nil }
            return member
        }
    }
}
