import Etcd

extension Outcome {
    /// True if it contains a client's names or values, which a purge must remove from the retry tables.
    var carriesData: Bool {
        switch self {
        case .transaction(_, _, let results): results.contains { if case .get(.some) = $0 { true } else { false } }
        case .etcd(let result): result.response?.carriesData ?? false
        case .heap(.tags(let tags, _)): !tags.isEmpty
        case .deletedAll(_, _, let next): next != nil
        case .session(.headMismatch(.some)), .session(.logTooLarge), .lease(.held), .queue: true
        case .put, .delete, .preconditionFailed, .session, .heap, .contents, .mcpSession, .token, .lease, .backup,
            .leaseLost, .noted, .invalid, .superseded, .keyReused, .retryTableFull, .purgeRequested, .erased:
            false
        }
    }
}

extension ResponseOp {
    fileprivate var carriesData: Bool {
        if case .txn(let txn) = self { txn.responses.contains { $0.carriesData } } else { byteCount > 0 }
    }
}
