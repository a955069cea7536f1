public import Raft
import StateMachine

/// A committed entry that takes too long for the replica's thread, and the state to apply it to.
public struct ApplyJob: Sendable {
    public struct Result: Sendable {
        let state: StateMachine
        let outcome: Outcome?
    }

    let state: StateMachine
    public let entry: LogEntry

    /// Applies the entry to a copy of the state, on any thread.
    public func perform() -> Result {
        var next: StateMachine = state
        let outcome: Outcome? = next.apply(entry)
        return Result(state: next, outcome: outcome)
    }
}
