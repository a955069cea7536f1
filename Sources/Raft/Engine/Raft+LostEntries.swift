// A disk that has lost entries which it had synced: a write cache without a battery, or an older copy of the directory. Raft assumes that
// this does not happen (thesis 3.8): a leader would count entries that are gone, and by its commit index the follower would commit others
// in their place. So each heartbeat names the entries that the leader counts, and the follower compares them with its log:
// docs/internals/replication.md#lost-writes.

/// Entries that a member had acknowledged, and that its disk no longer holds.
public struct LostEntries: Sendable, Equatable {
    /// The last entry in the member's log.
    public let lastLog: LogPosition
    /// The last entry that the leader had counted as durable on the member.
    public let match: LogPosition
}

extension Raft {
    // MARK: Follower

    /// Compares this node's log with the leader's view of it.
    /// - Returns: true if the log holds what the leader counts, so that the leader's commit index means the same entries here
    mutating func check(_ view: LeaderView) -> Bool {
        if !committedHeard.isAtLeastAsUpToDate(as: view.committed) { committedHeard = view.committed }
        if let wanted = catchUpIndex, commitIndex >= wanted { catchUpIndex = nil }
        faultToleranceHeard = view.faultTolerance
        // Entries below the base are committed, so the leader holds the same.
        if view.match.index <= log.base.index || log.matches(view.match) { return true }
        if catchUpIndex == nil {
            ready.lostEntries.append((member: nil, LostEntries(lastLog: log.lastPosition, match: view.match)))
        }
        catchUpIndex = max(catchUpIndex ?? 0, view.committed.index)
        return false
    }

    /// True while this node lacks entries that the cluster relies on and that its disk has lost.
    public var isMissingEntries: Bool { catchUpIndex.map { commitIndex < $0 } ?? false }

    /// The last entry known to be committed, when this node's log ends before it.
    public var missingCommitted: LogPosition? { holdsCommitted(log.lastPosition) ? nil : committedHeard }

    /// True if a log that ends at `position` may hold everything that this node knows to be committed. No other node may lead.
    func holdsCommitted(_ position: LogPosition) -> Bool { position.isAtLeastAsUpToDate(as: committedHeard) }

    // MARK: Leader

    /// The view of one member that its heartbeat carries.
    func view(of progress: Progress, faultTolerance: Int) -> LeaderView {
        LeaderView(
            match: position(at: progress.matchIndex), committed: position(at: commitIndex),
            faultTolerance: faultTolerance)
    }

    /// The entry at `index`; `.zero` when it is compacted.
    private func position(at index: LogIndex) -> LogPosition {
        log.term(at: index).map { LogPosition(index: index, term: $0) } ?? .zero
    }

    /// The member holds less than this leader had counted: it is counted anew from the end of its log. Committed entries stay committed.
    mutating func forgetMatch(at slot: Int, lastLog: LogPosition, round: UInt64) {
        // The answer to a heartbeat that was sent before the last loss was known tells nothing new.
        guard round > progress[slot].lossRound, progress[slot].matchIndex > 0 else { return }
        let index = progress[slot].matchIndex
        ready.lostEntries.append(
            (member: progress[slot].number, LostEntries(lastLog: lastLog, match: position(at: index))))
        progress[slot].lost(
            through: min(log.lastPossibleAgreement(with: lastLog).index, index), round: readRounds.current)
    }
}
