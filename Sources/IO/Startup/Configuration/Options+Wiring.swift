import Chunks
public import Formation
import HTTP
import Links
import Members
public import Raft
public import Reactor
public import Replica
import StateMachine
import Storage

extension Options {
    /// The way to form the cluster if the data directory is empty. A standalone node is a cluster of one.
    public func formation(_ identity: Identity) -> Formation {
        guard let cluster else {
            return Formation(identity: identity, address: "standalone:1", isAddressExplicit: true, peers: [])
        }
        return Formation(
            identity: identity, address: cluster.advertiseAddress.description,
            isAddressExplicit: cluster.isAdvertiseAddressExplicit, peers: cluster.peers)
    }

    /// The settings of the replica.
    public var replicaSettings: ReplicaSettings {
        var settings = ReplicaSettings(raft: raftSettings, log: logSettings)
        settings.snapshotEntries = snapshotEntries
        settings.maxStateSize = maxStateSize ?? MemoryLimit.available / 4
        if maxStateSize == nil { settings.outgrownStateSize = MemoryLimit.ofMachine / 4 }
        settings.maxHistorySize = maxHistorySize
        settings.maxSessionSize = maxSessionSize
        if let purgeMilliseconds { settings.purge.deadlineMilliseconds = purgeMilliseconds }
        settings.archive.isEnabled = archives
        settings.archive.idleMilliseconds = archiveMilliseconds
        settings.archive.limits.takesShortTails = archiveMilliseconds == 0
        settings.placement.priority = leaderPriority
        settings.placement.isEnabled = placesLeader
        settings.healing = healing
        settings.maxFormat = maxFormat
        settings.clientURLs = clientURLs.map(\.description)
        if let maxContentsSize { settings.contents.maxSize = maxContentsSize }
        if let sweepMilliseconds { settings.contents.sweepMilliseconds = sweepMilliseconds }
        settings.loneStartMilliseconds = cluster == nil ? 0 : ReplicaSettings.loneStartMillisecondsOfCluster
        settings.acceptsInvitations = !servesStdio
        settings.hasClusterTLS = security.clusterAuthority != nil
        settings.join = cluster?.join.map { JoinSettings(target: $0.target.description, asLearner: $0.asLearner) }
        return settings
    }

    /// The address for clients that other nodes announce: the bound one, or the advertised host if it is bound to all addresses.
    public func reachableAddress(of bound: SocketAddress) -> String {
        guard bound.ip == "0.0.0.0" || bound.ip == "::", let host = cluster?.advertiseAddress.host else {
            return bound.description
        }
        return HostPort(host: host, port: bound.port).description
    }
}
