/// Spreads long work over turns and threads: docs/internals/event-loop.md#bounded-turns.
public protocol Scheduler: AnyObject {
    /// True if the current turn has done enough.
    var shouldYield: Bool { get }

    /// Runs a slice of long work after other clients have had their turn.
    func deferLong(_ work: @escaping () -> Void)

    /// Runs `work` on a worker, and `completion` on the loop afterwards. Both are skipped once `isWanted` is false.
    func offload<Output: Sendable>(
        _ lane: WorkerLane, while isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void)

    /// Names the work that begins now, for the report of a long turn.
    func begin(_ activity: String)
}

/// Short jobs never wait for long ones.
public enum WorkerLane: Sendable {
    case short, long
}
