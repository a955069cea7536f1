import Diagnostics
import Raft
import Replica
import Simulation
import Testing

extension Simulation {
    /// Nodes that were started without `--peers` and `--join`.
    static func loneNodes(_ count: Int, seed: UInt64 = 1, waits: Bool = true) throws -> Simulation {
        var settings = SimulationSettings()
        settings.nodes = count
        settings.hasSeveralClusters = true
        settings.replica.loneStartMilliseconds = ReplicaSettings.loneStartMillisecondsOfCluster
        let simulation = Simulation(settings, seed: seed)
        for node in simulation.nodes { node.peers = [] }
        simulation.startAll()
        if waits { try simulation.wait { (0..<count).allSatisfy(simulation.isReady) } }
        return simulation
    }

    func isReady(_ place: Int) -> Bool { nodes[place].replica?.status(now: now).isReady ?? false }

    func reason(_ place: Int) -> String { nodes[place].replica?.status(now: now).reason ?? "" }

    func wait(
        _ location: SourceLocation = #_sourceLocation, withinMilliseconds limit: UInt64 = 30_000,
        until isDone: () -> Bool
    ) throws {
        let isThere = run(withinMilliseconds: limit, until: isDone)
        try #require(isThere, "\(troubles)\n\(reports.suffix(20).joined(separator: "\n"))", sourceLocation: location)
    }

    /// Waits until the node is ready, and exactly these nodes are the voters of its cluster.
    func awaitMembers(_ names: [String], at place: Int, _ location: SourceLocation = #_sourceLocation) throws {
        try wait(location) {
            let voters = nodes[place].replica?.raft.committedConfiguration.configuration.voters
            return voters?.map(\.name).sorted() == names && isReady(place)
        }
    }
}
