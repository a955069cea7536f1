import Bytes
public import Replay
public import StateMachine

extension LogReader {
    /// Feeds a task until it is done, or the log ends.
    public func run(_ task: some ReplayTask, on replay: inout Replay) throws -> End {
        try read { page, _ in try !replay.apply(page, for: task) }
    }

    /// Replays the log up to a goal.
    /// - Parameter now: Unix time in milliseconds.
    /// - Returns: also whether a state hash of the cluster has confirmed the result.
    /// - Throws: ``ReplayFailure`` if the log does not reach the goal.
    public func state(at goal: ReplayGoal, from replay: inout Replay, now: UInt64) throws
        -> (state: StateMachine, isVerified: Bool)
    {
        let task = PointInTime(goal)
        let end: End = task.isDone(at: replay.state) ? .stopped : try run(task, on: &replay)
        // The time that a status or an error shows as restorable is that of the last entry.
        let isReached: Bool = task.isDone(at: replay.state) || goal == .time(replay.state.lastTimestamp)
        if !isReached, let reason = obstacle(to: goal, at: end, now: now) {
            throw ReplayFailure("cannot replay to \(goal): \(reason)", last: RestorePoint(replay.state))
        }
        let result: StateMachine = task.result ?? replay.state
        if case .time(let time) = goal,
            let later = log.segments.first(where: {
                $0.chain == chain && $0.indexes.lowerBound >= next && $0.times.lowerBound <= time
            })
        {
            throw task.ambiguity(of: result, at: later.indexes.lowerBound)
        }
        if case .revision(let revision) = goal {
            invariant(result.lastApplied == revision, "a replay to \(goal) has ended at \(result.lastApplied)")
        }
        return (result, replay.verified.revision >= result.lastApplied)
    }

    /// - Returns: `nil` if this end of the log is the goal.
    private func obstacle(to goal: ReplayGoal, at end: End, now: UInt64) -> String? {
        switch (end, goal) {
        case (.gap(let reason), _): reason
        case (.stopped, _), (_, .latest): nil
        case (.present, .time(let time)): time <= now ? nil : "it is in the future"
        case (.present, .revision): "the cluster has not reached it"
        case (.lastSegment, _): log.segments.isEmpty ? "no log was shipped" : "the shipped log ends before it"
        }
    }
}
