import Chunks
import Raft
import Replica
import ReplicaTypes
import Simulation
import StateMachine
import Testing

/// A cluster with the default times on simulated links. All sizes are the default ones divided by `scale`.
struct SlowCluster {
    static let scale = 32

    let simulation: Simulation
    let links: SimulatedLinks

    /// - Parameter wire: sets the links before the nodes start.
    init(
        nodes: Int = 3, seed: UInt64 = 1, change: (inout SimulationSettings) -> Void = { _ in },
        wire: (SimulatedLinks) -> Void
    ) throws {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.replica.log = SegmentedLog.Settings(segmentSize: 512 << 10, maxBatchSize: 256 << 10)
        settings.replica.raft.maxBytesPerAppend /= Self.scale
        settings.replica.raft.maxInflightBytes /= Self.scale
        settings.replica.raft.windowBytes /= Self.scale
        settings.replica.maxLagBytes /= UInt64(Self.scale)
        settings.replica.maxBacklogBytes /= Self.scale
        settings.replica.smallWriteBytes /= Self.scale
        settings.replica.maxBytesPerForward /= Self.scale
        settings.replica.snapshotChunkBytes /= Self.scale
        settings.replica.contents.inlineBytes /= Self.scale
        change(&settings)
        simulation = Simulation(settings, seed: seed)
        links = simulation.useLinks(scale: Self.scale)
        wire(links)
        simulation.startAll()
        try wait(seconds: 20) { [simulation] in
            simulation.nodes.allSatisfy { $0.replica?.stateMachine.diskFormat == .newest }
        }
        simulation.run(forMilliseconds: 3_000)
    }

    init(roundTrip: UInt64, megabits: Int = 0, nodes: Int = 3, seed: UInt64 = 1) throws {
        try self.init(nodes: nodes, seed: seed) {
            $0.setAll(LinkSettings(roundTripMilliseconds: roundTrip, megabitsPerSecond: megabits))
        }
    }

    func wait(seconds: UInt64, _ location: SourceLocation = #_sourceLocation, until isDone: () -> Bool) throws {
        let isInTime = simulation.run(withinMilliseconds: seconds * 1000, until: isDone)
        try #require(isInTime, "\(simulation.troubles)", sourceLocation: location)
    }

    /// The virtual milliseconds that `work` takes.
    func milliseconds(of work: () throws -> Void) rethrows -> Double {
        let start = simulation.now
        try work()
        return Double(simulation.now.nanoseconds(since: start)) / 1e6
    }

    static func put(_ key: String, kilobytes: Int, retryKey: String? = nil, fingerprint: UInt64 = 1)
        -> ClientRequest.Body
    {
        .write(
            .put(
                key: Array(key.utf8), value: Array(repeating: 0x76, count: kilobytes * 1000 / scale), condition: .none),
            key: retryKey.map { IdempotencyKey(scope: Array($0.utf8), fingerprint: fingerprint) })
    }
}

/// Clients that each send the next request a pause after the response to the last one.
final class Repeating {
    private(set) var results: [(number: Int, answer: Answer, milliseconds: UInt64)] = []
    private var isRunning = true
    private var count = 0

    init(
        _ simulation: Simulation, at node: Int, clients: Int = 1, pause: UInt64 = 0,
        request: @escaping (Int) -> ClientRequest.Body
    ) {
        var waiting: [(id: ClientRequest.ID?, number: Int, since: Instant)] = (0..<clients).map { _ in (nil, 0, .zero) }
        func poll(_ simulation: Simulation) {
            for place in waiting.indices {
                let (id, number, since) = waiting[place]
                if let id {
                    guard let answer = simulation.answers[id] else { continue }
                    results.append((number, answer, simulation.now.milliseconds(since: since)))
                    waiting[place] = (nil, 0, simulation.now.advanced(byMilliseconds: pause))
                }
                guard isRunning, simulation.now >= waiting[place].since else { continue }
                count += 1
                waiting[place] = (simulation.submit(request(count), to: node), count, simulation.now)
            }
            if isRunning || !isIdle { simulation.after(milliseconds: 1, poll) }
        }
        poll(simulation)
    }

    var isIdle: Bool { results.count == count }
    var failures: [Answer] { results.map(\.answer).filter { if case .failed = $0 { true } else { false } } }
    var successes: Int { results.count - failures.count }
    var slowest: UInt64 { results.map(\.milliseconds).max() ?? .max }
    var median: UInt64 { results.isEmpty ? .max : results.map(\.milliseconds).sorted()[results.count / 2] }

    func stop() { isRunning = false }
}
