public import Diagnostics
import Members
import Raft

extension Options {
    /// The settings that the node reports to the other members.
    public func setup(in directory: DataDirectory) -> NodeSetup {
        var setup: NodeSetup = NodeSetup()
        setup.requiresClusterTLS = security.clusterAuthority != nil && !security.isInsecure
        setup.hasPlainClientPort = client != nil && security.clientCertificate == nil
        setup.rejoins = cluster?.join != nil || cluster?.peers.isEmpty == false
        setup.replacesDisks = healing.replacementMilliseconds != nil
        setup.hasTemporaryData = directory.isTemporary
        let limits: [String: UInt64?] = [
            "max-value-size": UInt64(maxValueSize), "max-append-size": UInt64(maxAppendSize),
            "max-heap-size": maxHeapSize, "max-session-size": maxSessionSize, "max-state-size": maxStateSize,
            "max-history-size": maxHistorySize, "max-contents-size": maxContentsSize,
            "max-txn-ops": UInt64(maxTxnOperations), "segment-size": segmentSize, "purge-after": purgeMilliseconds,
            "heartbeat-interval": raftSettings.heartbeatIntervalMilliseconds,
            "election-timeout-min": raftSettings.electionTimeoutMinMilliseconds,
            "election-timeout-max": raftSettings.electionTimeoutMaxMilliseconds,
        ]
        setup.limits = limits.compactMapValues(\.self)
        return setup
    }
}
