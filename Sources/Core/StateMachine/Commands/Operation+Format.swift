import Etcd
public import Raft

extension Operation {
    /// The oldest disk format whose log may hold the operation. An older node would apply it differently.
    ///
    /// Every subcommand is named, so that a new one does not compile until it has a format.
    public var requiredFormat: FormatFile.LogContents {
        switch self {
        case .put, .delete, .transaction, .announce, .compareHashes, .reportHash: .first
        case .mcpSession(.open), .mcpSession(.close), .mcpSession(.touch): .first
        case .mcpSession(.subscribe), .mcpSession(.unsubscribe): .first
        case .heap(let command):
            switch command.action {
            case .replace, .merge, .clear: .first
            }
        case .token(.create), .token(.rotate), .token(.revoke), .token(.open): .tokens
        case .lease(.grant), .lease(.release), .lease(.expire), .deleteAll: .tokens
        case .etcd(let command):
            switch command {
            case .beginCounting, .operation, .compaction, .grant, .revoke, .alarm: .upgrades
            }
        case .contents(.put), .contents(.compose), .contents(.delete), .contents(.sweep): .upgrades
        case .backup(.begin), .backup(.renew), .backup(.complete), .backup(.cancel), .backup(.expire): .backups
        case .backup(.unschedule), .publishSettings, .deleteSessions, .expireSessions: .backups
        case .purge(.request), .purge(.run), .purge(.report): .format8
        case .contents(.archive(let command, _)): command.needsFormat9 ? .format9 : .format8
        case .purge(.noteRemoval), .backup(.ship): .format9
        case .underLease(_, _, let operation), .expiring(_, let operation): max(.tokens, operation.requiredFormat)
        case .session(let command): command.requiredFormat
        case .upgrade(let format): format
        }
    }
}
