import API
import Bytes
import Diagnostics
import EtcdAPI
import PeerProtocol
import Raft
import Replica
import ReplicaTypes
import StateMachine

/// The shipped ``EtcdServer`` in front of one simulated process. Nothing of it runs once that process has ended.
final class SimulatedEtcdServer: ReplicaClient, EtcdEnvironment {
    private(set) lazy var server = EtcdServer(
        replica: self, tokens: tokens, openCalls: openCalls, environment: self, settings: EtcdSettings())
    private lazy var tokens = TokenVerifier(
        self, wallClock: { 0 }, isOperatorToken: { _ in false }, hasDigest: { _, _ in false })
    private(set) lazy var openCalls = OpenCalls(replica: self, tokens: tokens, connections: 1000)

    private unowned let simulation: Simulation
    private unowned let node: SimulatedNode
    private let boot: UInt64
    /// Counts starts and stops, so that a stopped timer's tick is ignored.
    private var timer = 0

    /// - Precondition: the node is running.
    init(on node: SimulatedNode, in simulation: Simulation) {
        self.simulation = simulation
        self.node = node
        boot = node.boot
    }

    var isRunning: Bool { node.isRunning && node.boot == boot }

    /// Must be called after each turn of the node.
    func applied() {
        if replica.isStopping { openCalls.beginStopping() }
        openCalls.applied()
        server.applied()
        if tokens.hasNeedlessWaits { tokens.endNeedlessWaits() }
    }

    /// Runs `work` in the process after a delay, and after any pause.
    func run(afterMilliseconds delay: UInt64 = 0, _ work: @escaping () -> Void) {
        simulation.after(milliseconds: delay) { [self] _ in
            guard isRunning else { return }
            if node.isPaused { run(afterMilliseconds: 50, work) } else { work() }
        }
    }

    // MARK: ReplicaClient

    private var replica: Replica {
        guard let replica = node.replica, isRunning else { invariantFailure("a process runs after its end") }
        return replica
    }

    var stateMachine: StateMachine { replica.stateMachine }
    var isClosed: Bool { replica.isClosed }
    var tokenStanding: TokenStanding { replica.tokenStanding(now: node.clock.local(simulation.now)) }
    var corruptionReason: String? { replica.corruptionReason }
    var standing: ReplicaStanding { replica.standing }

    func submit(_ request: AdmittedRequest, then completion: @escaping (Answer) -> Void) {
        simulation.ask(request.body, at: node.place) { if let answer = $0 { completion(answer) } }
    }

    func submit(_: AdminRequest, ageMilliseconds _: UInt64, then _: @escaping (AdminResponse) -> Void) -> () -> Void {
        invariantFailure("simulated operators do not use etcd's API")
    }

    func audit(_ event: AuditEvent) { simulation.report("\(node.nodeID): audit: \(event)") }

    func nodeState(clientAddress _: String?) -> NodeState { simulation.state(of: node, replica) }

    // MARK: EtcdEnvironment

    var nowNanoseconds: UInt64 { simulation.now.nanoseconds }
    var shouldYield: Bool { false }

    func begin(_: String) {}

    func `defer`(_ work: @escaping () -> Void) { run(work) }

    func deferLong(_ work: @escaping () -> Void) { run(work) }

    func startTimer(everyMilliseconds interval: UInt64, _ tick: @escaping () -> Void) {
        timer += 1
        run(afterMilliseconds: interval) { [self, started = timer] in
            guard timer == started else { return }
            startTimer(everyMilliseconds: interval, tick)
            tick()
        }
    }

    func stopTimer() { timer += 1 }

    func offload<Output: Sendable>(
        _: WorkerLane, while isWanted: @escaping () -> Bool, _ work: @escaping @Sendable () -> Output,
        then completion: @escaping (Output) -> Void
    ) {
        run(afterMilliseconds: 1) { if isWanted() { completion(work()) } }
    }

    func random(in range: ClosedRange<Int64>) -> Int64 { .random(in: range, using: &simulation.random) }

    func makeSHA256() -> (add: ([UInt8]) -> Void, finish: () -> [UInt8]) {
        invariantFailure("simulated clients take no snapshots")
    }
}
