import Raft

/// The MCP sessions that have ended lately, or were subscribed to something else, for streams that follow them. Not part of the state: neither the hash nor a
/// snapshot has them.
struct MCPSessionNews: Sendable {
    /// The most that are kept.
    private static let maximumCount = 4096

    private var changes: [(index: LogIndex, session: MCPSessionID)] = []
    /// All changes after this entry are here.
    private var floor: LogIndex

    /// - Parameter index: the last entry applied.
    init(after index: LogIndex = 0) { floor = index }

    mutating func note(_ session: MCPSessionID, at index: LogIndex) {
        changes.append((index, session))
        guard changes.count > MCPSessionNews.maximumCount else { return }
        let dropped = changes.count / 2
        floor = changes[dropped - 1].index
        changes.removeFirst(dropped)
    }

    /// The sessions that have changed after an entry; `nil` if some of them may be forgotten.
    /// - Complexity: O(changes after it).
    func sessions(changedAfter index: LogIndex) -> [MCPSessionID]? {
        guard index >= floor else { return nil }
        return changes.reversed().prefix { $0.index > index }.map(\.session)
    }
}
