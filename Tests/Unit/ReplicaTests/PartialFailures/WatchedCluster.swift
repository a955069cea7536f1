import API
import Bytes
import Diagnostics
import Links
import Raft
import Replica
import ReplicaTypes
import StateMachine
import Testing

@testable import Simulation

/// A cluster on simulated connections under load, which records when each node last served its clients.
final class WatchedCluster {
    static let promiseMilliseconds: UInt64 = 15_000

    let simulation: Simulation
    private let load: ClientLoad
    private var lastServed: [Int: Instant] = [:]

    /// - Parameter prepare: runs before the nodes start.
    init(nodes: Int, seed: UInt64, prepare: (Simulation) -> Void = { _ in }) throws {
        var settings = SimulationSettings()
        settings.nodes = nodes
        settings.replica.log = SegmentedLog.Settings(segmentSize: 256 << 10, maxBatchSize: 128 << 10)
        settings.replica.smallWriteBytes = 2_000
        settings.replica.placement.patienceMilliseconds = 3_000
        simulation = Simulation(settings, seed: seed)
        simulation.useLinks(scale: 1).setAll(LinkSettings(roundTripMilliseconds: [0, 2, 20][Int(seed % 3)]))
        load = ClientLoad(simulation, clients: 2)
        load.pauseMicroseconds = 100_000...600_000
        prepare(simulation)
        simulation.startAll()
        simulation.run(forMilliseconds: 8_000 + seed % 80 * 101)
    }

    /// Starts the random load, and at these nodes a large write and a read about once a second.
    func watch(_ places: some Sequence<Int>) {
        load.start()
        for place in places {
            lastServed[place] = simulation.now
            probe(place)
        }
    }

    private func probe(_ place: Int) {
        simulation.ask(.put("large", String(repeating: "v", count: 4_000)), at: place) { [unowned self] write in
            simulation.ask(.get("large"), at: place) { [unowned self] read in
                guard lastServed[place] != nil else { return }
                if case .outcome = write, case .value = read { lastServed[place] = simulation.now }
                simulation.after(milliseconds: 1_000) { [unowned self] _ in probe(place) }
            }
        }
    }

    /// Lets time pass. Only `broken` nodes may fail for longer than promised, and then no node may report "Healthy".
    func run(seconds: UInt64, broken: [Int]) throws {
        for _ in 0..<2 * seconds {
            simulation.run(forMilliseconds: 500)
            let failing = lastServed.filter { simulation.now.milliseconds(since: $1) > Self.promiseMilliseconds }.keys
            try require(failing.allSatisfy(broken.contains), "the nodes \(failing) do not serve")
            if !failing.isEmpty { try require(!verdicts.contains { $0.hasPrefix("Healthy") }, "\(failing) fail") }
        }
    }

    /// After the faults: every node reports "Healthy" again, and the history is linearizable.
    func checkRecovery() throws {
        let isHealthy = (0..<15).contains { _ in
            simulation.run(forMilliseconds: 1_000)
            return verdicts.allSatisfy { $0.hasPrefix("Healthy") }
        }
        try require(isHealthy, "no recovery")
        lastServed = [:]
        load.stop()
        simulation.run(forMilliseconds: 1_500)
        try simulation.converge { load.isIdle }
        try load.checkHistory()
    }

    /// The health status at each running node.
    var verdicts: [String] {
        let states = simulation.nodes.map { node in node.replica.map { simulation.state(of: node, $0) } }
        return states.indices.compactMap { place in
            guard let state = states[place] else { return nil }
            let reports = state.status.peers.map { peer -> [UInt8]? in
                guard let other = simulation.machine(at: peer.address), other.isRunning else { return nil }
                let traffic = SimulatedLinks.Traffic(
                    client: place, server: other.place, channel: .administration, connectedAt: simulation.now,
                    byteCount: other.lastReport?.count ?? 0, isResponse: true)
                return simulation.links?.drops?(traffic) == true ? nil : other.lastReport
            }
            return ClusterHealth(state, answers: reports).document.object?["verdict"]?.string
        }
    }

    func require(_ isTrue: Bool, _ problem: String) throws {
        try #require(
            isTrue && simulation.violation == nil,
            "seed \(simulation.seed): \(problem) at \(simulation.now): \(verdicts); \(simulation.troubles)")
    }
}
