import Raft

/// Every epoch of the streamed replies, by which their readers are judged. Replies are never trimmed.
struct ReplyModel {
    struct Epoch {
        var log: ConversationModel.Log
        /// The lengths at which its writer was lost.
        var lostAt: Set<UInt64> = []
        /// The entry that truncated or deleted it.
        var endedAt: LogIndex = .max
    }

    static let names: [[UInt8]] = (0..<2).map { ConversationModel.prefix + "reply/\($0)".utf8 }

    /// Both are looked up, never iterated.
    private(set) var epochs: [UInt64: Epoch] = [:]
    private var current: [[UInt8]: UInt64] = [:]

    mutating func update(from conversations: ConversationModel, index: LogIndex) {
        for name in Self.names {
            let log = conversations.logs[name]
            if let previous = current[name], previous != log?.epoch { epochs[previous]?.endedAt = index }
            current[name] = log?.epoch
            guard let log else { continue }
            epochs[log.epoch, default: Epoch(log: log)].log = log
            if conversations.isWriterLost(of: log) { epochs[log.epoch]?.lostAt.insert(log.next) }
        }
    }
}
