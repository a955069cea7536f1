import Etcd
public import Raft

extension LogEntry {
    /// True for an entry that a lone node appends by itself.
    public var isHousekeeping: Bool {
        switch kind {
        case .noop: return true
        // discarded: what cannot be read counts as data
        case .configuration: return (try? ConfigurationCodec.decode(payload))?.members.count == 1
        // discarded: as above
        case .command: return (try? Command.decode(payload: payload))?.operation.isHousekeeping ?? false
        }
    }
}

extension Operation {
    /// True for an operation that stores nothing for a client or an operator. A read by etcd's API may cause one.
    public var isHousekeeping: Bool {
        switch self {
        case .announce, .publishSettings, .compareHashes, .reportHash, .upgrade, .contents(.sweep),
            .etcd(.beginCounting), .backup:
            true
        default: false
        }
    }
}
