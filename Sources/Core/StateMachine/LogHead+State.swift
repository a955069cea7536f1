import Bytes
public import Raft

extension LogHead {
    public init(_ state: StateMachine, firstIndex: LogIndex) {
        self.init(
            cluster: state.configuration.clusterID, firstIndex: firstIndex, lastApplied: state.lastApplied,
            stateBytes: UInt64(state.approximateBytes), hash: state.hash, hashVersion: StateHash.version,
            format: UInt8(state.diskFormat.rawValue), release: Version.current, shipping: state.backups.shipping)
    }
}
