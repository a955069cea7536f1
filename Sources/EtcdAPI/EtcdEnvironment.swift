/// The effects that ``EtcdServer`` needs beside the replica. The daemon, the simulator and the tests each supply them.
public protocol EtcdEnvironment: AnyObject {
    /// A monotonic clock.
    var nowNanoseconds: UInt64 { get }
    /// The number of offloaded reads that run or wait.
    var pendingReads: Int { get }

    /// Runs `work` once the current event is handled.
    func `defer`(_ work: @escaping () -> Void)
    /// Runs a slice of long work after other clients have had their turn.
    func deferLong(_ work: @escaping () -> Void)
    func startTimer(everyMilliseconds interval: UInt64, _ tick: @escaping () -> Void)
    func stopTimer()
    /// Runs `work` on a worker, and `completion` on the loop afterwards.
    func offload<Output: Sendable>(
        _ job: EtcdJob, _ work: @escaping @Sendable () -> Output, then completion: @escaping (Output) -> Void)
    func random(in range: ClosedRange<Int64>) -> Int64
    func makeSHA256() -> (add: ([UInt8]) -> Void, finish: () -> [UInt8])
}

/// The kinds of offloaded work. Neither waits for the other.
public enum EtcdJob: Sendable {
    case read, encoding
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
