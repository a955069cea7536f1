/// Spreads long work over turns and threads: docs/decisions/0035-bounded-turns.md.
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

/// The effects that ``EtcdServer`` needs beside the replica. The daemon, the simulator and the tests each supply them.
public protocol EtcdEnvironment: Scheduler {
    /// A monotonic clock.
    var nowNanoseconds: UInt64 { get }

    /// Runs `work` once the current event is handled.
    func `defer`(_ work: @escaping () -> Void)

    func startTimer(everyMilliseconds interval: UInt64, _ tick: @escaping () -> Void)
    func stopTimer()

    func random(in range: ClosedRange<Int64>) -> Int64
    func makeSHA256() -> (add: ([UInt8]) -> Void, finish: () -> [UInt8])
}

/// The flags that etcd's API depends on.
public struct EtcdSettings: Sendable {
    /// In bytes.
    public var maxValueSize = 1 << 20
    /// The interval of progress notifications.
    public var progressMilliseconds: UInt64 = 5_000
    /// The shortest election timeout.
    public var electionTimeoutMilliseconds: UInt64 = 300
    /// The scheme of the members' cluster addresses.
    public var peerScheme = "http"

    public init() {}
}
