public import Raft

extension Operation {
    /// The format that the state must have before the operation is proposed or forwarded.
    public var requiredFormat: DiskFormat {
        switch self {
        case .announce, .upgrade: .v2
        case .queue, .keyClock: .v10
        case .session(let command): command.attached == nil ? .oldestWritable : .v10
        case .underLease(_, _, let operation): operation.requiredFormat
        default: .oldestWritable
        }
    }
}
