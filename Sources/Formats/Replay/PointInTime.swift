public import Raft
public import StateMachine

/// Captures the state at a time or revision. The replay continues to the next recorded state hash, which verifies it.
public final class PointInTime: ReplayTask {
    private let goal: ReplayGoal
    /// `nil` until an entry after the goal has come.
    public private(set) var result: StateMachine?

    public init(_ goal: ReplayGoal) { self.goal = goal }

    public func apply(_ entry: LogEntry, to state: inout StateMachine) throws(ReplayFailure) {
        if let isAfterGoal = isAfterGoal(entry) {
            if result == nil, isAfterGoal { result = state }
            if let result, !isAfterGoal { throw ambiguity(of: result, at: entry.index) }
        }
        state.apply(entry)
    }

    public func isDone(at state: StateMachine) -> Bool { result != nil || goal == .revision(state.lastApplied) }

    /// The error for a time that the leader's clock has passed twice.
    /// - Parameter later: an entry after `result` that is not later than the goal.
    public func ambiguity(of result: StateMachine, at later: LogIndex) -> ReplayFailure {
        ReplayFailure(
            """
            \(goal) is ambiguous, since the leader's clock went back: it passed that time after revision \
            \(result.lastApplied), and again near revision \(later). Use --revision
            """)
    }

    /// `nil` for an entry without a time, if the goal is one.
    private func isAfterGoal(_ entry: LogEntry) -> Bool? {
        switch goal {
        case .revision(let revision): entry.index > revision
        case .time(let time): entry.timestamp.map { $0 > time }
        case .latest: false
        }
    }
}
