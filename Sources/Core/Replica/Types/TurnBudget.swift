/// Tells a replica how much of its work fits into the current turn: docs/internals/event-loop.md#bounded-turns.
public protocol TurnBudget: AnyObject {
    /// Asked before each step. Must allow one step of each task in every turn.
    func allows(_ task: ReplicaTask) -> Bool
    /// Names the work that begins now, for the report of a long turn.
    func begin(_ activity: String)
    /// Replaces the name of the work that began last.
    func rename(_ activity: String)
}

/// The kinds of work that a replica spreads over several turns.
public enum ReplicaTask: Int, CaseIterable, Sendable {
    case applying, proposing, reading
}
