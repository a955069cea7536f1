import Etcd
import EtcdAPI
import Raft
import Reactor
import Startup
import TLS

/// The clock, timer and worker threads of etcd's API in the daemon.
final class LoopEnvironment: EtcdEnvironment {
    private let loop: EventLoop
    private let workers: Workers
    private var timer: Timer?

    init(on loop: EventLoop) {
        self.loop = loop
        workers = loop.workers
    }

    var nowNanoseconds: UInt64 { loop.nowNanoseconds }
    var shouldYield: Bool { loop.shouldYield }

    func begin(_ activity: String) { loop.begin(activity) }

    func `defer`(_ work: @escaping () -> Void) { loop.defer(work) }

    func deferLong(_ work: @escaping () -> Void) { loop.deferLong(work) }

    func startTimer(everyMilliseconds interval: UInt64, _ tick: @escaping () -> Void) {
        timer = Timer(on: loop, tick)
        timer?.start(afterMilliseconds: interval, repeatingMilliseconds: interval)
    }

    func stopTimer() { timer.take()?.close() }

    func offload<Output: Sendable>(
        _ lane: WorkerLane, while isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void
    ) {
        workers.run(lane == .short ? .short : .long, while: isWanted, work, then: completion)
    }

    func random(in range: ClosedRange<Int64>) -> Int64 { .random(in: range) }

    func makeSHA256() -> (add: ([UInt8]) -> Void, finish: () -> [UInt8]) {
        let hasher = SHA256.Hasher()
        return ({ hasher.add($0) }, { hasher.finish() })
    }
}

extension EtcdSettings {
    init(_ options: Options) {
        self.init()
        maxValueSize = options.maxValueSize
        limits.operations = options.maxTxnOperations
        clientURLs = options.clientURLs.map(\.description)
        progressMilliseconds = options.progressMilliseconds
        electionTimeoutMilliseconds = options.raftSettings.electionTimeoutMinMilliseconds
        peerScheme = options.security.clusterAuthority == nil ? "http" : "https"
    }
}
