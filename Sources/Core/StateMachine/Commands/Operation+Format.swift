public import Raft

extension Operation {
    /// The format that the state must have before the operation is proposed or forwarded.
    public var requiredFormat: DiskFormat {
        switch self {
        case .announce, .upgrade: .v2
        default: .oldestWritable
        }
    }
}
