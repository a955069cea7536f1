import HTTP
public import Members
import PeerProtocol
import Reactor
import Storage

extension DataDirectory {
    /// The members that had this node's port, and whose directories lie unused in the same folder.
    ///
    /// A cluster whose members all lie there has been stopped as a whole, as after an experiment, and does not count.
    public func predecessors(for options: Options) -> [Predecessor] {
        guard let cluster = options.cluster else { return [] }
        let entries = options.dataRoot.entries
        func isUnused(_ nodeID: String?) -> Bool {
            entries.contains {
                $0.name == NodeDirectory.name(memberID: nodeID) && !DirectoryLock.isHeld(directory: $0.path)
            }
        }
        let ports = [cluster.listenAddress.port, cluster.advertiseAddress.port]
        return entries.compactMap { name, path in
            guard let member = Predecessor(in: FileDirectoryImage(directory: path)),
                member.nodeID != options.nodeID, name == NodeDirectory.name(memberID: member.nodeID),
                let port = HostPort(member.address)?.port, ports.contains(port), isUnused(member.nodeID),
                !member.peers.map(\.nodeID).allSatisfy(isUnused)
            else { return nil }
            return member
        }
    }
}
