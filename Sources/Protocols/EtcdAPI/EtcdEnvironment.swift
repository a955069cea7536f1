public import Etcd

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
    public var limits: RequestLimits = RequestLimits()
    /// `--advertise-client-urls`
    public var clientURLs: [String] = []
    /// The interval of progress notifications.
    public var progressMilliseconds: UInt64 = 5_000
    /// The shortest election timeout.
    public var electionTimeoutMilliseconds: UInt64 = 300
    /// The scheme of the members' cluster addresses.
    public var peerScheme = "http"

    public init() {}
}
