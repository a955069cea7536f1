import Raft
import Testing
import Tiers

@testable import Simulation

/// Whole runs with everything that can go wrong.
@Suite struct TrialTests {
    private func trial(_ seed: UInt64, milliseconds: UInt64 = 5_000) -> Trial {
        var trial = Trial(seed: seed, faults: .everything(milliseconds: milliseconds))
        trial.settings.nodes = 6
        trial.settings.founders = 5
        return trial
    }

    @Test(.extended, arguments: 1...3 as ClosedRange<UInt64>)
    func promisesHold(seed: UInt64) throws {
        let summary = try trial(seed).run()
        #expect(summary.acknowledgedWrites > 0, "seed \(seed)")
    }

    /// All lose power together and come back elsewhere, under load; lost disks are replaced.
    @Test(.extended, arguments: 1...3 as ClosedRange<UInt64>)
    func promisesHoldWhereMachinesMove(seed: UInt64) throws {
        var trial = trial(seed, milliseconds: 3_000)
        trial.settings.moves = true
        let simulation = Simulation(trial.settings, seed: seed)
        for time in [1_500, 4_000] as [UInt64] {
            simulation.after(milliseconds: time) { simulation in
                for node in simulation.nodes { simulation.crash(node.place) }
                simulation.moveAll()
                simulation.startAll()
            }
        }
        let summary = try trial.run(simulation)
        #expect(summary.acknowledgedWrites > 0, "seed \(seed)")
        #expect(simulation.reports.contains { $0.contains("all machines have moved") }, "seed \(seed)")
    }

    @Test(.extended) func aSeedGoesOneWay() throws {
        let (one, other) = (try trial(4).run(), try trial(4).run())
        #expect(one.traceHash == other.traceHash)
        #expect(one.counters.rows.map(\.count) == other.counters.rows.map(\.count))
        #expect(try trial(5).run().traceHash != one.traceHash)
    }
}
