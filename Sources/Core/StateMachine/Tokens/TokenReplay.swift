public import Raft

/// Follows the tokens through a log, without the memory that the rest of the state needs.
public struct TokenReplay: Sendable {
    /// The last entry that it has seen.
    public private(set) var lastIndex: LogIndex
    fileprivate var tokens: AccessTokens
    /// A retry is logged again, but has no effect.
    private var requests: Set<RequestID> = []

    /// - Parameter state: may be an outline.
    public init(after state: StateMachine) {
        lastIndex = state.lastApplied
        tokens = state.tokens
    }

    /// Takes a later entry.
    public mutating func apply(_ entry: LogEntry) {
        lastIndex = max(lastIndex, entry.index)
        guard let command = entry.command, case .token(let change) = command.operation,
            command.requestID.map({ requests.insert($0).inserted }) != false
        else { return }
        // discarded: no client waits for the outcome
        _ = tokens.perform(change, timestamp: entry.timestamp ?? 0, index: entry.index)
    }
}

extension StateMachine {
    /// Replaces the tokens by later ones. The state must then be rebased to a position after their `lastIndex`.
    public mutating func adopt(_ later: TokenReplay) { tokens.replace(by: later.tokens) }
}
